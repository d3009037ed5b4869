//! Compares a file of balances with the ledger, without writing to it.

use std::collections::{BTreeSet, HashMap};
use std::time::{SystemTime, UNIX_EPOCH};

use farthing_client::Client;
use farthing_client::billing::{AccountFlag, AccountView, ListAccountsRequest, PageRequest};
use farthing_ledger::billing::is_name;
use farthing_ledger::billing::wallet::SERVICE_CODES_FROM;
use futures::TryStreamExt as _;

use super::Options;
use super::booked::{self, Booked, units};
use super::file::{self, File};
use super::report::{Problems, Sums};
use super::row::{Credit, Row, folded};
use crate::connect::{failure, patiently};
use crate::failure::{Code, Failure};
use crate::import::time;

/// Wallets that are read at once.
const READS_IN_FLIGHT: usize = 32;
const PAGE_ROWS: u32 = 1_000;

/// A file that can be booked.
pub struct Checked {
    pub(super) options: Options,
    pub(super) file: File,
    pub(super) opening: Option<AccountView>,
    /// These two have one entry for each row.
    pub(super) accounts: Vec<Option<AccountView>>,
    pub(super) booked: Vec<Booked>,
}

/// Reads and checks a file. It books nothing: see [`Checked::preview`] and [`Checked::book`].
///
/// # Errors
/// [`Code::BadInput`] for an invalid row, [`Code::CheckFailed`] if the file does not have a stated total, and
/// [`Code::ItemRefused`] for a row that was changed or does not fit its account.
pub async fn check(client: &Client, options: Options) -> Result<Checked, Failure> {
    check_options(client, &options).await?;
    let file = file::read(&options)?;
    check_totals(&file.rows, &options)?;
    let mut names = Vec::from_iter(file.rows.iter().map(|row| row.account.as_str()));
    names.push(&options.opening_account);
    let mut accounts = booked::accounts(client, &options, &names).await?;
    let checked = Checked {
        opening: accounts.pop().flatten(),
        booked: booked::read(client, &options, &file.rows).await?,
        accounts,
        options,
        file,
    };
    checked.check_opening_account()?;
    if !checked.options.settings.skip_changed {
        let advice = "a booked row is final, so correct it with `farthing transaction create`, `credit` or `limit`. --skip-changed imports the other rows";
        checked.changes().refuse(Code::ItemRefused, advice)?;
    }
    let mut problems = Problems::default();
    for (row, account) in checked.new_rows() {
        if let Some(problem) = account.and_then(|view| misfit(row, view, &checked.options)) {
            problems.add(row.line, format!("{} {problem}", row.account));
        }
    }
    checked.check_credit(client, &mut problems).await?;
    checked.check_limits(client, &mut problems).await?;
    checked.check_spellings(client, &mut problems).await?;
    problems.refuse(Code::ItemRefused, "correct the file or the accounts")?;
    Ok(checked)
}

async fn check_options(client: &Client, options: &Options) -> Result<(), Failure> {
    let plan = &options.plan;
    let numbers = [plan.ledger];
    let found = patiently(options.timeout, |_| {}, || client.lookup_ledgers(&numbers)).await?;
    let ledger = found.into_iter().flatten().next();
    if ledger.is_none_or(|ledger| ledger.currency() != Some(plan.currency.as_str())) {
        let what = format!("there is no ledger {} in {}", plan.ledger, plan.currency);
        return Err(Failure::new(Code::NotFound, what).advise(
            "select one with --ledger, or register it with `farthing ledger create`. Its scale is permanent, and 9 fits token prices",
        ));
    }
    if options.settings.implied_decimals > Some(plan.scale) {
        let what = format!("--implied-decimals exceeds the scale of {}", plan.scale);
        return Err(Failure::new(Code::Usage, what));
    }
    if !is_name(&options.opening_account) {
        let what = "--opening-account is not an account name";
        return Err(Failure::new(Code::Usage, what));
    }
    Ok(())
}

fn check_totals(rows: &[Row], options: &Options) -> Result<(), Failure> {
    let (sums, scale) = (Sums::of_rows(rows), options.plan.scale);
    for (flag, stated, column, sum) in [
        ("--total", &options.total, "balances", sums.balance()),
        (
            "--credit-total",
            &options.credit_total,
            "credit",
            sums.credit,
        ),
    ] {
        let Some(stated) = stated else { continue };
        let stated = units(stated, scale).ok_or_else(|| {
            let what =
                format!("{flag} needs a number such as -1234.5, with up to {scale} decimals");
            Failure::new(Code::Usage, what)
        })?;
        if stated != sum {
            let [sum, stated] = [sum, stated].map(|units| options.decimal(units));
            let what = format!("the sum of the file's {column} is {sum}, but {flag} is {stated}");
            return Err(Failure::new(Code::CheckFailed, what)
                .because("rows are missing, rounded or changed, so nothing was booked")
                .advise(
                    "compare the file with its source; --dry-run without the flag shows the sums",
                ));
        }
    }
    Ok(())
}

fn has_flag(view: &AccountView, flag: AccountFlag) -> bool {
    let mut flags = view.account.iter().flat_map(|account| &account.flags);
    flags.any(|set| *set == i32::from(flag))
}

/// Why no opening balance can be booked to or from an account.
fn unusable(view: &AccountView, options: &Options) -> Option<String> {
    let (account, ledger) = (view.account.as_ref()?, options.plan.ledger);
    if account.ledger != ledger {
        Some(format!("is on ledger {}, not {ledger}", account.ledger))
    } else if view.state == "closed" {
        Some("is closed".into())
    } else if account.code >= u32::from(SERVICE_CODES_FROM) {
        Some("belongs to a service".into())
    } else {
        None
    }
}

/// Why a new row cannot be booked to an account that exists.
fn misfit(row: &Row, view: &AccountView, options: &Options) -> Option<String> {
    let account = view.account.as_ref()?;
    let needs_wallet = row.credit.is_some() || row.overdraft_limit.is_some();
    let has_transfers = [&account.debits_posted, &account.credits_posted]
        .iter()
        .any(|total| total.contains(|digit| matches!(digit, '1'..='9')));
    let problem = if needs_wallet && view.overdraft_limit.is_none() {
        "is not a wallet, so it can have no credit or overdraft limit"
    } else if row.balance > 0 && has_flag(view, AccountFlag::CreditsMustNotExceedDebits) {
        "cannot have a positive balance"
    } else if has_transfers && !options.add_to_existing {
        "already has transfers, which may include this balance (if not, pass --add-to-existing)"
    } else {
        return unusable(view, options);
    };
    unusable(view, options).or(Some(problem.into()))
}

impl Checked {
    /// The rows whose balance is not booked, with their accounts.
    pub(super) fn new_rows(&self) -> impl Iterator<Item = (&Row, Option<&AccountView>)> {
        let rows = self.file.rows.iter().zip(&self.accounts).zip(&self.booked);
        rows.filter(|(_, booked)| booked.balance.is_none() && booked.change.is_none())
            .map(|((row, account), _)| (row, account.as_ref()))
    }

    /// The rows that are not skipped as changed.
    pub(super) fn kept_rows(&self) -> impl Iterator<Item = (&Row, &Booked)> {
        let rows = self.file.rows.iter().zip(&self.booked);
        rows.filter(|(_, booked)| booked.change.is_none())
    }

    pub(super) fn new_credit(&self) -> impl Iterator<Item = (&Row, &Credit)> {
        self.kept_rows()
            .filter(|(_, booked)| booked.credit.is_none())
            .filter_map(|(row, _)| Some((row, row.credit.as_ref()?)))
    }

    pub(super) fn changes(&self) -> Problems {
        let mut changes = Problems::default();
        for (row, booked) in self.file.rows.iter().zip(&self.booked) {
            if let Some(change) = &booked.change {
                let problem = format!("{} was imported before: {change}", row.account);
                changes.add(row.line, problem);
            }
        }
        changes
    }

    fn check_opening_account(&self) -> Result<(), Failure> {
        let Some(view) = &self.opening else {
            return Ok(());
        };
        let is_limited = view.overdraft_limit.is_some()
            || has_flag(view, AccountFlag::CreditsMustNotExceedDebits);
        let problem = unusable(view, &self.options)
            .or(is_limited.then(|| "has a balance limit".into()))
            .or((view.state == "frozen").then(|| "is frozen".into()));
        problem.map_or(Ok(()), |problem| {
            let what = format!("the opening account {} {problem}", view.name);
            Err(Failure::new(Code::ItemRefused, what).advise("name another with --opening-account"))
        })
    }

    async fn check_credit(&self, client: &Client, problems: &mut Problems) -> Result<(), Failure> {
        let is_prefix = |payee: &str| payee.ends_with(|last: char| last.is_ascii_punctuation());
        let payees = self.new_credit().flat_map(|(_, credit)| &credit.payees);
        let names: BTreeSet<_> = payees.map(String::as_str).collect();
        let names = Vec::from_iter(names.into_iter().filter(|name| !is_prefix(name)));
        let found = booked::accounts(client, &self.options, &names).await?;
        let mut usable: BTreeSet<&str> = (found.iter().flatten())
            .filter(|view| unusable(view, &self.options).is_none())
            .map(|view| view.name.as_str())
            .collect();
        usable.extend(self.new_rows().map(|(row, _)| row.account.as_str()));
        let now = SystemTime::now().duration_since(UNIX_EPOCH);
        let now_ns = now.unwrap_or_default().as_nanos();
        for (row, credit) in self.new_credit() {
            if let Some(ns) = credit.expires_at_ns.filter(|ns| u128::from(*ns) <= now_ns) {
                let problem = format!("its credit expired at {} (leave it out)", time::text(ns));
                problems.add(row.line, problem);
            }
            for payee in &credit.payees {
                if *payee == row.account || (is_prefix(payee) && row.account.starts_with(payee)) {
                    problems.add(
                        row.line,
                        format!("the payee {payee} covers the wallet itself"),
                    );
                } else if !is_prefix(payee) && !usable.contains(payee.as_str()) {
                    let problem = format!(
                        "the payee {payee} is no open account on this ledger (a prefix ends with punctuation, as in revenue:)"
                    );
                    problems.add(row.line, problem);
                }
            }
        }
        Ok(())
    }

    /// An incurred transfer counts as spending, so a debt must precede the limits that it would count against.
    async fn check_limits(&self, client: &Client, problems: &mut Problems) -> Result<(), Failure> {
        let billing = &client.billing();
        let debts = self
            .new_rows()
            .filter(|(row, account)| row.balance < 0 && account.is_some());
        let debts = Vec::from_iter(debts.map(|(row, _)| row));
        for rows in debts.chunks(READS_IN_FLIGHT) {
            let reads = rows.iter().map(|row| {
                patiently(
                    self.options.timeout,
                    |_| {},
                    || billing.wallet(&row.account),
                )
            });
            for (row, wallet) in rows.iter().zip(futures::future::try_join_all(reads).await?) {
                let mut spenders = wallet
                    .iter()
                    .flat_map(|it| &it.limits)
                    .map(|it| &it.spender);
                if spenders.any(|spender| spender.is_empty() || spender.starts_with("client/")) {
                    let problem = format!(
                        "the debt of {} would count against its spending limits (remove them, and set them in the file)",
                        row.account
                    );
                    problems.add(row.line, problem);
                }
            }
        }
        Ok(())
    }

    /// A spreadsheet turns `0042` into `42`, which would get a second wallet and a second balance.
    async fn check_spellings(
        &self,
        client: &Client,
        problems: &mut Problems,
    ) -> Result<(), Failure> {
        let missing = self.new_rows().filter(|(_, account)| account.is_none());
        let missing: HashMap<_, _> = missing
            .map(|(row, _)| (folded(&row.account), row))
            .collect();
        if missing.is_empty() || self.options.settings.exact_names {
            return Ok(());
        }
        let mut accounts = client.billing().stream(ListAccountsRequest {
            page: Some(PageRequest {
                size: PAGE_ROWS,
                ..Default::default()
            }),
            ..Default::default()
        });
        while let Some(view) = accounts.try_next().await.map_err(failure)? {
            if let Some(row) = missing.get(&folded(&view.name)) {
                let (name, twin) = (&row.account, view.name);
                let problem =
                    format!("{name} may be the account {twin} (if not, pass --exact-names)");
                problems.add(row.line, problem);
            }
        }
        Ok(())
    }
}
