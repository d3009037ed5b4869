//! `farthing report sums`: the groupings for which nodes keep sums of usage.

use clap::{Args, Subcommand};
use farthing_client::usage_sums::{self, GROUPINGS_MAX, METADATA_KEYS_MAX, UsageGrouping};
use farthing_client::{RecordFlags, RecordItem, VERSION_ABSENT, WriteRecordStatus, ids};
use farthing_ledger::billing::METADATA_KEY_BYTES_MAX;
use serde::Serialize;

use super::by::{By, Groups};
use crate::cli::globals::Globals;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Align, Printer, Report, Table, printable};

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum SumsCommand {
    /// List the groupings.
    List,
    /// Keep sums for a grouping. Each node sums its earlier history in the background.
    Add(GroupingArgs),
    /// Delete the sums of a grouping. Its reports scan again.
    Remove(GroupingArgs),
}

#[derive(Debug, Args)]
pub(in crate::cli) struct GroupingArgs {
    /// Comma-separated, as in the report: spender or spender=PREFIX; metadata:KEY, up to four times. Sums serve every period and account.
    #[arg(long, value_parser = By::parse, value_delimiter = ',', value_name = "GROUPS")]
    by: Vec<By>,
}

impl GroupingArgs {
    fn grouping(self) -> Result<UsageGrouping, Failure> {
        let groups = Groups::new(self.by)?;
        let is_key = |key: &String| (1..=METADATA_KEY_BYTES_MAX).contains(&key.len());
        let why = if groups.transaction {
            "a report by transaction has nothing to sum".to_owned()
        } else if groups
            .accounts
            .is_some_and(|by| by != farthing_client::billing::Grouping::Account)
        {
            "sums are kept by account, not by ledger, code or name".to_owned()
        } else if groups.metadata.len() > METADATA_KEYS_MAX || !groups.metadata.iter().all(is_key) {
            format!(
                "--by takes at most {METADATA_KEYS_MAX} metadata keys of 1 to {METADATA_KEY_BYTES_MAX} bytes"
            )
        } else {
            return Ok(UsageGrouping {
                metadata: groups.metadata.into_iter().collect(),
                spender: groups.spender,
            });
        };
        Err(Failure::new(Code::Usage, why))
    }
}

impl SumsCommand {
    pub(super) async fn run(self, globals: &Globals, printer: Printer) -> Result<(), Failure> {
        let change = match self {
            Self::List => None,
            Self::Add(args) => Some((args.grouping()?, true)),
            Self::Remove(args) => Some((args.grouping()?, false)),
        };
        let client = globals.connect().await?;
        let keys = Vec::from_iter(usage_sums::record_key());
        loop {
            let record = client
                .lookup_records(&keys)
                .await
                .map_err(failure)?
                .pop()
                .flatten();
            let mut groupings = record
                .as_ref()
                .map_or_else(Vec::new, |it| usage_sums::read(&it.value));
            let Some((grouping, is_added)) = &change else {
                return printer.print(&Groupings(groupings));
            };
            match (groupings.contains(grouping), is_added) {
                (true, true) => return printer.print(&Groupings(groupings)),
                (true, false) => groupings.retain(|other| other != grouping),
                (false, true) if groupings.len() < GROUPINGS_MAX => {
                    groupings.push(grouping.clone())
                }
                (false, true) => {
                    let why = format!("the limit is {GROUPINGS_MAX} groupings");
                    return Err(Failure::new(Code::Usage, why).advise("remove one first"));
                }
                (false, false) => {
                    let missing =
                        Failure::new(Code::NotFound, "no sums are kept for this grouping");
                    return Err(missing.advise("see `farthing report sums list`"));
                }
            }
            let item = RecordItem {
                operation_id: ids::new(),
                expected_version: record.map_or(VERSION_ABSENT, |record| record.version),
                namespace: usage_sums::NAMESPACE,
                flags: RecordFlags::default(),
                reserved: 0,
                key: usage_sums::KEY,
                value: &serde_json::to_vec(&groupings).unwrap_or_default(),
            };
            match client.write_records(&[item]).await.map_err(failure)?[0].status {
                WriteRecordStatus::Written | WriteRecordStatus::Exists => {
                    return printer.print(&Groupings(groupings));
                }
                WriteRecordStatus::VersionMismatch => {}
                status => {
                    let why = format!("the groupings were not stored: {status}");
                    return Err(Failure::new(Code::ItemRefused, why));
                }
            }
        }
    }
}

#[derive(Serialize)]
struct Groupings(Vec<UsageGrouping>);

impl Report for Groupings {
    fn table(&self) -> Table {
        let mut table = Table::new(&[("sums by", Align::Left)]);
        for grouping in &self.0 {
            let mut text = "account".to_owned();
            match grouping.spender.as_deref() {
                Some("") => text += ",spender",
                Some(prefix) => text += &format!(",spender={prefix}"),
                None => {}
            }
            text.extend(
                grouping
                    .metadata
                    .iter()
                    .map(|key| format!(",metadata:{key}")),
            );
            table.row(vec![printable(&text).to_string()]);
        }
        table
    }
}
