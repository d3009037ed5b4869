//! `farthing payout create`.

use clap::Args;
use farthing_client::{Client, CreateTransferStatus, format_id};
use farthing_rails::adapter::Now;
use farthing_rails::order::{Currency, Party};
use farthing_rails::workflow::{Desk, DeskError, Payment, currency_of};

use super::super::values::duration;
use super::refused;
use super::rows::Shown;
use crate::cli::account_ref::AccountRef;
use crate::cli::new_id::{KeyScope, NewId, chosen_id, id_of_key, key};
use crate::cli::payee::PayeeArgs;
use crate::cli::wallet::cause;
use crate::failure::{Code, Failure};
use crate::output::Printer;

#[derive(Debug, Args)]
pub(in crate::cli) struct StartArgs {
    /// Idempotency key, in this client's key space. A repeat shows the payout and pays nothing.
    #[arg(long, value_parser = key, value_name = "KEY")]
    key: Option<String>,
    /// The account that pays: its name or id.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    from: AccountRef,
    /// Amount, such as 12.50.
    #[arg(long, value_name = "AMOUNT")]
    amount: String,
    /// The currency, such as EUR [default: the account's].
    #[arg(long, value_name = "CURRENCY")]
    currency: Option<Currency>,
    #[command(flatten)]
    payee: PayeeArgs,
    /// Payer name, for a rail without a `debtor` setting.
    #[arg(long, default_value = "Farthing", value_name = "NAME")]
    payer: String,
    /// Payer's bank account, for a rail without a `debtor` setting.
    #[arg(long, default_value = "0", value_name = "NUMBER")]
    payer_account: String,
    /// Remittance information, at most 140 characters.
    #[arg(long = "remittance", default_value = "", value_name = "TEXT")]
    about: String,
    /// Code of the payout's transfers.
    #[arg(long, default_value_t = 1, value_name = "CODE")]
    code: u16,
    /// The deadline. The default also allows a rail that settles on the next business day; a shorter one is strict.
    #[arg(long, default_value = "24h", value_parser = duration, value_name = "TIME")]
    within: std::time::Duration,
    /// Use only this rail.
    #[arg(long, value_name = "RAIL")]
    rail: Option<String>,
    /// The payout's id, in place of a key. Repeat a payout with the flag that created it [default: generated and printed before sending].
    #[arg(long, conflicts_with = "key", value_parser = NewId::parse, value_name = "ID")]
    id: Option<NewId>,
}

impl StartArgs {
    pub(super) async fn run(
        self,
        client: &Client,
        desk: &Desk,
        now: Now,
        printer: Printer,
    ) -> Result<Shown, Failure> {
        let from = self.from.resolve(client).await?;
        let account = client.lookup_accounts(&[from]).await;
        let account = account.map_err(crate::connect::failure)?.pop().flatten();
        let missing = || Failure::new(Code::NotFound, "source account not found");
        let ledger = account.ok_or_else(missing)?.ledger;
        let currency = match self.currency {
            Some(currency) => currency,
            None => currency_of(client, ledger).await.map_err(refused)?.0,
        };
        let amount = minor_units("--amount", &self.amount, currency)?;
        let (creditor, details) = self.payee.into_parts();
        let payment = Payment {
            account: from,
            ledger,
            code: self.code,
            currency,
            amount,
            debtor: Party {
                name: self.payer,
                account: self.payer_account,
                bank: String::new(),
            },
            creditor,
            remittance: self.about,
            deadline_s: u32::try_from(self.within.as_secs()).unwrap_or(u32::MAX),
            rail: self.rail,
        };
        let id = match &self.key {
            Some(key) => id_of_key(client, KeyScope::Payout, key).await?,
            None => chosen_id(client, "payment", self.id).await?,
        };
        let started = desk.start_with(id, &payment, &details, now).await;
        if let Err(error @ DeskError::Refused(CreateTransferStatus::ExceedsCredits)) = started {
            let cause = client
                .billing()
                .explain_debit(&format_id(from.0), &self.amount)
                .await;
            return Err(refused(error).because(cause::text(&cause)));
        }
        if !started.map_err(refused)? {
            printer.say("the payout already exists")?;
        }
        // Whoever reads that nothing was done would start another one.
        let found = desk.show(id).await.map_err(|error| {
            let what = "the payout was started, but its status could not be read";
            Failure::new(Code::OutcomeUnknown, what)
                .because(error)
                .advise(format!("`farthing payout get {}`", format_id(id)))
        })?;
        Ok(Shown::new(client, desk, found, details, now).await)
    }
}

pub(super) fn minor_units(flag: &str, amount: &str, currency: Currency) -> Result<u64, Failure> {
    Payment::parse_amount(amount, currency)
        .map_err(|error| Failure::new(Code::Usage, format!("{flag} {amount}: {}", error.problem)))
}
