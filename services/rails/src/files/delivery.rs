//! Brings a recorded file into the outbox. Each action is recorded before it is taken, and is taken once.
//!
//! Some servers take a file as soon as it is closed. OpenSSH renames by link and unlink, so the bank may collect a file that also
//! remains in staging. Where the directories cannot show what happened, the file is quarantined, and each release by an operator
//! allows one more attempt with the same bytes.

use std::io::{self, Read as _};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use flate2::Compression;
use flate2::read::{GzDecoder, GzEncoder};
use serde::{Deserialize, Serialize};
use tracing::warn;

use super::collection::{last_restore, vanished_key};
use super::outbox::Head;
use super::quarantine::{self, Receipt, Verdict};
use super::records::{Chain, Key, Stored, load_all, load_or_new};
use super::{Error, FileRail, Format, Listed};
use crate::adapter::Now;
use crate::workflow::steps::SECOND_NS;

const INTERRUPTED: &str = "its delivery was interrupted: dismiss it if the bank has received it, or release it to send it";
/// Compressed bytes in one record.
const PAGE_BYTES: usize = 3_000;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Action {
    Upload,
    /// A failed upload was found incomplete and deleted, so the bank does not have it.
    Retry,
    /// Release 0.2.0 recorded only this.
    #[default]
    Rename,
    /// Whatever happened is lost in a restore.
    Unknown,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Staged {
    pub(crate) file: String,
    directory: String,
    name: String,
    bytes: u64,
    at: Now,
    action: Action,
    acted_at: Now,
    /// The records that hold its content.
    pages: usize,
    /// The last restore before it was recorded.
    restore: u64,
}

impl Staged {
    fn path(&self) -> String {
        format!("{}/{}", self.directory, self.name)
    }
}

fn staged(head: &Stored<Head>) -> Staged {
    head.value.staged.clone().unwrap_or_default()
}

impl FileRail {
    fn content_key(&self, page: usize) -> Key {
        Key::hashed(&["content", &self.name, &page.to_string()])
    }

    /// Adds a new file's content to the chain that records it. It replaces that of the previous file.
    pub(super) async fn stage(
        &self,
        chain: &mut Chain,
        number: u64,
        file: &str,
        bytes: &[u8],
    ) -> Result<Staged, Error> {
        let mut packed = Vec::new();
        GzEncoder::new(bytes, Compression::fast()).read_to_end(&mut packed)?;
        for (page, part) in packed.chunks(PAGE_BYTES).enumerate() {
            chain.set(self.content_key(page), &BASE64_STANDARD.encode(part));
        }
        Ok(Staged {
            file: file.to_owned(),
            directory: self.settings.staging.clone(),
            name: format!(".{}.{number}.{file}.part", self.name),
            bytes: bytes.len() as u64,
            at: self.clock.now(),
            action: Action::Upload,
            acted_at: 0,
            pages: packed.len().div_ceil(PAGE_BYTES),
            restore: last_restore(&*self.store).await?,
        })
    }

    async fn content(&self, staged: &Staged) -> Result<Vec<u8>, Error> {
        let keys: Vec<_> = (0..staged.pages)
            .map(|page| self.content_key(page))
            .collect();
        let (mut packed, mut bytes) = (Vec::new(), Vec::new());
        for page in load_all::<String>(&*self.store, &keys)
            .await?
            .into_iter()
            .flatten()
        {
            BASE64_STANDARD
                .decode_vec(page.value, &mut packed)
                .map_err(io::Error::other)?;
        }
        GzDecoder::new(&packed[..]).read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    /// The file as the bank receives it.
    fn outgoing(&self, staged: &Staged) -> Listed {
        let extension = match self.format {
            Format::Ach(_) => "ach",
            Format::Pain001(_) => "xml",
        };
        Listed {
            name: format!("{}-{}.{extension}", self.name, staged.file),
            bytes: staged.bytes,
            modified_s: staged.at / SECOND_NS,
        }
    }

    async fn receipt(&self, staged: &Staged) -> Result<Stored<Receipt>, Error> {
        Ok(load_or_new(
            &*self.store,
            Receipt::key(&self.name, &self.outgoing(staged)),
        )
        .await?)
    }

    /// The size of the upload, if it is in staging.
    async fn uploaded(&self, staged: &Staged) -> Result<Option<u64>, Error> {
        let files = self
            .at_bank(&staged.directory, |bank, path| bank.list(path))
            .await?;
        Ok(files
            .iter()
            .find(|file| file.name == staged.name)
            .map(|file| file.bytes))
    }

    /// Records the next action, which uses up any release. Returns false if another worker or an operator was first.
    async fn begin(&self, head: &mut Stored<Head>, action: Action) -> Result<bool, Error> {
        let mut next = Staged {
            action,
            acted_at: self.clock.now(),
            ..staged(head)
        };
        let mut receipt = self.receipt(&next).await?;
        if receipt.value.verdict == Verdict::Done {
            return Ok(false);
        }
        if action == Action::Upload {
            // A name of its own, in case an earlier upload is still being written.
            let prefix = next.name.split(&next.file).next().unwrap_or_default();
            next.name = format!("{prefix}{}.{}.part", next.file, head.version);
            next.directory.clone_from(&self.settings.staging);
        }
        (head.value.staged, receipt.value.verdict) = (Some(next), Verdict::Open);
        let mut chain = Chain::default();
        chain.put(head);
        chain.put(&receipt);
        head.version += 1;
        Ok(chain.commit(&*self.store).await?)
    }

    /// Only for the worker that recorded the upload. Like the functions below, it returns whether the next file may follow.
    pub(crate) async fn upload(
        &self,
        mut head: Stored<Head>,
        bytes: Vec<u8>,
    ) -> Result<bool, Error> {
        let staged = staged(&head);
        let written = self
            .at_bank(&staged.path(), move |bank, path| bank.write(path, &bytes))
            .await;
        match (written, self.uploaded(&staged).await?) {
            (_, Some(size)) if size == staged.bytes => self.rename(head).await,
            (Ok(()), None) => {
                warn!(
                    rail = self.name.as_str(),
                    file = staged.file,
                    "an upload vanished from staging; the bank may have it, so it is not sent again"
                );
                let mut chain = Chain::default();
                chain.set(vanished_key(&self.name, &staged.file), &true);
                self.finish(head, chain).await
            }
            (Err(error), None) => Err(error.into()),
            (written, Some(_)) => {
                self.at_bank(&staged.path(), |bank, path| bank.remove(path))
                    .await?;
                self.begin(&mut head, Action::Retry).await?;
                Err(written
                    .err()
                    .unwrap_or_else(|| io::Error::other("the upload is incomplete"))
                    .into())
            }
        }
    }

    async fn rename(&self, mut head: Stored<Head>) -> Result<bool, Error> {
        if !self.begin(&mut head, Action::Rename).await? {
            return Ok(false);
        }
        let staged = staged(&head);
        let to = format!("{}/{}", self.settings.outbox, self.outgoing(&staged).name);
        self.at_bank(&to, move |bank, to| bank.rename(&staged.path(), to))
            .await?;
        self.finish(head, Chain::default()).await
    }

    /// Continues a delivery that this or another worker left unfinished.
    pub(crate) async fn resume(&self) -> Result<bool, Error> {
        let mut head = self.head().await?;
        let Some(mut staged) = head.value.staged.clone() else {
            return Ok(true);
        };
        let receipt = self.receipt(&staged).await?;
        let size = self.uploaded(&staged).await?;
        let (store, rails) = (&*self.store, std::slice::from_ref(&self.name));
        let names = super::outbox::contents(store, rails, &staged.file).await?;
        let orders = super::orders::find(store, rails, &names).await?;
        let is_reported = orders
            .values()
            .any(|order| order.value.state.is_paid() || order.value.state.is_rejected());
        if receipt.value.verdict == Verdict::Done
            || is_reported
            || (staged.action, size) == (Action::Rename, None)
        {
            return self.finish(head, Chain::default()).await;
        }
        let restore = last_restore(&*self.store).await?;
        if staged.restore != restore && restore > staged.at {
            staged.restore = restore;
            head.value.staged = Some(staged);
            return self.begin(&mut head, Action::Unknown).await.map(|_| false);
        }
        let is_released = receipt.value.verdict == Verdict::Released;
        if size == Some(staged.bytes) && (is_released || staged.action == Action::Upload) {
            return self.rename(head).await;
        }
        if is_released || staged.action == Action::Retry {
            let bytes = self.content(&staged).await?;
            return Ok(
                self.begin(&mut head, Action::Upload).await? && self.upload(head, bytes).await?
            );
        }
        // Its worker is probably still at it.
        if self.clock.now() < staged.at.max(staged.acted_at) + 2 * self.settings.poll_ms * 1_000_000
        {
            return Ok(false);
        }
        let file = self.outgoing(&staged);
        quarantine::add(
            &*self.store,
            &self.name,
            &file,
            receipt,
            INTERRUPTED.to_owned(),
        )
        .await?;
        Err(Error::Refused(format!(
            "{} may not have reached the bank; see `farthing bank quarantine`",
            file.name
        )))
    }

    async fn finish(&self, mut head: Stored<Head>, mut chain: Chain) -> Result<bool, Error> {
        let receipt = self.receipt(&staged(&head)).await?;
        head.value.staged = None;
        chain.put_first(&head);
        quarantine::close(&*self.store, receipt, chain).await
    }
}
