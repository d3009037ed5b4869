//! The seam to whatever moves money: the treasury decides, somebody else carries it out.

use futures::FutureExt as _;
use futures::future::BoxFuture;

use super::inspection::Inspection;
use super::journal::Standing;
use super::rules::PoolRule;
use super::treasurer::View;
use crate::plan::Move;

/// What went wrong, in words.
pub type MoverError = Box<dyn std::error::Error + Send + Sync>;

/// Makes moves. Every call may come again after a crash, with the same id, and from several treasurers at once.
pub trait Mover: Send + Sync {
    /// Begins a move, once for each id. After an error it may have begun: [`Mover::standing`] says so.
    fn begin<'a>(
        &'a self,
        id: u128,
        what: &'a Move,
        from: &'a PoolRule,
        to: &'a PoolRule,
    ) -> BoxFuture<'a, Result<(), MoverError>>;

    /// Where a move stands; `None` for one that has not begun and still can.
    fn standing(&self, id: u128) -> BoxFuture<'_, Result<Option<Standing>, MoverError>>;

    /// What a move that has arrived has cost, in minor units of the pool that paid; `None`: what was planned.
    fn cost(&self, id: u128) -> BoxFuture<'_, Result<Option<u64>, MoverError>> {
        let _ = id;
        std::future::ready(Ok(None)).boxed()
    }

    /// Like [`Mover::standing`], for a dry run: it changes nothing. `None` if it cannot tell.
    fn peek(&self, id: u128) -> BoxFuture<'_, Result<Option<Standing>, MoverError>> {
        let _ = id;
        std::future::ready(Ok(None)).boxed()
    }

    /// Adds what banks report, what payouts wait for and which ways are unsafe. It changes nothing.
    fn inspect<'a>(
        &'a self,
        view: &'a View,
        now: u64,
    ) -> BoxFuture<'a, Result<Inspection, MoverError>> {
        let _ = now;
        std::future::ready(Ok(Inspection::new(view))).boxed()
    }

    /// Sees to it that a move that has not begun never does, whoever tries. One that has begun goes on. `from` is the pool that would pay, as
    /// long as the rules have it.
    fn withdraw<'a>(
        &'a self,
        id: u128,
        from: Option<&'a PoolRule>,
    ) -> BoxFuture<'a, Result<(), MoverError>>;
}
