//! The flags that describe a payment to an edge.

use clap::Args;
use farthing_client::billing::Money;
use farthing_client::edge::{Payment, PaymentContext};

use crate::cli::account_ref::AccountRef;

#[derive(Debug, Args)]
pub(in crate::cli) struct PaymentFlags {
    /// The payer's account.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    pub(in crate::cli) debit: AccountRef,
    /// The payee's account.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    pub(super) credit: AccountRef,
    /// Amount in the ledger's unit, such as 12.50.
    #[arg(long)]
    pub(in crate::cli) amount: Money,
    /// Transfer code.
    #[arg(long, default_value_t = 1, value_name = "NUMBER")]
    pub(super) code: u16,
    #[command(flatten)]
    context: ContextFlags,
}

#[derive(Debug, Args)]
pub(super) struct ContextFlags {
    /// Device id or fingerprint.
    #[arg(long, value_name = "TEXT")]
    device: Option<String>,
    /// Network, such as an IP prefix or an AS number.
    #[arg(long, value_name = "TEXT")]
    network: Option<String>,
    /// Country, such as DE.
    #[arg(long, value_name = "TEXT")]
    country: Option<String>,
    /// Channel, such as app or web.
    #[arg(long, value_name = "TEXT")]
    channel: Option<String>,
}

impl ContextFlags {
    pub(super) fn context(&self) -> PaymentContext {
        PaymentContext {
            device_id: self.device.clone().unwrap_or_default(),
            network: self.network.clone().unwrap_or_default(),
            country: self.country.clone().unwrap_or_default(),
            channel: self.channel.clone().unwrap_or_default(),
        }
    }
}

impl PaymentFlags {
    pub(super) fn context(&self) -> PaymentContext {
        self.context.context()
    }

    pub(in crate::cli) fn payment(&self) -> Payment {
        Payment::new(
            self.debit.to_string(),
            self.credit.to_string(),
            self.amount.clone(),
        )
        .code(self.code)
        .context(self.context())
    }
}
