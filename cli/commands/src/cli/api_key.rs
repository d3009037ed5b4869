//! `farthing api-key`.

use std::process::ExitCode;

use clap::Subcommand;
use farthing_client::access::NAMESPACE;
use farthing_client::{Client, RecordKey};
use farthing_gateway::api_key::{self, RECORD_PREFIX, StoredKey};
use farthing_tls::Principal;
use serde::Serialize;

use super::globals::Globals;
use super::role::record_keys;
use super::values::moment_text;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{self, Align, Printer, Report, Table};
use crate::roles::{read, write};

#[derive(Debug, Subcommand)]
pub(super) enum ApiKeyCommand {
    /// Create a key with a client's roles. It is printed once; the cluster stores only its hash.
    Create {
        /// The client, such as `client/shop`. It needs no certificate and cannot be `client/admin`.
        #[arg(value_parser = key_holder)]
        client: String,
    },
    /// List the ids and clients of all valid keys.
    ///
    /// Needs the `follow` permission as well as `govern`.
    List,
    /// Revoke a key, effective within a second or two.
    Revoke {
        /// The key's id: the 16 digits after `fk_`. The whole key works too.
        #[arg(value_parser = key_id)]
        id: String,
    },
}

fn key_holder(text: &str) -> Result<String, &'static str> {
    match text.parse::<Principal>() {
        Ok(Principal::Client(name)) if name != "admin" => Ok(text.to_owned()),
        _ => Err("expected client/NAME in lower case, other than client/admin"),
    }
}

fn key_id(text: &str) -> Result<String, &'static str> {
    let id = api_key::id(text).unwrap_or(text);
    let is_id = id.len() == 16 && id.bytes().all(|it| it.is_ascii_hexdigit());
    is_id
        .then(|| id.to_ascii_lowercase())
        .ok_or("expected 16 hexadecimal digits")
}

#[derive(Serialize)]
pub(super) struct NewKey {
    id: String,
    principal: String,
    pub(super) key: String,
}

impl Report for NewKey {
    fn table(&self) -> Table {
        Table::pairs([
            ("id", self.id.clone()),
            ("principal", self.principal.clone()),
            ("key", self.key.clone()),
        ])
    }

    fn prose(&self) -> Option<String> {
        Some(format!("{}\n", self.key))
    }
}

#[derive(Serialize)]
struct ListedKey {
    id: String,
    principal: String,
    created_at: String,
}

#[derive(Serialize)]
struct Keys(Vec<ListedKey>);

impl Report for Keys {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("id", Align::Left),
            ("principal", Align::Left),
            ("created", Align::Left),
        ]);
        for key in &self.0 {
            table.row(vec![
                key.id.clone(),
                key.principal.clone(),
                key.created_at.clone(),
            ]);
        }
        table
    }
}

impl ApiKeyCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let client = globals.connect().await?;
        match self {
            Self::Create { client: principal } => {
                if read(&client, &principal).await?.is_none() {
                    output::tell(format!(
                        "{principal} has no role yet; see `farthing role assign`."
                    ));
                }
                let created = create(&client, principal).await?;
                printer.print(&created)?;
                output::tell(format!(
                    "Store key {} now: it cannot be shown again.",
                    created.id
                ));
            }
            Self::List => printer.print(&list(&client).await?)?,
            Self::Revoke { id } => {
                let record = format!("{RECORD_PREFIX}{id}");
                if read(&client, &record).await?.is_none() {
                    let what = format!("API key {id} does not exist or is already revoked");
                    return Err(
                        Failure::new(Code::NotFound, what).advise("see `farthing api-key list`")
                    );
                }
                write(&client, &record, None).await?;
                printer.say(&format!("API key {id} is revoked"))?;
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}

pub(super) async fn create(client: &Client, principal: String) -> Result<NewKey, Failure> {
    // The thread's generator is a CSPRNG that the operating system seeds.
    let key = api_key::generate(&rand::random::<[u8; 40]>());
    let id = api_key::id(&key).unwrap_or_default().to_owned();
    let stored = StoredKey::new(&key, principal.clone());
    write(
        client,
        &format!("{RECORD_PREFIX}{id}"),
        Some(&stored.write()),
    )
    .await?;
    Ok(NewKey { id, principal, key })
}

async fn list(client: &Client) -> Result<Keys, Failure> {
    let names = record_keys(client).await?;
    let found: Vec<(&str, RecordKey)> = names
        .iter()
        .filter_map(|name| {
            name.strip_prefix(RECORD_PREFIX)
                .zip(RecordKey::new(NAMESPACE, name.as_bytes()))
        })
        .collect();
    let mut listed = Vec::new();
    for chunk in found.chunks(512) {
        let (ids, keys): (Vec<&str>, Vec<RecordKey>) = chunk.iter().copied().unzip();
        let records = client.lookup_records(&keys).await.map_err(failure)?;
        for (id, record) in ids.into_iter().zip(records) {
            // It may have been revoked since the scan.
            let Some(record) = record else { continue };
            listed.push(ListedKey {
                id: id.to_owned(),
                principal: StoredKey::read(&record.value)
                    .map_or_else(|| "unknown".to_owned(), |it| it.principal),
                created_at: moment_text(record.timestamp),
            });
        }
    }
    Ok(Keys(listed))
}
