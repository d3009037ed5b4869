//! Builds the adapter of a bank from its settings, for HTTP or for files.

use std::sync::Arc;

use farthing_client::Client;
use farthing_rails::ach::adapter::AchBank;
use farthing_rails::ach::outgoing::Originator;
use farthing_rails::files::{Error, FileRail, Format, Spool, Transport};
use farthing_rails::http::Http;
use farthing_rails::http::bank::BankConfig;
use farthing_rails::iso20022::Profile;
use farthing_rails::iso20022::adapter::{CreditTransferBank, Dialect};
use farthing_rails::registry::{Kind, Rail};
use farthing_rails::workflow::Clock;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::OpenSftp;
use super::adapters::{adapter_settings, wrong};
use crate::connect::failure;
use crate::failure::Failure;
use crate::output::tell;

/// The `originator` table; see [`Originator`].
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Sender {
    bank: String,
    bank_name: String,
    company_id: String,
    company_name: String,
    description: Option<String>,
    #[serde(default)]
    to_companies: bool,
}

/// A rail's settings. Each is removed when it is read, so that a misspelt one is left over and refused.
pub(super) struct Bank<'a> {
    rail: &'a Rail,
    left: toml::Table,
}

impl<'a> Bank<'a> {
    pub(super) fn of(rail: &'a Rail) -> Self {
        Self {
            rail,
            left: adapter_settings(rail),
        }
    }

    fn take<T: DeserializeOwned>(&mut self, name: &str) -> Result<Option<T>, Failure> {
        let value = self.left.remove(name).map(toml::Value::try_into::<T>);
        value
            .transpose()
            .map_err(|error| wrong(self.rail, format!("{name}: {error}")))
    }

    fn originator(&mut self) -> Result<Originator, Failure> {
        let sender = self.take::<Sender>("originator")?;
        let sender =
            sender.ok_or_else(|| wrong(self.rail, "originator: the file sender is required"))?;
        let bank = sender.bank.parse();
        Ok(Originator {
            bank: bank.map_err(|error| wrong(self.rail, format!("originator.bank: {error}")))?,
            bank_name: sender.bank_name,
            company_id: sender.company_id,
            company_name: sender.company_name,
            description: sender.description.unwrap_or_else(|| "PAYMENT".to_owned()),
            to_companies: sender.to_companies,
        })
    }

    fn profile(&mut self, dialect: Dialect) -> Result<Profile, Failure> {
        let mut profile = Profile::default();
        profile.debtor = self.take("debtor")?;
        profile.debtor_address = self.take("debtor_address")?;
        if dialect == Dialect::Company {
            profile.service_level = self.take("service_level")?;
            profile.local_instrument = self.take("local_instrument")?;
        } else {
            profile.service_level = Some(String::new());
        }
        for currency in self.rail.currencies.keys() {
            profile
                .check(*currency)
                .map_err(|error| wrong(self.rail, error))?;
        }
        Ok(profile)
    }

    fn http(mut self) -> Result<(BankConfig, Http), Failure> {
        let rail = self.rail;
        let auth = self.take("auth")?.unwrap_or_default();
        let config: BankConfig = toml::Value::Table(self.left)
            .try_into()
            .map_err(|error| wrong(rail, error))?;
        let http = Http::with_auth(&config.endpoint, auth).map_err(|error| wrong(rail, error))?;
        Ok((config, http))
    }

    pub(super) fn ach(mut self) -> Result<AchBank, Failure> {
        let (rail, originator) = (self.rail, self.originator()?);
        let (config, http) = self.http()?;
        let bank = AchBank::new(config, originator, rail.calendar.clone());
        Ok(bank.map_err(|error| wrong(rail, error))?.using(http))
    }

    pub(super) fn iso20022(mut self) -> Result<CreditTransferBank, Failure> {
        let dialect = self.take::<Dialect>("message")?.unwrap_or_default();
        let (rail, profile) = (self.rail, self.profile(dialect)?);
        let (config, http) = self.http()?;
        if profile.debtor.is_none() {
            tell(format!(
                "warning: rail \"{}\" has no debtor setting, so each payout needs --payer-account",
                rail.name
            ));
        }
        let bank = CreditTransferBank::new(config, rail.calendar.clone())
            .map_err(|error| wrong(rail, error))?;
        Ok(bank.speaking(dialect).with_profile(profile).using(http))
    }

    pub(super) async fn files(
        mut self,
        client: &Client,
        clock: Arc<Clock>,
        open_sftp: OpenSftp,
    ) -> Result<FileRail, Failure> {
        let rail = self.rail;
        let format = match rail.adapter {
            Kind::Ach => Format::Ach(self.originator()?),
            Kind::Instant => Format::Pain001(self.profile(Dialect::Company)?),
            _ => return Err(wrong(rail, "files: requires the ach or sepa adapter")),
        };
        let transport: Arc<dyn Transport> = match self.take("sftp")? {
            Some(settings) => {
                open_sftp(settings).map_err(|error| wrong(rail, format!("sftp: {error}")))?
            }
            None => Arc::new(Spool),
        };
        let settings = self.take("files")?.unwrap_or_default();
        if let Some(name) = self.left.keys().next() {
            return Err(wrong(rail, format!("{name}: not a setting of a file rail")));
        }
        let opened = FileRail::open(client, clock, rail, format, settings, transport).await;
        opened.map_err(|error| match error {
            Error::Client(error) => failure(error),
            error => wrong(rail, error),
        })
    }
}
