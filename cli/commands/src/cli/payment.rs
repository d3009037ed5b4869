//! `farthing payment`: a charge or a hold, with all that followed it.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use farthing_client::billing::{FoundPayments, LegKind, PaymentView, wire};
use farthing_client::{Client, Error, Reason};

use super::globals::Globals;
use super::keyed::Keyed;
use super::metered::Quantities;
use super::original::Original;
use super::payment_rows::Payment;
use super::support::NOT_FOUND_ADVICE;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Printer, uuid};

#[derive(Debug, Subcommand)]
pub(super) enum PaymentCommand {
    /// Show a payment's status, amounts, shares and timeline.
    Get(Target),
    /// Refund a payment, or with --amount a part. Its shares come back in proportion.
    Refund(Box<Refund>),
}

#[derive(Debug, Args)]
pub(super) struct Target {
    /// Any id of the payment, or key:KEY with any of its keys. With the `support` permission, every client's keys are searched.
    #[arg(value_parser = Original::parse, value_name = "PAYMENT")]
    payment: Original,
    /// With key:KEY, search only this client's keys.
    #[arg(long, value_name = "NAME")]
    client: Option<String>,
}

#[derive(Debug, Args)]
pub(super) struct Refund {
    #[command(flatten)]
    target: Target,
    /// A decimal amount [default: all that remains].
    #[arg(long, value_name = "AMOUNT")]
    amount: Option<String>,
    /// The payee pays all of it, and the recipients keep their shares.
    #[arg(long)]
    payee_bears: bool,
    /// It has already happened: an account that cannot cover its part goes into debt. Needs `record_debt`.
    #[arg(long)]
    incurred: bool,
    #[command(flatten)]
    quantities: Quantities,
    #[command(flatten)]
    keyed: Keyed,
}

impl PaymentCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let target = match &self {
            Self::Get(target) => target,
            Self::Refund(refund) => &refund.target,
        };
        if target.client.is_some() && target.payment.id().is_some() {
            return Err(Failure::new(
                Code::Usage,
                "--client applies only to key:KEY",
            ));
        }
        let client = globals.connect().await?;
        match self {
            Self::Get(target) => {
                printer.print(&Payment::new(target.find(&client).await?, printer))?;
                Ok(ExitCode::SUCCESS)
            }
            Self::Refund(refund) => refund.run(&client, printer).await,
        }
    }
}

impl Target {
    async fn find(&self, client: &Client) -> Result<PaymentView, Failure> {
        match &self.payment {
            Original::Id(id) => {
                let id = uuid(*id);
                let found = client.billing().payment(&id).await.map_err(failure)?;
                found.ok_or_else(|| Failure::new(Code::NotFound, format!("payment {id} not found")))
            }
            Original::Key(key) => only(key, self.search(client, key).await.map_err(failure)?),
        }
    }

    async fn search(&self, client: &Client, key: &str) -> Result<FoundPayments, Error> {
        client
            .billing()
            .payments_by_key(key, self.client.as_deref())
            .await
    }

    /// A refund names the payment itself. Nodes would take a share's id for that share, and resolve only the keys of the caller's key space.
    async fn name_in(&self, client: &Client, leg: &mut wire::Leg) -> Result<(), Failure> {
        let found = match &self.payment {
            Original::Id(id) => client.billing().payment(&uuid(*id)).await,
            Original::Key(key) => match self.search(client, key).await {
                Ok(found) if found.payments.is_empty() && self.client.is_none() => Ok(None),
                Ok(found) => Ok(Some(only(key, found)?)),
                Err(error) => Err(error),
            },
        };
        match found {
            Ok(Some(payment)) => leg.original_id = payment.id,
            Err(error) if self.client.is_some() || !is_hidden(&error) => {
                return Err(failure(error));
            }
            Ok(None) | Err(_) => self.payment.add_to(leg),
        }
        Ok(())
    }
}

/// A client can refund its own payment without the permission to read it, and repeat the refund of an archived one.
fn is_hidden(error: &Error) -> bool {
    matches!(
        error.reason(),
        Some(Reason::PermissionDenied | Reason::Archived)
    )
}

fn only(key: &str, mut found: FoundPayments) -> Result<PaymentView, Failure> {
    if found.payments.len() > 1 {
        let candidates: Vec<String> = found
            .payments
            .iter()
            .map(|payment| format!("{} of {}", payment.id, payment.client))
            .collect();
        return Err(
            Failure::new(Code::Usage, format!("key {key:?} has several payments"))
                .because(candidates.join(", "))
                .advise("name one by its id, or pass --client"),
        );
    }
    found.payments.pop().ok_or_else(|| {
        Failure::new(Code::NotFound, format!("key {key:?} has no payment"))
            .because(found.searched)
            .advise(NOT_FOUND_ADVICE)
    })
}

impl Refund {
    async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let mut leg = wire::Leg {
            kind: LegKind::Refund.into(),
            amount: self.amount.filter(|amount| amount != "all"),
            payee_bears: self.payee_bears,
            incurred: self.incurred,
            ..wire::Leg::default()
        };
        self.target.name_in(client, &mut leg).await?;
        self.keyed
            .transact(client, printer, vec![leg], &self.quantities.into())
            .await
    }
}
