//! A node, a payout worker and a treasury, whose system clock the test sets through libfaketime.

use std::fs::{self, File};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use farthing_client::{AccountId, Client, ids};
use farthing_rails::order::Party;
use farthing_rails::workflow::{Desk, Payment};
use farthing_testkit::port::free_address;
use tempfile::TempDir;

use super::terms::DAY;
use crate::e2e::metrics::get;
use crate::e2e::support::succeeded;

const TIMEOUT: Duration = Duration::from_secs(120);

/// Waits for a condition, whose error says what is missing.
pub(super) async fn until(mut condition: impl AsyncFnMut() -> Result<(), String>) {
    let begun = Instant::now();
    loop {
        let asked = Instant::now();
        let Err(missing) = condition().await else {
            return;
        };
        assert!(begun.elapsed() < TIMEOUT, "{missing}");
        // On a busy machine, most of the CPU is left to the processes.
        tokio::time::sleep(Duration::from_millis(30) + asked.elapsed() * 2).await;
    }
}

pub(super) fn nanoseconds(seconds: i64) -> u64 {
    seconds.unsigned_abs() * 1_000_000_000
}

/// A payout from the account whose id is the ledger's number.
pub(super) fn payment(
    ledger: u32,
    currency: &str,
    payee: &str,
    cents: i64,
    allowed_s: i64,
) -> Payment {
    let party = |name: &str, account: &str| Party {
        name: name.to_owned(),
        account: account.to_owned(),
        bank: String::new(),
    };
    Payment {
        account: AccountId(ledger.into()),
        ledger,
        code: 1,
        currency: currency.parse().unwrap(),
        amount: cents.unsigned_abs(),
        debtor: party("Example BV", "0"),
        creditor: party(payee, "BE68539007547034"),
        remittance: format!("Earnings of {payee}"),
        deadline_s: allowed_s.try_into().unwrap(),
        rail: None,
    }
}

struct Process {
    name: &'static str,
    command: Command,
    child: Child,
}

impl Process {
    fn kill(&mut self) {
        let _ = self.child.kill();
        // libfaketime removes these only on a normal exit, and a later process with this id would fail on them.
        for name in ["sem.faketime_sem", "faketime_shm"] {
            let _ = fs::remove_file(format!("/dev/shm/{name}_{}", self.child.id()));
        }
        let _ = self.child.wait();
    }
}

pub(super) struct Host {
    dir: TempDir,
    library: String,
    endpoint: String,
    running: Vec<Process>,
}

impl Host {
    pub(super) async fn until_ok(&self, command: &str) {
        until(async || {
            let output = self.run(command);
            output
                .status
                .success()
                .then_some(())
                .ok_or(format!("{output:?}"))
        })
        .await;
    }

    /// Starts a node at this time.
    pub(super) async fn start(now: i64) -> (Self, Client) {
        let library = Command::new("faketime")
            .args(["-m", "now", "printenv", "LD_PRELOAD"])
            .output();
        let mut host = Host {
            dir: tempfile::tempdir().unwrap(),
            library: succeeded(library.expect("faketime, which .ci/deps installs"))
                .trim()
                .to_owned(),
            endpoint: free_address(),
            running: Vec::new(),
        };
        host.set_system_clock(now);
        let addresses = format!(
            "client_address = '{}'\npeer_address = '{}'",
            host.endpoint,
            free_address()
        );
        // Without TLS, because this process would check certificates against the real date.
        host.write("node.toml", &format!(
            "dir = 'node'\nnode_id = 1\ncluster_id = '01890a5d-ac96-774b-bcce-b302099a8057'\ninsecure = true\n{addresses}\n\
             admin_address = '{}'\nlog.segment_bytes = 8388608\ndisk.ballast_bytes = 0\n[[members]]\nid = 1\n{addresses}",
            free_address()
        ));
        host.ok("farthing-node init node");
        host.spawn("node", "farthing-node --config node.toml");
        until(async || {
            TcpStream::connect(&host.endpoint)
                .map(drop)
                .map_err(|error| format!("the node: {error}"))
        })
        .await;
        let client = Client::builder()
            .endpoints([host.endpoint.clone()])
            .deadline(TIMEOUT)
            .connect()
            .await
            .unwrap();
        (host, client)
    }

    /// Moves the system clock and the cluster's time forward.
    pub(super) async fn skip_to(&self, client: &Client, time: i64) {
        self.set_system_clock(time);
        let step_max = Duration::from_secs(31 * DAY.unsigned_abs());
        client.accept_time(step_max).await.unwrap();
    }

    pub(super) fn path(&self) -> &Path {
        self.dir.path()
    }

    /// Replaces a file atomically.
    pub(super) fn write(&self, name: &str, text: &str) {
        fs::write(self.path().join("new"), text).unwrap();
        fs::rename(self.path().join("new"), self.path().join(name)).unwrap();
    }

    fn set_system_clock(&self, time: i64) {
        let real = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
        self.write("clock", &format!("{:+}", time - real.as_secs() as i64));
    }

    fn command(&self, line: &str) -> Command {
        let mut words = line.split_whitespace();
        let binary =
            Path::new(env!("CARGO_BIN_EXE_farthing")).with_file_name(words.next().unwrap());
        let mut command = Command::new(binary);
        command
            .args(words)
            .current_dir(self.path())
            .stdin(Stdio::null())
            .env_clear()
            .env("FARTHING_ENDPOINTS", &self.endpoint)
            .env("FARTHING_DEADLINE", "120s")
            .env("LD_PRELOAD", &self.library)
            .env("FAKETIME_TIMESTAMP_FILE", self.path().join("clock"))
            .env("FAKETIME_NO_CACHE", "1")
            .env("FAKETIME_DONT_FAKE_MONOTONIC", "1")
            .env("NO_FAKE_STAT", "1");
        command
    }

    pub(super) fn run(&self, line: &str) -> Output {
        self.command(line).output().unwrap()
    }

    pub(super) fn ok(&self, line: &str) -> String {
        succeeded(self.run(line))
    }

    pub(super) fn spawn(&mut self, name: &'static str, line: &str) {
        let mut command = self.command(line);
        let log = File::create(self.path().join(format!("{name}.log"))).unwrap();
        let child = command.stdout(Stdio::null()).stderr(log).spawn().unwrap();
        self.running.push(Process {
            name,
            command,
            child,
        });
    }

    pub(super) fn kill_and_restart(&mut self, name: &str) {
        let process = self
            .running
            .iter_mut()
            .find(|process| process.name == name)
            .unwrap();
        assert_eq!(process.child.try_wait().unwrap(), None, "the {name} exited");
        process.kill();
        process.child = process.command.spawn().unwrap();
    }

    pub(super) fn log(&self, name: &str) -> String {
        fs::read_to_string(self.path().join(format!("{name}.log"))).unwrap_or_default()
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        while let Some(mut process) = self.running.pop() {
            process.kill();
            if std::thread::panicking() {
                let log = self.log(process.name);
                let lines: Vec<_> = log.lines().collect();
                eprintln!(
                    "--- {}\n{}",
                    process.name,
                    lines[lines.len().saturating_sub(15)..].join("\n")
                );
            }
        }
    }
}

pub(super) struct Processes {
    pub(super) host: Host,
    pub(super) client: Client,
    pub(super) desk: Desk,
    /// The time that was last set. The clocks run on from it.
    pub(super) now: i64,
    treasury_metrics: SocketAddr,
}

impl Processes {
    /// Starts the node and the worker.
    pub(super) async fn start(now: i64, worker_flags: &str) -> Self {
        let (mut host, client) = Host::start(now).await;
        for (ledger, currency) in [(978, "EUR"), (840, "USD")] {
            host.ok(&format!(
                "farthing ledger create {ledger} --currency {currency} --scale 6"
            ));
            host.ok(&format!(
                "farthing account create --id {ledger} --ledger {ledger} --code 10"
            ));
        }
        for directory in ["instant", "next-day", "funding", "staging", "pay", "main"] {
            fs::create_dir(host.path().join(directory)).unwrap();
        }
        host.write("rails.toml", include_str!("rails.toml"));
        host.spawn(
            "worker",
            &format!("farthing payout run --rails rails.toml {worker_flags}"),
        );
        host.until_ok("farthing bank fund clock --amount 100 --from 840 --key clock")
            .await;
        Self {
            host,
            desk: Desk::new(&client),
            client,
            now,
            treasury_metrics: free_address().parse().unwrap(),
        }
    }

    pub(super) fn start_treasury(&mut self) {
        self.host
            .write("treasury.toml", include_str!("treasury.toml"));
        self.host.ok("farthing treasury rules treasury.toml");
        self.host.spawn(
            "treasury",
            &format!(
                "farthing treasury run --interval 400ms --metrics {}",
                self.treasury_metrics
            ),
        );
    }

    pub(super) async fn start_payout(&self, payment: &Payment) -> u128 {
        // An id begins with its time in milliseconds.
        let id =
            (u128::from(self.now.unsigned_abs() * 1_000) << 80) | (ids::new() & ((1 << 80) - 1));
        self.desk
            .start(id, payment, nanoseconds(self.now))
            .await
            .unwrap();
        id
    }

    /// Skips to a later time, and waits until the worker knows it.
    pub(super) async fn set_time(&mut self, time: i64) {
        assert!(time > self.now);
        self.host.skip_to(&self.client, time).await;
        // An idle worker asks for the time only every 30 s, but learns it from each step of a payout.
        let id = self
            .start_payout(&payment(840, "USD", "Clock", 1, 7 * DAY))
            .await;
        until(async || {
            let payout = self.desk.show(id).await.unwrap().workflow;
            (payout.due() != Some(payout.since))
                .then_some(())
                .ok_or(format!("the worker is idle: {payout:?}"))
        })
        .await;
        self.now = time;
    }

    /// Waits until the treasury has begun and finished a round.
    pub(super) async fn treasury_round(&self) {
        let mut rounds = Vec::new();
        until(async || {
            TcpStream::connect(self.treasury_metrics)
                .map_err(|error| format!("the treasury: {error}"))?;
            let (_, metrics) = get(self.treasury_metrics, "/metrics");
            let begun = metrics
                .lines()
                .find(|line| line.starts_with("farthing_treasury_looked_timestamp_seconds"));
            rounds.extend(begun.map(str::to_owned));
            rounds.dedup();
            (rounds.len() >= 3)
                .then_some(())
                .ok_or(format!("the treasury stalls: {rounds:?}"))
        })
        .await;
    }
}
