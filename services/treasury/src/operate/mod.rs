//! Liquidity that looks after itself: pools are seen, a plan is made, and what the rules allow is moved.
//!
//! Everything lasting is in the ledger: balances are accounts, rules and journal are records. So any number of treasurers can look after
//! one cluster; each decision is written down by compare-and-set before anything moves, and each move has an id under which it is made
//! once. [`Treasurer::preview`] only says what would be done, for those who want to watch for a while before they trust it.
//!
//! It deliberately does not know how money is moved: a [`Mover`] does. Start reading at [`decide`].

mod bands;
mod cover;
mod decide;
mod demand;
mod follow;
mod inspection;
mod journal;
mod mover;
mod needs;
mod pools;
mod round;
mod rules;
#[doc(hidden)]
pub mod storage;
mod suspensions;
mod treasurer;

pub use self::decide::{Decision, Held, Proposed, Seen, decide};
pub use self::demand::Waiting;
pub use self::inspection::{Funds, Inspection, Setback};
pub use self::journal::{Entry, Journal, Standing};
pub use self::mover::{Mover, MoverError};
pub use self::needs::MOVES_CODE;
pub use self::round::{ClosedWay, Obstacle, Round, Withheld};
pub use self::rules::{Holds, Limits, Outside, PoolRule, Rules, RulesError};
pub use self::treasurer::{TREASURY_NAMESPACE, Treasurer, TreasuryError, View};
