//! `farthing cluster status` and `farthing cluster health`.

use std::time::Duration;

use clap::Args;
use farthing_backup::{Catalog, Place, archive_faults, check, probe};
use farthing_client::{Builder, Client, Reason};
use serde::Serialize;

use super::globals::Globals;
use super::values::duration;
use crate::failure::{Code, Failure};
use crate::local::{Asker, ClusterHealth};
use crate::output::{Report, Table};

/// Twice the default upload interval of `backup follow`.
const UPLOAD_GRACE: Duration = Duration::from_secs(10);

#[derive(Debug, Args)]
pub(super) struct HealthArgs {
    /// Also check that the backup in this directory or URL is current, complete and of this history, and that no archive is missing.
    #[arg(long, value_name = "DESTINATION")]
    backup: Option<String>,
    /// The oldest acceptable restore point of a backup that lacks changes.
    #[arg(long, default_value = "5m", value_parser = duration, value_name = "TIME")]
    backup_max_age: Duration,
    /// Do not look for the archives up to this last change, because you have erased them.
    #[arg(long, default_value_t = 0, value_name = "SEQUENCE")]
    erased_through: u64,
}

#[derive(Serialize)]
pub(super) struct Health {
    #[serde(flatten)]
    cluster: ClusterHealth,
    #[serde(skip_serializing_if = "Option::is_none")]
    backup_alarm: Option<String>,
}

impl HealthArgs {
    pub(super) async fn read(&self, globals: &Globals) -> Result<Health, Failure> {
        let (layout, asker) = (globals.layout(), Asker::new(&globals.way()?)?);
        let cluster = match globals.endpoints.is_empty() {
            true => asker.local(&layout, &layout.existing()?).await,
            false => asker.remote(&globals.endpoints).await,
        };
        let backup_alarm = match &self.backup {
            Some(name) => self
                .backup_alarm(
                    name,
                    &cluster,
                    globals.way()?.client().deadline(globals.deadline),
                )
                .await
                .unwrap_or_else(|error| Some(error.to_string())),
            None => None,
        };
        Ok(Health {
            cluster,
            backup_alarm,
        })
    }

    async fn backup_alarm(
        &self,
        name: &str,
        cluster: &ClusterHealth,
        client: Builder,
    ) -> Result<Option<String>, farthing_backup::Error> {
        let place = Place::open_existing(name)?;
        let applied = cluster
            .nodes
            .iter()
            .map(|node| node.applied_index)
            .max()
            .unwrap_or(0);
        // A cluster without a leader cannot confirm a history, and fails the check anyway.
        let client = match cluster.leader {
            Some(_) => Some(client.connect().await?),
            None => None,
        };
        let mut alarm = None;
        // The first write after a quiet hour leaves a sound backup an hour old, until its next upload.
        for pause in [Duration::ZERO, UPLOAD_GRACE.min(self.backup_max_age)] {
            tokio::time::sleep(pause).await;
            let mut catalog = Catalog::read(&place).await?;
            catalog
                .bases
                .retain(|base| base.cluster_id == cluster.cluster_id);
            let Some((index, age)) = catalog.newest() else {
                probe(&place, &catalog).await?;
                let corrupt = check(&place, &catalog, false).await?.wrong.pop();
                return Ok(
                    corrupt.or_else(|| Some(format!("{name} holds no backup of this cluster")))
                );
            };
            if let Some(client) = &client {
                match catalog.bind(client).lookup_ledgers(&[1]).await {
                    Err(error) if error.reason() == Some(Reason::HistoryMismatch) => {
                        return Ok(Some(error.to_string()));
                    }
                    Err(error) => {
                        return Ok(Some(format!("cannot compare it with the cluster: {error}")));
                    }
                    Ok(_) => {}
                }
            }
            // First, because what is left of a lost archive expires with the backup.
            if let Some(client) = &client
                && let Some(alarm) = self.archive_alarm(&place, client).await?
            {
                return Ok(Some(alarm));
            }
            // The second round rules out a race with pruning.
            if let Some(why) = check(&place, &catalog, false).await?.wrong.first() {
                alarm = Some(format!("incomplete: {why}; see `farthing backup verify`"));
                continue;
            }
            if let Err(error) = probe(&place, &catalog).await {
                alarm = Some(format!("the latest point cannot be restored: {error}"));
                continue;
            }
            if index >= applied || age <= self.backup_max_age {
                return Ok(None);
            }
            alarm = Some(format!(
                "stalled: {} entries are missing and the last restore point is {} s old",
                applied - index,
                age.as_secs()
            ));
        }
        Ok(alarm)
    }

    /// An archive is the only copy of its history.
    async fn archive_alarm(
        &self,
        destination: &Place,
        client: &Client,
    ) -> Result<Option<String>, farthing_backup::Error> {
        let archives = client.archives().await?.archives;
        let faults = archive_faults(destination, &archives, self.erased_through, false).await?;
        Ok((!faults.is_empty()).then(|| faults.join("; ")))
    }
}

impl Health {
    /// Fails unless every node responds, all follow one leader, and there is no alarm.
    pub(super) fn check(&self) -> Result<(), Failure> {
        let notes = self.notes();
        if self.cluster.is_healthy() && notes.is_empty() {
            return Ok(());
        }
        let (code, what) = match self.cluster.leader {
            None => (Code::NotReachable, "the cluster has no working leader"),
            Some(_) => (Code::CheckFailed, "the cluster is degraded"),
        };
        Err(Failure::new(code, what).because(notes.first().map_or(
            "a node is down or does not follow the leader",
            String::as_str,
        )))
    }
}

impl Report for Health {
    fn table(&self) -> Table {
        self.cluster.table()
    }

    fn notes(&self) -> Vec<String> {
        let backup = self
            .backup_alarm
            .iter()
            .map(|alarm| format!("backup: {alarm}"));
        self.cluster.notes().into_iter().chain(backup).collect()
    }
}
