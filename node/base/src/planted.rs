//! Mistakes on purpose, switched on by name: by the simulator for its thread, by `FARTHING_PLANTED` for a process that
//! `jepsen planted` runs. Each must be found. Compiled out without the feature.

use std::cell::Cell;

thread_local! {
    static ACTIVE: Cell<&'static str> = const { Cell::new("") };
}

/// The mistakes that the simulator can make: those that show without a network and callers with rights.
pub const NAMES: [&str; 13] = [
    "ack-before-sync",
    "append-before-durable",
    "stale-read",
    "truncate-not-written",
    "vote-not-saved",
    "expiry-by-own-clock",
    "refund-total-overwritten",
    "stream-payment-forgotten",
    "limit-checked-late",
    "credit-or-cash",
    "expired-credit-spent",
    "refund-becomes-cash",
    "archived-id-forgotten",
];

/// Switches a mistake on, and every other one off; an unknown name switches all off.
pub fn activate(name: &str) {
    let known = NAMES.iter().find(|known| **known == name);
    ACTIVE.set(known.copied().unwrap_or(""));
    #[cfg(feature = "planted")]
    farthing_ledger::plant(ACTIVE.get());
}

/// Plants what `FARTHING_PLANTED` names in the whole process. `nodes-differ` falls on every other process only.
#[cfg(feature = "planted")]
pub fn from_environment() {
    let Ok(names) = std::env::var("FARTHING_PLANTED") else {
        return;
    };
    let odd = std::process::id() % 2 == 1;
    let mine = names
        .split(',')
        .filter(|name| *name != "nodes-differ" || odd);
    farthing_ledger::plant(&mine.collect::<Vec<_>>().join(","));
    tracing::error!(
        names,
        "this build supports planted bugs: never use it in production"
    );
}

/// Whether this mistake is to be made.
#[cfg(feature = "planted")]
pub fn is(name: &str) -> bool {
    ACTIVE.get() == name || farthing_ledger::planted(name)
}

/// Whether this mistake is to be made: never.
#[cfg(not(feature = "planted"))]
pub const fn is(_name: &str) -> bool {
    false
}
