//! An edge as a process that ends with this one.

use std::fs::File;
use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use farthing_client::Client;
use farthing_client::access::{Grant, Member, Role, Verb};
use farthing_process::Process;
use farthing_tls::Principal;
use serde::Deserialize;

use super::log_path;
use crate::certificates::{Holder, VALIDITY_DEFAULT};
use crate::failure::{Code, Failure};
use crate::local::{Layout, binary, node_log};
use crate::roles;

/// Says how likely fraud is in payments like those of the sample; `services/risk/training/train.py` made it.
const MODEL: &[u8] = include_bytes!("../../../../sample/fraud.onnx");
/// How long an edge may take to start.
const START_WAIT: Duration = Duration::from_secs(20);
const ROLE: &str = "edge";

/// The line that an edge says when it is ready.
#[derive(Deserialize)]
struct Ready {
    address: String,
}

/// An edge. It ends when this is dropped, and when this process ends: its standard input does.
#[derive(Debug)]
pub(in crate::demo) struct EdgeProcess {
    child: Process,
    pub(super) address: String,
}

/// A file with the model that is used.
///
/// # Errors
/// [`Code::Io`].
pub(super) fn model(named: Option<&Path>, dir: &Path) -> Result<PathBuf, Failure> {
    if let Some(path) = named {
        return path
            .canonicalize()
            .map_err(|error| Failure::io("read", path, &error));
    }
    let path = dir.join("fraud.onnx");
    std::fs::write(&path, MODEL).map_err(|error| Failure::io("write", &path, &error))?;
    Ok(path)
}

/// Lets edges of these names do what edges do.
///
/// # Errors
/// [`Code::NotReachable`] and the like.
pub(super) async fn permit(client: &Client, names: &[&str]) -> Result<(), Failure> {
    let verbs = vec![
        Verb::Transfer,
        Verb::OpenAccounts,
        Verb::Read,
        Verb::Reserve,
        Verb::Follow,
    ];
    let grant = Grant {
        verbs,
        ledgers: None,
        accounts: None,
        amount_max: None,
    };
    let key = Role::key(ROLE).map_err(|why| Failure::new(Code::Internal, why))?;
    roles::write(client, &key, Some(&Role::new(vec![grant]).write())).await?;
    for name in names {
        let member = Member::new(vec![ROLE.to_owned()], None);
        roles::write(client, &format!("edge/{name}"), Some(&member.write())).await?;
    }
    Ok(())
}

impl EdgeProcess {
    /// Gives an edge its certificate and starts it.
    ///
    /// # Errors
    /// [`Code::Process`] when it does not start, [`Code::Io`].
    pub(super) async fn start(layout: &Layout, name: &str, model: &Path) -> Result<Self, Failure> {
        let principal = Principal::Edge(name.to_owned());
        let certificates = layout.certificates();
        certificates.add(&Holder {
            principal: principal.clone(),
            hosts: Vec::new(),
            valid_for: VALIDITY_DEFAULT,
        })?;
        let log = log_path(layout.dir(), name);
        let file = File::create(&log).map_err(|error| Failure::io("write", &log, &error))?;
        let program = binary::find_edge()?;
        let mut command = Command::new(&program);
        let endpoints = layout.existing()?.endpoints().join(",");
        command
            .args(["--endpoints", &endpoints])
            .args(["--address", "127.0.0.1:0"])
            .args(["--trust", "client/admin"])
            .args(["--risk", "act", "--payment-time", "user-data-64"])
            // Each edge plays the sample at its own pace, so the other's payments would come from another day.
            .arg("--risk-isolated")
            // The demo labels every payment.
            .args(["--label-delay-days", "0"])
            .arg("--end-with-stdin")
            .arg("--model")
            .arg(model)
            .arg("--dir")
            .arg(layout.dir().join(format!("edge-{name}")))
            .arg("--certificates")
            .arg(certificates.folder(&principal))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(file);
        let failed = |why: String| {
            // The log goes with the demo.
            let said = node_log::tail(&log, 8).join("\n    ");
            Failure::new(Code::Process, format!("edge {name} failed to start"))
                .because(format!("{why}; its log ends with\n    {said}"))
        };
        let mut child = command.spawn().map_err(|error| failed(error.to_string()))?;
        let said = child.stdout.take();
        let mut process = Self {
            child: Process(child),
            address: String::new(),
        };
        let line = tokio::task::spawn_blocking(move || {
            let mut line = String::new();
            let read = said.map(|said| BufReader::new(said).read_line(&mut line));
            read.transpose().map(|_| line)
        });
        let line = tokio::time::timeout(START_WAIT, line).await;
        let line = line.map_err(|_| failed("it printed nothing".to_owned()))?;
        let line = line.map_err(|error| failed(error.to_string()))?;
        let line = line.map_err(|error| failed(error.to_string()))?;
        let ready = serde_json::from_str::<Ready>(&line);
        process.address = ready.map_err(|_| failed("it exited".to_owned()))?.address;
        Ok(process)
    }

    pub(super) fn pid(&self) -> u32 {
        self.child.id()
    }
}
