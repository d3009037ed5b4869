//! Bootstrap, run and operate clusters of Farthing, and load, check and measure them.
//!
//! The binary `farthing` is a thin shell over [`cli`], which parses flags and prints; the work is in the other
//! modules and takes plain values, so that tests and other tools can call it.
//!
//! What this crate deliberately does not know: how a node works. It starts `farthing-node` as a process, talks to it
//! through the SDK like any other client, and reads nothing of a node's directory but its own files there (the
//! configuration it wrote, the ready line, the process id, the text log). Nothing here holds state that the ledger
//! needs to be right: delete every file of this crate's making and the money is untouched.
//!
//! Start reading at [`local`] for a cluster on this machine, [`import`] for loading payments, [`verify`] for checking
//! the books, [`mod@reconcile`] for comparing an account with a bank's statement, [`mod@bench`] for measuring.

pub mod cli;
pub mod explain;
pub mod reconcile;
pub mod settings;

pub use farthing_bench::bench;
pub use farthing_common::connect;
use farthing_common::display;
pub use farthing_common::failure;
pub use farthing_common::latency;
pub use farthing_common::output;
use farthing_common::roles;
use farthing_common::source;
pub use farthing_import::import;
pub use farthing_manage::certificates;
pub use farthing_manage::inspect;
pub use farthing_manage::local;
pub use farthing_manage::node_program;
pub use farthing_manage::verify;
pub use farthing_payouts::settle;
