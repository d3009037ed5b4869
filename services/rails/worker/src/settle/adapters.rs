//! Adapters for the rails of a registry.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use farthing_client::{AccountId, Client};
use farthing_rails::adapter::Adapter;
use farthing_rails::cash::bank_accounts;
use farthing_rails::files::{Error, FileRail, Transport};
use farthing_rails::private::PrivateRail;
use farthing_rails::registry::{Kind, Rail, Registry};
use farthing_rails::route::{Config, Router};
use farthing_rails::simulator::{Script, SimulatedRail};
use farthing_rails::workflow::{Clock, Desk, Routed, Worth};
use rand::Rng;
use serde::Deserialize;

use super::banks::Bank;
use crate::connect::{Way, failure};
use crate::failure::{Code, Failure};

/// Who speaks to each rail, by its name.
pub type Adapters = BTreeMap<String, Arc<dyn Adapter>>;

/// Makes the transport for the `sftp` table of a rail, or says why it cannot.
pub type OpenSftp = fn(toml::Value) -> Result<Arc<dyn Transport>, String>;

/// Settings of a rail that is another Farthing cluster.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Partner {
    /// Client addresses of its nodes.
    endpoints: Vec<String>,
    /// The folder of our certificate there.
    identity: Option<PathBuf>,
    /// The account that the partner keeps for us, as a UUID.
    account: String,
    /// Code of our transfers there.
    #[serde(default = "one")]
    code: u16,
}

fn one() -> u16 {
    1
}

/// An adapter for each rail. None is called yet: a rail that is down must not keep the others from working. Must be called within a Tokio
/// runtime. File rails need [`connect`].
///
/// # Errors
/// [`Code::Usage`] names the rail whose settings cannot be used.
pub fn adapters(registry: &Registry) -> Result<Adapters, Failure> {
    let mut adapters = BTreeMap::new();
    for rail in &registry.rails {
        adapters.insert(rail.name.clone(), adapter(rail)?);
    }
    Ok(adapters)
}

/// Like [`adapters`], but also opens the file rails. Run each of those beside the worker that has this clock.
///
/// # Errors
/// As [`adapters`], or when the cluster does not respond.
pub async fn connect(
    client: &Client,
    registry: &Registry,
    clock: &Arc<Clock>,
    open_sftp: OpenSftp,
) -> Result<(Adapters, Vec<Arc<FileRail>>), Failure> {
    let registry = &bank_accounts::complete(registry).map_err(unusable)?;
    let (mut adapters, mut files) = (Adapters::new(), Vec::new());
    for rail in &registry.rails {
        if rail.settings.contains_key("files") {
            let opened = Arc::new(
                Bank::of(rail)
                    .files(client, Arc::clone(clock), open_sftp)
                    .await?,
            );
            files.push(Arc::clone(&opened));
            adapters.insert(rail.name.clone(), opened);
        } else {
            adapters.insert(rail.name.clone(), adapter(rail)?);
        }
    }
    Ok((adapters, files))
}

pub(super) fn wrong(rail: &Rail, problem: impl std::fmt::Display) -> Failure {
    Failure::new(
        Code::Usage,
        format!("rail \"{}\": settings: {problem}", rail.name),
    )
}

fn unusable(error: Error) -> Failure {
    match error {
        Error::Client(error) => failure(error),
        error => Failure::new(Code::Usage, error.to_string()),
    }
}

/// A rail's settings without those that every kind of rail has.
pub(super) fn adapter_settings(rail: &Rail) -> toml::Table {
    let mut settings = rail.settings.clone();
    settings.remove("bank_account");
    settings.remove("rejections");
    settings
}

fn adapter(rail: &Rail) -> Result<Arc<dyn Adapter>, Failure> {
    let settings = toml::Value::Table(adapter_settings(rail));
    Ok(match rail.adapter {
        Kind::Private => {
            let partner: Partner = settings.try_into().map_err(|error| wrong(rail, error))?;
            let way = Way {
                endpoints: partner.endpoints,
                identity: partner.identity,
            };
            let account = farthing_client::parse_id(&partner.account);
            let account = account.map_err(|_| wrong(rail, "account: a UUID is expected"))?;
            let client = way.client().build().map_err(|error| wrong(rail, error))?;
            Arc::new(PrivateRail::new(client, AccountId(account), partner.code))
        }
        Kind::Ach => Arc::new(Bank::of(rail).ach()?),
        Kind::Instant => Arc::new(Bank::of(rail).iso20022()?),
        Kind::Simulated => {
            let script = Script::from_settings(&adapter_settings(rail))
                .map_err(|error| wrong(rail, error))?;
            let simulated = SimulatedRail::new(script, Clock::of_cluster().now(), 1);
            Arc::new(simulated.map_err(|error| wrong(rail, error))?)
        }
    })
}

/// The accounts of all rails, on the ledgers of their currencies; a currency's ledger is the one that is named after it.
///
/// # Errors
/// When the cluster does not answer, or has no ledger for a currency.
pub async fn open_accounts(client: &Client, registry: &Registry) -> Result<(), Failure> {
    let ledgers = client.ledgers().await.map_err(failure)?;
    let desk = Desk::new(client);
    let mut missing = BTreeSet::new();
    for rail in &registry.rails {
        for currency in rail.currencies.keys() {
            let of = ledgers
                .iter()
                .filter(|ledger| ledger.currency() == Some(currency.as_str()));
            let mut none = true;
            for ledger in of {
                none = false;
                desk.open_accounts(bank_accounts::name_of(rail), ledger.ledger, true)
                    .await
                    .map_err(|error| Failure::new(Code::RequestRefused, error.to_string()))?;
            }
            if none {
                missing.insert(currency.to_string());
            }
        }
    }
    if missing.is_empty() {
        return bank_accounts::register(client, registry)
            .await
            .map_err(unusable);
    }
    let names: Vec<String> = missing.into_iter().collect();
    Err(Failure::new(
        Code::NotFound,
        format!("no ledger is named {}", names.join(" or ")),
    )
    .advise("create it with `farthing ledger create`, or remove the currency from the rails"))
}

/// A chooser among the rails of a registry, which knows nothing yet.
///
/// # Errors
/// [`Code::Usage`] when the registry cannot be used.
pub fn chooser(registry: Registry, worth: Worth) -> Result<Routed, Failure> {
    let router = Router::new(&registry, Config::default(), rand::rng().random());
    let router = router.map_err(|error| Failure::new(Code::Usage, error.to_string()))?;
    Ok(Routed::new(registry, router, worth))
}
