//! The parts that `make up` leaves out, because their libraries take long to compile. The program supplies them when it starts, so
//! this crate is compiled once for both builds.

use std::process::ExitCode;
use std::sync::OnceLock;

use futures::future::LocalBoxFuture;

pub use super::sink::kafka::KafkaFlags;
pub use super::sink::nats::NatsFlags;
pub use super::sink::{With, sink_failure};
use crate::failure::{Code, Failure};
use crate::settle::OpenSftp;

/// Runs a sink until it ends.
pub type RunSink<Flags> = fn(Flags, With) -> LocalBoxFuture<'static, Result<ExitCode, Failure>>;

/// What a full build adds.
#[derive(Debug)]
pub struct Connectors {
    /// `farthing sink run kafka`.
    pub kafka: RunSink<KafkaFlags>,
    /// `farthing sink run nats`.
    pub nats: RunSink<NatsFlags>,
    /// For `farthing payout run`.
    pub sftp: OpenSftp,
}

static INSTALLED: OnceLock<Connectors> = OnceLock::new();

impl Connectors {
    /// Makes them available to every command. Only the first call counts.
    pub fn install(self) {
        INSTALLED.get_or_init(|| self);
    }

    /// Refuses a build without them. `needed` names the one that the command needs.
    pub(super) fn get(needed: &str) -> Result<&'static Self, Failure> {
        INSTALLED.get().ok_or_else(|| {
            Failure::new(Code::Usage, format!("this build has no {needed} support"))
                .advise("run `make dev` to build it")
        })
    }

    pub(super) fn sftp() -> OpenSftp {
        let missing: OpenSftp =
            |_| Err("this build has no SFTP support; run `make dev` to build it".to_owned());
        INSTALLED.get().map_or(missing, |installed| installed.sftp)
    }
}
