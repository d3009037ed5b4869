//! Measures a cluster: how many transfers a second, how long each call takes, and, afterwards, whether every account
//! holds exactly what was sent.
//!
//! Calls are sent in a closed loop, by callers that wait for their answers, or in an open one, by a clock that does not:
//! then latency counts from the moment a call was due, so that a slow answer shows in all that waited behind it. Either
//! goes through the phases of a [`Shape`]. The other settings are those of TigerBeetle's `benchmark` command, so that
//! figures can be laid side by side. Questions can be asked meanwhile, and subscribers follow the events. A run makes
//! accounts of its own, so it can be repeated on any cluster.
//!
//! Start reading at [`run()`].

mod accounts;
mod bulk;
mod call;
mod disk;
mod finding;
mod ids;
mod keyed;
mod load;
mod metered;
mod mixer;
mod nodes;
mod options;
mod queries;
mod report;
mod run;
mod shape;
mod streams;
mod subscribers;
mod tally;
mod timeline;
mod traffic;
mod usage;
mod wallet;
mod watch;
mod workload;

pub use finding::Finding;
pub use metered::MeteredReport;
pub use nodes::NodeCost;
pub use options::{BenchOptions, IdOrder, TRANSFERS_MAX};
pub use report::{
    BenchReport, FollowReport, PhaseReport, QueryReport, TrafficReport, WalletReport,
};
pub use run::run;
pub use shape::Shape;
pub use timeline::{Timeline, Window};
pub use traffic::{AccountDistribution, Mix, Traffic};
