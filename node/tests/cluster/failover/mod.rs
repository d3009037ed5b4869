//! Three nodes with faults: what was acknowledged stays, what is left serves, what comes back catches up, and no call
//! waits for ever.

mod amnesia;
mod clocks;
mod crashes;
mod followers;
mod lost_end;
mod pauses;
