//! `farthing stream`.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use farthing_client::Client;
use farthing_client::billing::wire::{StreamAction, StreamChange};
use farthing_client::billing::{Decision, ItemResult, ListStreamsRequest};

use super::account_ref::AccountRef;
use super::globals::Globals;
use super::items::Freshness;
use super::keyed::{key_or_new, keyed_failure};
use super::ledger_ref::{LedgerRef, optional_ledger};
use super::listing::Extent;
use super::stream_rows::{Receipt, Stream, Streams};
use super::values::id;
use super::wallet::cause;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Printer, uuid};

#[derive(Debug, Subcommand)]
pub(super) enum StreamCommand {
    /// Move funding into escrow and start paying at a rate.
    Open {
        /// Name or id of the account that funds the stream.
        #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
        payer: AccountRef,
        /// Name or id of the account that is paid.
        #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
        payee: AccountRef,
        /// The funding, in the ledger's unit.
        #[arg(long, value_name = "AMOUNT")]
        amount: String,
        /// Amount per second, with up to nine decimals more than the ledger.
        #[arg(long, value_name = "AMOUNT")]
        rate: String,
        /// Idempotency key. A repeat returns the first result [default: generated, and printed before sending].
        #[arg(long, value_name = "KEY")]
        key: Option<String>,
    },
    /// Add funding from the payer. It covers arrears first.
    TopUp {
        #[command(flatten)]
        target: Target,
        /// The funding to add, in the ledger's unit.
        #[arg(long, value_name = "AMOUNT")]
        amount: String,
    },
    /// Change the rate from now on.
    SetRate {
        #[command(flatten)]
        target: Target,
        /// Amount per second, with up to nine decimals more than the ledger.
        #[arg(long, value_name = "AMOUNT")]
        rate: String,
    },
    /// Stop accrual.
    Pause(Target),
    /// Restart accrual.
    Resume(Target),
    /// Pay what is due.
    Settle(Target),
    /// End the stream, pay what is due and refund the rest.
    Close(Target),
    /// List streams, oldest first.
    List(List),
    /// Show what has accrued and when the stream runs dry.
    #[command(name = "get")]
    Show {
        /// The stream's id.
        #[arg(value_parser = id, value_name = "ID")]
        stream: u128,
    },
}

#[derive(Debug, Args)]
pub(super) struct Target {
    /// The stream's id.
    #[arg(value_parser = id, value_name = "ID")]
    stream: u128,
    /// Idempotency key. A repeat returns the first result [default: generated, and printed before sending].
    #[arg(long, value_name = "KEY")]
    key: Option<String>,
}

#[derive(Debug, Args)]
#[command(mut_arg("reversed", |flag| flag.hide(true)))]
pub(super) struct List {
    /// Only streams with this payer or payee.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: Option<AccountRef>,
    /// Only streams in this state.
    #[arg(long, value_parser = ["running", "dry", "paused", "closed"], value_name = "STATE")]
    state: Option<String>,
    /// Filter by ledger: its currency or number.
    #[arg(long, value_parser = LedgerRef::parse, value_name = "LEDGER")]
    ledger: Option<LedgerRef>,
    #[command(flatten)]
    extent: Extent,
}

impl List {
    async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let found = self
            .extent
            .freshness
            .billing(client)
            .stream(ListStreamsRequest {
                account: self
                    .account
                    .map(|account| account.to_string())
                    .unwrap_or_default(),
                state: self.state.unwrap_or_default(),
                ledger: optional_ledger(self.ledger.as_ref(), client, self.extent.freshness)
                    .await?
                    .unwrap_or(0),
                page: Some(self.extent.page()),
                consistency: None,
            });
        let views = self.extent.rows(found).await.map_err(failure)?;
        printer.print(&Streams(farthing_views::all(views)))?;
        Ok(ExitCode::SUCCESS)
    }
}

impl Target {
    fn change(self, action: StreamAction) -> StreamChange {
        StreamChange {
            key: key_or_new(self.key),
            action: action.into(),
            stream_id: uuid(self.stream),
            ..StreamChange::default()
        }
    }
}

impl StreamCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let freshness = match &self {
            Self::List(list) => list.extent.freshness,
            _ => Freshness::default(),
        };
        let client = globals.connect_for(freshness).await?;
        let billing = client.billing();
        let change = match self {
            Self::Open {
                payer,
                payee,
                amount,
                rate,
                key,
            } => StreamChange {
                key: key_or_new(key),
                action: StreamAction::Open.into(),
                payer: payer.to_string(),
                payee: payee.to_string(),
                amount,
                rate,
                ..StreamChange::default()
            },
            Self::TopUp { target, amount } => StreamChange {
                amount,
                ..target.change(StreamAction::TopUp)
            },
            Self::SetRate { target, rate } => StreamChange {
                rate,
                ..target.change(StreamAction::SetRate)
            },
            Self::Pause(target) => target.change(StreamAction::Pause),
            Self::Resume(target) => target.change(StreamAction::Resume),
            Self::Settle(target) => target.change(StreamAction::Settle),
            Self::Close(target) => target.change(StreamAction::Close),
            Self::List(list) => return list.run(&client, printer).await,
            Self::Show { stream } => {
                let id = uuid(stream);
                let found = billing.payment_stream(&id).await.map_err(failure)?;
                let view = found.ok_or_else(|| {
                    Failure::new(Code::NotFound, format!("stream {id} not found"))
                })?;
                printer.print(&Stream(view.into()))?;
                return Ok(ExitCode::SUCCESS);
            }
        };
        let sent = billing.decide_stream(change.clone()).await;
        let cause = match &sent {
            Ok(Decision::Declined(result)) => billing
                .explain_stream(&change, result)
                .await
                .as_ref()
                .map(cause::text),
            _ => None,
        };
        let result = sent
            .and_then(ItemResult::from)
            .map_err(|error| cause::add(keyed_failure("stream change", &change.key, error), cause))?
            .result;
        if result.replayed {
            printer.say("The change was already applied, so nothing was done.")?;
        }
        printer.print(&Receipt(result.into()))?;
        Ok(ExitCode::SUCCESS)
    }
}
