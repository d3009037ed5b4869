//! `farthing cert`: who may speak to a cluster's nodes, and as whom.

use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand};
use farthing_tls::Principal;

use super::globals::Globals;
use super::values::{duration, id};
use crate::certificates::{Certificates, Holder, Listing, Step};
use crate::failure::Failure;
use crate::local::create::random_id;
use crate::output::{self, Printer};

#[derive(Debug, Subcommand)]
pub(super) enum CertCommand {
    /// Create the cluster's two CAs: one for clients, one for peers.
    Init {
        /// The cluster's id, a UUID [default: that of the cluster in DIR, else a new one].
        #[arg(long, value_parser = id, value_name = "UUID")]
        cluster_id: Option<u128>,
    },
    /// Issue certificates to a node, one for each of its listeners.
    Node {
        /// Node id.
        #[arg(value_name = "ID", value_parser = clap::value_parser!(u64).range(1..))]
        node: u64,
        /// Host name or IP address of the node, for clients that verify it. The SDKs do not need it.
        #[arg(long = "host", value_name = "NAME")]
        hosts: Vec<String>,
        #[command(flatten)]
        validity: Validity,
    },
    /// Issue a certificate to a client.
    Client {
        /// Name: lower-case letters, digits, `.`, `-` and `_`.
        #[arg(value_parser = client)]
        name: Principal,
        #[command(flatten)]
        validity: Validity,
    },
    /// Issue a certificate to an edge.
    Edge {
        /// Name: lower-case letters, digits, `.`, `-` and `_`.
        #[arg(value_parser = edge)]
        name: Principal,
        #[command(flatten)]
        validity: Validity,
    },
    /// Renew certificates that expire soon. The old ones stay valid until they expire or you run `cert revoke --replaced`.
    Renew {
        /// Holders to renew regardless of expiry, such as `node/1` or `client/alice` [default: all that expire soon].
        #[arg(value_name = "HOLDER")]
        holders: Vec<Principal>,
        /// Renew certificates that expire within this time.
        #[arg(long, default_value = "30d", value_parser = duration, value_name = "TIME")]
        within: Duration,
        #[command(flatten)]
        validity: Validity,
    },
    /// Revoke a holder's certificates. Nodes with the new revocation list close its connections within seconds.
    Revoke {
        /// Holder, such as `client/alice` or `node/1`.
        holder: Principal,
        /// Keep the newest certificate, and revoke only those that it replaced. Deploy the newest one first.
        #[arg(long)]
        replaced: bool,
    },
    /// Rotate the CAs without downtime, in three steps: trust, issue, forget.
    ///
    /// After each step, distribute the node and client certificate folders and wait until they are loaded. Nodes reload
    /// every second, SDKs on every new connection.
    Authority {
        /// Rotation step.
        step: Step,
    },
    /// List issued certificates with their holders and expiry.
    List,
}

#[derive(Debug, Args)]
pub(super) struct Validity {
    /// Validity period.
    #[arg(long, default_value = "365d", value_parser = duration, value_name = "TIME")]
    valid_for: Duration,
}

fn client(name: &str) -> Result<Principal, String> {
    let principal = format!("client/{name}").parse();
    principal.map_err(|error: farthing_tls::PrincipalError| error.to_string())
}

fn edge(name: &str) -> Result<Principal, String> {
    let principal = format!("edge/{name}").parse();
    principal.map_err(|error: farthing_tls::PrincipalError| error.to_string())
}

impl CertCommand {
    pub(super) fn run(self, globals: &Globals, printer: Printer) -> Result<ExitCode, Failure> {
        let layout = globals.layout();
        let certificates = layout.certificates();
        let _lock = match self {
            Self::List => None,
            _ => Some(layout.lock()?),
        };
        match self {
            Self::Init { cluster_id } => {
                let existing = layout.description()?;
                let existing = existing.map(|it| id(&it.cluster_id)).transpose();
                let existing = existing.map_err(|why| {
                    Failure::new(crate::failure::Code::Usage, "invalid cluster id").because(why)
                })?;
                let known = cluster_id.or(existing);
                if known.is_some() || !certificates.exist() {
                    certificates.create(known.unwrap_or_else(random_id))?;
                }
                output::tell(format!(
                    "the CAs are in {}; keep a secure backup of it",
                    certificates.dir().display()
                ));
                printer.print(&certificates.list()?)?;
            }
            Self::Node {
                node,
                hosts,
                validity,
            } => {
                let principal = Principal::Node(node);
                issue(&certificates, principal, hosts, &validity, printer)?;
            }
            Self::Client { name, validity } | Self::Edge { name, validity } => {
                issue(&certificates, name, Vec::new(), &validity, printer)?;
            }
            Self::Renew {
                holders,
                within,
                validity,
            } => {
                let renewed = certificates.renew(&holders, within, validity.valid_for)?;
                if renewed.is_empty() {
                    output::tell("no certificate is due for renewal");
                } else {
                    output::tell(
                        "deploy the new certificates, then revoke the old ones with `farthing cert revoke HOLDER --replaced`",
                    );
                }
                printer.print(&of(certificates.list()?, &renewed))?;
            }
            Self::Revoke { holder, replaced } => {
                let count = match replaced {
                    true => certificates.revoke_replaced(&holder)?,
                    false => certificates.revoke(&holder)?,
                };
                output::tell(match count {
                    0 if replaced => format!("{holder} has no replaced certificate left to revoke"),
                    0 => format!("{holder} has no certificate left to revoke"),
                    _ => format!(
                        "revoked; copy the new revoked.pem from {} to remote nodes",
                        certificates.dir().join("authorities").display()
                    ),
                });
                printer.print(&of(certificates.list()?, &[holder]))?;
            }
            Self::Authority { step } => {
                certificates.replace_authorities(step)?;
                output::tell(match step {
                    Step::Trust => "the old and new CAs are trusted; next: issue",
                    Step::Issue => "all certificates were reissued; next: forget",
                    Step::Forget => "only the new CAs are trusted",
                });
                printer.print(&certificates.list()?)?;
            }
            Self::List => printer.print(&certificates.list()?)?,
        }
        Ok(ExitCode::SUCCESS)
    }
}

fn issue(
    certificates: &Certificates,
    principal: Principal,
    hosts: Vec<String>,
    validity: &Validity,
    printer: Printer,
) -> Result<(), Failure> {
    let holder = Holder {
        principal,
        hosts,
        valid_for: validity.valid_for,
    };
    if !certificates.add(&holder)? {
        output::tell(format!(
            "{} already has a valid certificate; `farthing cert renew {0}` issues a new one",
            holder.principal
        ));
    }
    printer.print(&of(certificates.list()?, &[holder.principal]))
}

/// What of the list concerns somebody.
fn of(mut listing: Listing, holders: &[Principal]) -> Listing {
    let holders: Vec<String> = holders.iter().map(ToString::to_string).collect();
    listing
        .certificates
        .retain(|row| holders.contains(&row.holder));
    listing
}
