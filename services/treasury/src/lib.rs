//! Liquidity that manages itself: how much will be needed, what to move, and what need not be moved at all.
//!
//! [`forecast`], [`plan`], [`gridlock`] and [`fx`] are pure: they decide, and have neither clock nor network. [`operate`] looks at the
//! accounts of a cluster, asks them, and has moved what the rules allow; [`queue`] settles payments that wait for each other.
//!
//! It deliberately does not know how money reaches other places: whoever runs it says so. Start reading at [`operate`].

pub mod forecast;
pub mod fx;
pub mod gridlock;
mod money;
pub mod operate;
pub mod plan;
pub mod queue;
pub mod trade;

pub use self::money::Money;
