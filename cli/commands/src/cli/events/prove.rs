//! Checkpoints and proofs as a node gives them. They are shown, not checked: whoever asks a node whether it can be trusted
//! has asked the wrong one.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use farthing_client::events::SignedCheckpoint;
use farthing_client::{Client, Error};
use farthing_proofs::{Change, Hash, Note, NoteError, Proof};
use serde::Serialize;

use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Printer, Report, Table};

/// A node that serves is behind the others for no longer.
const BEHIND_MAX: Duration = Duration::from_secs(3);
/// Nodes store one hash for this many events, so a proof needs all events of such a group.
const SUBTREE_EVENTS: u64 = 256;

/// Refuses an event whose proof needs archived events, which is also true of the first few retained ones.
pub(super) async fn require_provable(
    client: &Client,
    sequence: u64,
    command: &str,
) -> Result<(), Failure> {
    // Without this answer, the node refuses the proof by itself.
    let Ok(state) = client.archives().await else {
        return Ok(());
    };
    let last_needed = |last_sequence: u64| last_sequence.next_multiple_of(SUBTREE_EVENTS);
    let first = last_needed(state.pruned_sequence) + 1;
    let mut archives = state.archives.iter();
    match archives.find(|archive| sequence <= last_needed(archive.last_sequence)) {
        Some(archive) if sequence < first => {
            let what = format!("ARCHIVED: the proof of event {sequence} needs archived history");
            Err(Failure::new(Code::RequestRefused, what)
                .because(format!("this cluster can {command} from change {first}"))
                .advise(format!(
                    "start there, or {command} it with `farthing archive serve {}`",
                    archive.location
                )))
        }
        _ => Ok(()),
    }
}

/// Prints the newest checkpoint of a node.
pub(super) async fn checkpoint(client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
    let signed = client.checkpoint().await.map_err(failure)?;
    printer.print(&Shown::new(signed)?)?;
    Ok(ExitCode::SUCCESS)
}

#[derive(Debug, Serialize)]
struct Shown {
    /// The last sequence in the tree.
    size: u64,
    note: String,
    public_key: String,
}

impl Shown {
    fn new(signed: SignedCheckpoint) -> Result<Self, Failure> {
        Ok(Self {
            size: signed.size().map_err(failure)?,
            note: signed.note,
            public_key: signed.public_key,
        })
    }
}

impl Report for Shown {
    fn table(&self) -> Table {
        Table::pairs([
            ("size", self.size.to_string()),
            ("note", self.note.clone()),
            ("public key", self.public_key.clone()),
        ])
    }

    /// The note as it was signed, so that it can be kept as it stands.
    fn prose(&self) -> Option<String> {
        Some(self.note.clone())
    }

    fn notes(&self) -> Vec<String> {
        vec![String::new(), format!("key: {}", self.public_key)]
    }
}

/// Prints a proof: a line of JSON with everything that it takes to check it but the key. Keep it as it is, and check it
/// with farthing verify --proof or farthing-verify.
#[derive(Debug, Args)]
pub(in crate::cli) struct Prove {
    /// Sequence of the event to prove.
    #[arg(
        value_parser = clap::value_parser!(u64).range(1..),
        value_name = "SEQUENCE",
        required_unless_present = "since",
        conflicts_with = "since"
    )]
    sequence: Option<u64>,
    /// File with an earlier checkpoint, to prove that the later history extends it.
    #[arg(long, value_name = "FILE")]
    since: Option<PathBuf>,
    /// The last sequence in the tree [default: that of the node's newest checkpoint].
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..), value_name = "SEQUENCE")]
    size: Option<u64>,
}

impl Prove {
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let asked = self.size.unwrap_or(0);
        let checkpoint = note_of(&patiently(|| client.checkpoint_of(asked)).await?)?;
        let proof = match (self.sequence, &self.since) {
            (Some(sequence), _) => inclusion(client, sequence, checkpoint).await?,
            (None, since) => {
                let path = since.as_deref().unwrap_or(Path::new("-"));
                consistency(client, path, checkpoint, self.size.is_none()).await?
            }
        };
        printer.print(&Printed(proof))?;
        Ok(ExitCode::SUCCESS)
    }
}

async fn inclusion(client: &Client, sequence: u64, checkpoint: Note) -> Result<Proof, Failure> {
    let size = checkpoint.checkpoint.size;
    if sequence > size {
        let what = format!("event {sequence} is not in the tree, which ends with {size}");
        return Err(Failure::new(Code::NotFound, what)
            .advise("a checkpoint includes an event after about a second"));
    }
    require_provable(client, sequence, "prove").await?;
    let proof = patiently(|| client.prove_inclusion(sequence, size)).await?;
    let event = Change::from_bytes(&proof.event)
        .ok_or_else(|| Failure::new(Code::Internal, "the node returned an invalid event"))?;
    Ok(Proof::Inclusion {
        event,
        size,
        path: proof.path.into_iter().map(Hash).collect(),
        checkpoint,
    })
}

async fn consistency(
    client: &Client,
    path: &Path,
    mut checkpoint: Note,
    is_newest: bool,
) -> Result<Proof, Failure> {
    let text = std::fs::read_to_string(path).map_err(|error| Failure::io("read", path, &error))?;
    // `events checkpoint` prints the key after the note.
    let text = text
        .split_once("\n\nkey: ")
        .map_or(text.clone(), |(note, _)| format!("{}\n", note.trim_end()));
    let earlier = text.parse().map_err(|error: NoteError| {
        let what = format!("{} is not a checkpoint", path.display());
        Failure::new(Code::BadInput, what)
            .because(error)
            .advise("use the unmodified output of farthing events checkpoint")
    });
    let earlier: Note = earlier?;
    // A node that has just started has signed less than was signed before.
    if is_newest && checkpoint.checkpoint.size < earlier.checkpoint.size {
        let size = earlier.checkpoint.size;
        checkpoint = note_of(&patiently(|| client.checkpoint_of(size)).await?)?;
    }
    let (earlier_size, size) = (earlier.checkpoint.size, checkpoint.checkpoint.size);
    let proof = patiently(|| client.prove_consistency(earlier_size, size)).await?;
    Ok(Proof::Consistency {
        earlier,
        path: proof.path.into_iter().map(Hash).collect(),
        checkpoint,
    })
}

/// A proof is for programs, whoever looks at it: the same line in every format.
struct Printed(Proof);

impl Serialize for Printed {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let value: serde_json::Value =
            serde_json::from_slice(&self.0.to_bytes()).map_err(serde::ser::Error::custom)?;
        value.serialize(serializer)
    }
}

impl Report for Printed {
    fn table(&self) -> Table {
        Table::pairs([(
            "proof",
            String::from_utf8_lossy(&self.0.to_bytes()).into_owned(),
        )])
    }

    fn prose(&self) -> Option<String> {
        Some(String::from_utf8_lossy(&self.0.to_bytes()).into_owned())
    }
}

/// What a node signed.
pub(super) fn note_of(signed: &SignedCheckpoint) -> Result<Note, Failure> {
    signed.note.parse().map_err(|error: NoteError| {
        Failure::new(Code::Internal, "the node returned an invalid checkpoint").because(error)
    })
}

/// Asks again for a while where a node does not have the tree yet that another one has signed.
pub(super) async fn patiently<T, F>(ask: impl Fn() -> F) -> Result<T, Failure>
where
    F: Future<Output = Result<T, Error>>,
{
    let until = Instant::now() + BEHIND_MAX;
    loop {
        match ask().await {
            Err(Error::InvalidRequest { .. }) if Instant::now() < until => {
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
            answer => return answer.map_err(failure),
        }
    }
}
