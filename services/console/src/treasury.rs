//! The pools as a treasurer sees them, and what one would do: nothing is moved here.

use farthing_client::{Client, Error};
use farthing_rails::workflow::Clock;
use farthing_rails::workflow::treasury::BankMover;
use farthing_treasury::operate::{MOVES_CODE, Round, Treasurer, TreasuryError};

/// The treasury at one moment.
#[derive(Debug)]
pub(super) struct Glance {
    /// When, in ns.
    pub(super) at: u64,
    pub(super) round: Round,
}

/// Why nothing is seen.
#[derive(Debug, Clone)]
pub(super) enum Unseen {
    /// Nobody has written rules yet.
    NoRules,
    /// The rules do not fit what is there.
    Wrong(String),
    /// The cluster did not answer.
    Client(Error),
}

impl From<TreasuryError> for Unseen {
    fn from(error: TreasuryError) -> Self {
        match error {
            TreasuryError::NoRules => Unseen::NoRules,
            TreasuryError::Client(error) => Unseen::Client(error),
            error => Unseen::Wrong(error.to_string()),
        }
    }
}

/// Looks at the treasury. It keeps forecasts for an hour, so one is used for long.
#[derive(Debug)]
pub(super) struct Watcher {
    treasurer: Treasurer,
    mover: BankMover,
}

impl Watcher {
    pub(super) fn new(client: &Client) -> Self {
        Watcher {
            treasurer: Treasurer::new(client),
            mover: BankMover::new(client, MOVES_CODE, Clock::of_cluster().into()),
        }
    }

    /// What [`Treasurer::preview`] says, with what it was made of.
    pub(super) async fn look(&self, now: u64) -> Result<Glance, Unseen> {
        let round = self.treasurer.preview(&self.mover, now).await?;
        Ok(Glance { at: now, round })
    }
}
