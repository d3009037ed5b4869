//! `farthing transfer`: transfers made and shown.

use std::process::ExitCode;
use std::time::Duration;

use super::account_ref::{AccountRef, resolve_optional};
use super::chain::Chain;
use super::globals::Globals;
use super::items::{Freshness, UserData, created_or_refused, missing, missing_is_failure, scales};
use super::keyed::write_failure;
use super::ledger_ref::{LedgerRef, optional_ledger};
use super::statement::existing;
use super::transfer_list::TransferList;
use super::transfer_rows::Transfers;
use super::values::{duration, id};
use super::wallet::cause;
use crate::cli::new_id::{NewId, chosen_id};
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Printer, uuid};
use clap::{ArgGroup, Args, Subcommand};
use farthing_client::Client;
use farthing_ledger::{AMOUNT_MAX, AccountId, Transfer, TransferFlags, TransferId, amount};

#[derive(Debug, Subcommand)]
pub(super) enum TransferCommand {
    /// Create a plain transfer, whose id makes a retry safe.
    ///
    /// To charge a wallet, use `farthing transaction create` or `farthing hold`.
    Create(Box<Create>),
    /// Create linked plain transfers: all or none.
    Chain(Chain),
    /// Show transfers with their hold state and refunded amount.
    Get {
        /// Ids: UUID, hexadecimal or decimal.
        #[arg(required = true, value_parser = id)]
        ids: Vec<u128>,
    },
    /// List transfers that match the filters, oldest first.
    List(Box<TransferList>),
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("phase").args(["pending", "post", "void"]))]
#[group(skip)]
pub(super) struct Create {
    /// The account debited: its name or id.
    #[arg(long, value_parser = AccountRef::parse, required_unless_present_any = ["post", "void"], value_name = "ACCOUNT")]
    debit: Option<AccountRef>,
    /// The account credited: its name or id.
    #[arg(long, value_parser = AccountRef::parse, required_unless_present_any = ["post", "void"], value_name = "ACCOUNT")]
    credit: Option<AccountRef>,
    /// Decimal text in the ledger's unit; `all` with --post or --void; `max` (as much as possible) with --balancing-*.
    #[arg(long, required_unless_present_any = ["post", "void"], value_name = "AMOUNT")]
    amount: Option<String>,
    /// The currency or ledger number of both accounts [default: that of the debit account].
    #[arg(long, value_parser = LedgerRef::parse, value_name = "LEDGER")]
    ledger: Option<LedgerRef>,
    /// User-defined transfer type, from 1 [default: that of the hold, or 1].
    #[arg(long, value_name = "NUMBER")]
    code: Option<u16>,
    /// The id [default: generated and printed before sending].
    #[arg(long, value_parser = NewId::parse, value_name = "ID")]
    pub(super) id: Option<NewId>,
    /// Make it a hold: reserve the amount, and post or void it later.
    #[arg(long)]
    pending: bool,
    /// The hold expires after this time; whole seconds.
    #[arg(long, value_parser = duration, requires = "pending", value_name = "TIME")]
    timeout: Option<Duration>,
    /// Capture this hold: the whole amount, or the one given. Only `farthing hold capture` copies its description and metadata.
    #[arg(long, value_parser = id, value_name = "ID")]
    post: Option<u128>,
    /// Void this hold.
    #[arg(long, value_parser = id, value_name = "ID")]
    void: Option<u128>,
    /// Move at most what the debit account's credits allow.
    #[arg(long)]
    balancing_debit: bool,
    /// Move at most what the credit account's debits allow.
    #[arg(long)]
    balancing_credit: bool,
    /// Close the debit account (with --pending).
    #[arg(long, requires = "pending")]
    closing_debit: bool,
    /// Close the credit account (with --pending).
    #[arg(long, requires = "pending")]
    closing_credit: bool,
    #[command(flatten)]
    user_data: UserData,
}

impl Create {
    fn flags(&self) -> TransferFlags {
        let flags = [
            (self.pending, TransferFlags::PENDING),
            (self.post.is_some(), TransferFlags::POST_PENDING_TRANSFER),
            (self.void.is_some(), TransferFlags::VOID_PENDING_TRANSFER),
            (self.balancing_debit, TransferFlags::BALANCING_DEBIT),
            (self.balancing_credit, TransferFlags::BALANCING_CREDIT),
            (self.closing_debit, TransferFlags::CLOSING_DEBIT),
            (self.closing_credit, TransferFlags::CLOSING_CREDIT),
        ];
        flags
            .into_iter()
            .filter(|(wanted, _)| *wanted)
            .fold(TransferFlags::default(), |all, (_, flag)| all.with(flag))
    }

    /// The amount in the ledger's smallest unit. `scale` is asked only when it is needed.
    async fn amount(
        &self,
        scale: impl AsyncFnOnce() -> Result<u8, Failure>,
    ) -> Result<u128, Failure> {
        let balancing = self.balancing_debit || self.balancing_credit;
        match self.amount.as_deref() {
            // A void of zero voids the whole amount, a post of the largest number posts it.
            None | Some("all") if self.void.is_some() => Ok(0),
            None | Some("all") if self.post.is_some() => Ok(AMOUNT_MAX),
            Some("max") if balancing => Ok(AMOUNT_MAX),
            Some(text) => amount::parse(text, scale().await?).map_err(|error| {
                Failure::new(Code::Usage, format!("--amount {text}: {error}")).advise(
                    "write digits and at most as many decimals as the ledger has; `all` goes with --post or --void, \
                     `max` with --balancing-debit or --balancing-credit",
                )
            }),
            None => Err(Failure::new(Code::Usage, "--amount is required")),
        }
    }

    /// What is to be sent.
    pub(super) async fn transfer(&self, client: &Client, id: u128) -> Result<Transfer, Failure> {
        let hold = self.post.or(self.void);
        let pending_id = TransferId(hold.unwrap_or(0));
        let resolves_hold = hold.is_some();
        let debit = resolve_optional(self.debit.as_ref(), client).await?;
        let credit = resolve_optional(self.credit.as_ref(), client).await?;
        let ledger = optional_ledger(self.ledger.as_ref(), client, Freshness::default()).await?;
        let ledger = match (ledger, debit) {
            (None, Some(debit)) if !resolves_hold => Some(
                existing(client, &AccountRef::Id(debit), Freshness::default())
                    .await?
                    .0
                    .ledger,
            ),
            (ledger, _) => ledger,
        };
        let amount = self
            .amount(async || {
                let ledger = match ledger {
                    Some(ledger) => ledger,
                    // A post may leave the ledger out: then it is that of the pending transfer.
                    None => ledger_of(client, pending_id).await?,
                };
                Ok(scales(client, [ledger].into_iter()).await?[&ledger])
            })
            .await?;
        Ok(Transfer {
            id: TransferId(id),
            debit_account_id: debit.unwrap_or(AccountId(0)),
            credit_account_id: credit.unwrap_or(AccountId(0)),
            amount,
            pending_id,
            user_data_128: self.user_data.user_data_128,
            user_data_64: self.user_data.user_data_64,
            user_data_32: self.user_data.user_data_32,
            timeout: timeout_s(self.timeout)?,
            ledger: ledger.unwrap_or(0),
            code: self.code.unwrap_or(if resolves_hold { 0 } else { 1 }),
            flags: self.flags(),
            timestamp: 0,
        })
    }
}

pub(super) fn timeout_s(timeout: Option<Duration>) -> Result<u32, Failure> {
    let timeout = timeout.unwrap_or_default();
    let whole = timeout.subsec_nanos() == 0;
    u32::try_from(timeout.as_secs())
        .ok()
        .filter(|_| whole)
        .ok_or_else(|| {
            Failure::new(
                Code::Usage,
                "--timeout must be whole seconds, at most 2^32 - 1",
            )
        })
}

async fn ledger_of(client: &Client, id: TransferId) -> Result<u32, Failure> {
    let found = client.lookup_transfers(&[id]).await.map_err(failure)?;
    found
        .into_iter()
        .flatten()
        .next()
        .map(|transfer| transfer.ledger)
        .ok_or_else(|| Failure::new(Code::NotFound, format!("hold {} not found", uuid(id.0))))
}

impl TransferCommand {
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
        match self {
            Self::Create(create) => {
                let id = chosen_id(&client, "transfer", create.id).await?;
                let transfer = create.transfer(&client, id).await?;
                let outcomes = client
                    .create_transfers(vec![transfer])
                    .await
                    .map_err(write_failure)?;
                let answer = outcomes.first().map(|outcome| outcome.status.into());
                let cause = match outcomes.first() {
                    Some(outcome) => {
                        cause::of_transfers(&client, &[transfer], outcome.status).await
                    }
                    None => None,
                };
                created_or_refused("transfer", printer, answer)
                    .map_err(|failure| cause::add(failure, cause))?;
                show(&client, printer, &[id]).await
            }
            Self::Chain(chain) => chain.run(&client, printer).await,
            Self::Get { ids } => show(&client, printer, &ids).await,
            Self::List(list) => list.run(&client, printer).await,
        }
    }
}

/// Prints transfers as they are stored.
pub(super) async fn show(
    client: &Client,
    printer: Printer,
    ids: &[u128],
) -> Result<ExitCode, Failure> {
    let wanted: Vec<TransferId> = ids.iter().map(|id| TransferId(*id)).collect();
    let found = client.lookup_transfers(&wanted).await.map_err(failure)?;
    let missing = missing(ids, &found);
    let transfers: Vec<Transfer> = found.into_iter().flatten().collect();
    printer.print(&Transfers::describe(client, &transfers, Freshness::default()).await?)?;
    missing_is_failure("transfer", &missing)
}
