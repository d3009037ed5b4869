//! Moves of the treasury: inside of the ledger at once, outside as payments to ourselves.

use std::sync::Arc;

use farthing_client::Client;
use farthing_rails::workflow::Clock;
use farthing_rails::workflow::treasury::{self, BankMover};
use farthing_treasury::operate::{
    Inspection, Mover, MoverError, PoolRule, Rules, Standing, Treasurer, View,
};
use farthing_treasury::plan::Move;
use futures::future::BoxFuture;

/// The rail of moves that never leave the ledger: between two accounts of a currency, and from one currency into another.
pub const BOOKS: &str = treasury::BOOKS;

/// Moves money by transfers, and by the payments that `farthing payout run` carries out.
#[derive(Debug)]
pub struct LedgerMover {
    client: Client,
    mover: BankMover,
}

impl LedgerMover {
    /// A mover whose transfers have this code.
    #[must_use]
    pub fn new(client: &Client, code: u16, clock: Arc<Clock>) -> Self {
        LedgerMover {
            client: client.clone(),
            mover: BankMover::new(client, code, clock),
        }
    }

    /// Whether the ways of these rules can be taken, which the treasury itself cannot tell.
    ///
    /// # Errors
    /// Names the first that cannot.
    pub async fn check(&self, rules: &Rules) -> Result<(), MoverError> {
        self.mover.check(&Treasurer::new(&self.client), rules).await
    }
}

impl Mover for LedgerMover {
    fn begin<'a>(
        &'a self,
        id: u128,
        what: &'a Move,
        from: &'a PoolRule,
        to: &'a PoolRule,
    ) -> BoxFuture<'a, Result<(), MoverError>> {
        self.mover.begin(id, what, from, to)
    }

    fn standing(&self, id: u128) -> BoxFuture<'_, Result<Option<Standing>, MoverError>> {
        self.mover.standing(id)
    }

    fn peek(&self, id: u128) -> BoxFuture<'_, Result<Option<Standing>, MoverError>> {
        self.mover.peek(id)
    }

    fn cost(&self, id: u128) -> BoxFuture<'_, Result<Option<u64>, MoverError>> {
        self.mover.cost(id)
    }

    fn inspect<'a>(
        &'a self,
        view: &'a View,
        now: u64,
    ) -> BoxFuture<'a, Result<Inspection, MoverError>> {
        self.mover.inspect(view, now)
    }

    fn withdraw<'a>(
        &'a self,
        id: u128,
        from: Option<&'a PoolRule>,
    ) -> BoxFuture<'a, Result<(), MoverError>> {
        self.mover.withdraw(id, from)
    }
}
