//! A worker as a process of its own, which can be killed: this test program, run again with one test and an environment.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use farthing_client::events::EventFilter;
use farthing_client::settlement::{BoxError, Decision, PendingTransfer, SettlementWorker};
use farthing_client::{Amount, Client};
use farthing_commands::connect::Way;
use farthing_testkit::Process;
use rustix::process::{Pid, Signal, kill_process};
use tokio::runtime::Runtime;

use super::{CODE, LEDGER};

const ENDPOINTS: &str = "FARTHING_TEST_SETTLE";
const IDENTITY: &str = "FARTHING_TEST_SETTLE_IDENTITY";
const REPORT: &str = "FARTHING_TEST_SETTLE_REPORT";

/// What is to become of a pending transfer: nothing but its number decides it, so that it can be recomputed.
pub(super) fn rule(number: u128, amount: u128) -> Decision {
    match number % 10 {
        0 => Decision::Void,
        1 => Decision::PostAmount(Amount::Units(amount / 2)),
        _ => Decision::Post,
    }
}

/// Takes its time, puts off and fails, as a rail does.
async fn decide(pending: PendingTransfer) -> Result<Decision, BoxError> {
    let number = pending.transfer.id.0;
    tokio::time::sleep(Duration::from_millis((number % 40) as u64)).await;
    match number % 10 {
        2 if pending.asked_before == 0 => Ok(Decision::Later(Duration::from_millis(200))),
        3 if pending.asked_before == 0 => Err("the rail is away".into()),
        4 if number % 100 == 4 && pending.asked_before == 0 => panic!("a mistake"),
        _ => Ok(rule(number, pending.transfer.amount)),
    }
}

/// Killed when dropped.
pub(super) struct Worker(Process);

impl Worker {
    pub(super) fn start(way: &Way, report: &Path) -> Worker {
        let program = std::env::current_exe().unwrap();
        let child = Command::new(program)
            .args([
                "--ignored",
                "--exact",
                "e2e::settlement::process::the_process_of_a_worker",
            ])
            .env(ENDPOINTS, way.endpoints.join(","))
            .env(IDENTITY, way.identity.as_deref().unwrap())
            .env(REPORT, report)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .map(Process)
            .unwrap();
        Worker(child)
    }

    /// With SIGKILL, while it runs.
    pub(super) fn kill(&mut self) {
        assert!(self.0.try_wait().unwrap().is_none(), "it ended by itself");
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }

    /// Asks it to stop, and waits for that.
    pub(super) fn stop(mut self) {
        let id = Pid::from_child(&self.0);
        kill_process(id, Signal::INT).unwrap();
        assert!(self.0.wait().unwrap().success());
    }
}

/// The process of a [`Worker`].
#[test]
#[ignore = "a child process of other tests"]
fn the_process_of_a_worker() {
    let endpoints = std::env::var(ENDPOINTS).expect("set by the parent test");
    Runtime::new().unwrap().block_on(async {
        let identity = std::env::var_os(IDENTITY).unwrap();
        let client = Client::builder()
            .endpoint(endpoints)
            .identity(identity.as_ref() as &Path)
            .build()
            .unwrap();
        let filter = EventFilter {
            ledger: Some(LEDGER),
            code: Some(CODE),
            ..EventFilter::default()
        };
        let worker = SettlementWorker::builder(&client, "cards")
            .filter(filter)
            .concurrency(64)
            .save_interval(Duration::from_millis(100))
            .retry(Duration::from_millis(10), Duration::from_secs(1))
            .build(decide)
            .unwrap();
        let stop = async { tokio::signal::ctrl_c().await.unwrap() };
        let last = worker.run(stop).await.unwrap();
        let report = std::env::var_os(REPORT).unwrap();
        let text = format!("{} {} {}", last.settled, last.open, last.saved);
        std::fs::write(report, text).unwrap();
    });
}
