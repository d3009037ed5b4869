//! Checks the file's accounts: that they can be opened, and that none is a second account for a known name.

use std::collections::{HashMap, HashSet};

use farthing_client::Client;
use farthing_ledger::{Account, AccountFilter, AccountId, CreateAccountStatus};
use farthing_table::{Column, misreadings, short};

use super::accounts::{NAMES_MAX, Name};
use super::bloom::Bloom;
use super::columns::Columns;
use super::derive::Deriver;
use super::listing::{full_pages, visit_all};
use super::plan::{Options, Plan, Settings};
use super::rows::cell;
use super::scan::Scan;
use super::sending::account_refused;
use super::spelling;
use super::spool::BATCH_ITEMS;
use crate::connect::patiently;
use crate::failure::{Code, Failure};
use crate::output;

/// New accounts whose other spellings are looked up together.
const NAMES_PER_LOOKUP: usize = 2_048;

/// The payers or the payees.
struct Side<'a> {
    names: &'a [Name],
    column: &'a Column,
    /// The column's name as the plan spells it.
    requested: &'a str,
    kind: &'a str,
    /// The kind of the other column.
    opposite_kind: &'a str,
    kind_flag: &'static str,
    code: u16,
}

/// Another account that a name may mean.
enum Variant<'a> {
    Kind(&'a str),
    Number(String),
    Accents,
    Case(String),
    /// What the name becomes when its file is mistaken for Windows-1252.
    Misread(String),
    /// Another spelling in the same file.
    Twin(&'a str),
    OtherColumn,
}

/// The forms of a name that an editor may have changed. Spreadsheets capitalise typed text.
fn other_forms<'a>(name: &str) -> Vec<(String, Variant<'a>)> {
    let accents = spelling::of_accents(name).into_iter();
    let cases = spelling::of_case(name).into_iter();
    let misread = misreadings(name).into_iter();
    accents
        .map(|text| (text, Variant::Accents))
        .chain(cases.map(|text| (text.clone(), Variant::Case(text))))
        .chain(misread.map(|text| (text.clone(), Variant::Misread(text))))
        .collect()
}

/// For each account that the file also spells in another way, that spelling.
fn twins<'a>(sides: &[Side<'a>], settings: &Settings) -> HashMap<u128, &'a Name> {
    let (mut first, mut twins) = (HashMap::new(), HashMap::new());
    for (side, prefix) in sides
        .iter()
        .zip([&settings.debit_prefix, &settings.credit_prefix])
    {
        let scope = if settings.named_accounts {
            prefix
        } else {
            side.kind
        };
        for name in side.names {
            let other = *first
                .entry((scope, spelling::plain(&name.text)))
                .or_insert(name);
            if other.text != name.text {
                twins.extend([(name.id, other), (other.id, name)]);
            }
        }
    }
    twins
}

/// The check of one file's accounts.
pub(super) struct Names<'a> {
    pub(super) client: &'a Client,
    pub(super) options: &'a Options,
    pub(super) settings: &'a Settings,
    /// Without transfers, the cluster has no earlier import to look for.
    pub(super) has_transfers: bool,
    /// Derived ids that stand for an existing or shared named account, and need no check.
    pub(super) resolved: HashSet<u128>,
}

impl Names<'_> {
    /// The first reason to refuse the file.
    pub(super) async fn refusal(&self, scan: &Scan) -> Result<Option<Failure>, Failure> {
        if scan.accounts_forgotten && self.has_transfers && !self.settings.exact_names {
            let what = format!(
                "the file has more than {} payers or payees",
                output::count(NAMES_MAX as u64)
            );
            let failure = Failure::new(Code::BadInput, what)
                .because("their spellings cannot all be checked, so nothing was booked")
                .advise("split the file, or skip this check with --exact-names");
            return Ok(Some(failure));
        }
        let plan = &self.options.plan;
        let sides = [
            Side {
                names: &scan.debits,
                column: &scan.places.debit,
                requested: &plan.columns.debit,
                kind: &plan.debit_kind,
                opposite_kind: &plan.credit_kind,
                kind_flag: "--debit-kind",
                code: plan.debit_account_code,
            },
            Side {
                names: &scan.credits,
                column: &scan.places.credit,
                requested: &plan.columns.credit,
                kind: &plan.credit_kind,
                opposite_kind: &plan.debit_kind,
                kind_flag: "--credit-kind",
                code: plan.credit_account_code,
            },
        ];
        let mut lines: HashMap<u128, u64> = scan
            .debits
            .iter()
            .map(|name| (name.id, name.line))
            .collect();
        let payers = plan.debit_ids();
        for name in &scan.credits {
            if self.may_be_one_party(name)
                && let Some(line) = lines.get(&payers.id(&name.text))
            {
                let location = format!("on line {line}");
                return Ok(Some(sides[1].second_account(
                    name,
                    &Variant::OtherColumn,
                    &location,
                )));
            }
            if lines.insert(name.id, name.line).is_some()
                && sides[0].code != sides[1].code
                && !self.settings.named_accounts
            {
                let failure = sides[1].failure(
                    Code::ItemRefused,
                    name,
                    "also pays, and an account has only one code",
                );
                return Ok(Some(
                    failure.advise("give --debit-code and --credit-code the same value"),
                ));
            }
        }
        let twins = twins(&sides, self.settings);
        for side in &sides {
            if let Some(failure) = self.side(side, &lines, &twins).await? {
                return Ok(Some(failure));
            }
        }
        Ok(None)
    }

    /// Whether a name would get two accounts if it were in both columns, although nothing says that it means two parties.
    fn may_be_one_party(&self, name: &Name) -> bool {
        let (plan, settings) = (&self.options.plan, self.settings);
        // Customers and terminals are different things, and each are numbered from the start.
        let is_default = || {
            let default = Plan::default();
            plan.debit_kind == default.debit_kind && plan.credit_kind == default.credit_kind
        };
        !(settings.named_accounts
            || settings.exact_names
            || settings.has_chosen_kinds
            || plan.debit_kind == plan.credit_kind
            || (spelling::is_digits(&name.text) && is_default()))
    }

    /// `lines` has the first line of every account in the file.
    async fn side(
        &self,
        side: &Side<'_>,
        lines: &HashMap<u128, u64>,
        twins: &HashMap<u128, &Name>,
    ) -> Result<Option<Failure>, Failure> {
        let plan = &self.options.plan;
        let mut new = Vec::new();
        for names in side.names.chunks(BATCH_ITEMS) {
            let ids: Vec<_> = names.iter().map(|name| AccountId(name.id)).collect();
            for (name, account) in names.iter().zip(self.lookup(&ids).await?) {
                let status = match account {
                    _ if self.resolved.contains(&name.id) => continue,
                    Some(account) if account.ledger != plan.ledger => {
                        CreateAccountStatus::ExistsWithDifferentLedger
                    }
                    Some(account) if account.code != side.code => {
                        CreateAccountStatus::ExistsWithDifferentCode
                    }
                    None if !self.settings.exact_names => {
                        if let Some(twin) = twins.get(&name.id) {
                            let variant = Variant::Twin(&twin.text);
                            let location = format!("on line {}", twin.line);
                            return Ok(Some(side.second_account(name, &variant, &location)));
                        }
                        new.push(name);
                        continue;
                    }
                    _ => continue,
                };
                let mut failure = account_refused(AccountId(name.id), status);
                failure.what = side
                    .failure(
                        failure.code,
                        name,
                        &format!("cannot be opened: {}", failure.what),
                    )
                    .what;
                return Ok(Some(failure));
            }
        }
        if !self.has_transfers || new.is_empty() {
            return Ok(None);
        }
        self.known_variant(side, &new, lines).await
    }

    /// Looks for an account that a new name would have under another spelling or header.
    async fn known_variant(
        &self,
        side: &Side<'_>,
        new: &[&Name],
        lines: &HashMap<u128, u64>,
    ) -> Result<Option<Failure>, Failure> {
        let plan = &self.options.plan;
        let deriver = Deriver::new(&plan.namespace, side.kind);
        let opposite = Deriver::new(&plan.namespace, side.opposite_kind);
        let mut kinds = Vec::new();
        // A kind that differs from the column's was chosen on purpose.
        if side.kind == Columns::kind_of(side.requested) {
            let spellings =
                &spelling::of_kind(&side.column.name) | &spelling::of_kind(side.requested);
            kinds.extend(
                spellings
                    .into_iter()
                    .map(|kind| (Deriver::new(&plan.namespace, &kind), kind)),
            );
        }
        let known = self.account_ids(new.len() as u64).await?;
        for names in new.chunks(NAMES_PER_LOOKUP) {
            let mut variants = Vec::new();
            for name in names {
                if self.may_be_one_party(name) {
                    variants.push((opposite.id(&name.text), name, Variant::OtherColumn));
                }
                for (ids, kind) in &kinds {
                    variants.push((ids.id(&name.text), name, Variant::Kind(kind)));
                }
                for text in spelling::number(&name.text)
                    .map(spelling::of_number)
                    .unwrap_or_default()
                {
                    variants.push((deriver.id(&text), name, Variant::Number(text)));
                }
                for (text, variant) in other_forms(&name.text) {
                    variants.push((deriver.id(&text), name, variant));
                }
            }
            if let Some(known) = &known {
                variants.retain(|(id, ..)| known.may_contain(*id));
            }
            // A new name is among its own variants.
            variants.retain(|(id, ..)| !lines.contains_key(id));
            let ids: Vec<_> = variants.iter().map(|(id, ..)| AccountId(*id)).collect();
            for ((_, name, variant), account) in variants.iter().zip(self.lookup(&ids).await?) {
                if account.is_some_and(|account| account.ledger == plan.ledger) {
                    return Ok(Some(side.second_account(name, variant, "in the ledger")));
                }
            }
        }
        Ok(None)
    }

    /// The ids of all the ledger's accounts, unless searching for each of the new names is cheaper.
    async fn account_ids(&self, new_names: u64) -> Result<Option<Bloom>, Failure> {
        let client = self.client;
        let filter = AccountFilter {
            ledger: Some(self.options.plan.ledger),
            ..AccountFilter::default()
        };
        let query = |token: String| async move {
            client
                .list_accounts_page(&filter, &full_pages(), &token)
                .await
        };
        let mut ids = Bloom::new();
        let complete = visit_all(self.options, new_names, query, |account: Account| {
            ids.insert(account.id.0);
            Ok(())
        })
        .await?;
        Ok(complete.then_some(ids))
    }

    async fn lookup(&self, ids: &[AccountId]) -> Result<Vec<Option<Account>>, Failure> {
        let mut accounts = Vec::with_capacity(ids.len());
        for ids in ids.chunks(BATCH_ITEMS) {
            accounts.extend(
                patiently(
                    self.options.patience,
                    |_| {},
                    || self.client.lookup_accounts(ids),
                )
                .await?,
            );
        }
        Ok(accounts)
    }
}

impl Side<'_> {
    fn failure(&self, code: Code, name: &Name, cause: &str) -> Failure {
        Failure::new(
            code,
            format!(
                "line {}, {}",
                name.line,
                cell(self.column, &name.text, cause)
            ),
        )
    }

    fn second_account(&self, name: &Name, variant: &Variant<'_>, location: &str) -> Failure {
        let mut separate = "--exact-names".to_owned();
        let (how, advice) = match variant {
            Variant::OtherColumn => {
                let mut kinds = [self.kind, self.opposite_kind];
                if self.kind_flag != "--debit-kind" {
                    kinds.reverse();
                }
                separate = format!("--debit-kind {:?} --credit-kind {:?}", kinds[0], kinds[1]);
                (
                    "in the other account column".to_owned(),
                    "if it is one party, pass --named-accounts, or give --debit-kind and --credit-kind one value".to_owned(),
                )
            }
            Variant::Kind(kind) => (
                format!("with kind {kind:?}, not {:?}", self.kind),
                format!(
                    "pass {} {kind:?} to use the existing accounts",
                    self.kind_flag
                ),
            ),
            Variant::Number(text) => (
                format!("as {:?}", short(text)),
                "write the name as in the first import; a spreadsheet drops leading zeros and rounds long numbers"
                    .to_owned(),
            ),
            Variant::Twin(text) if !spelling::of_accents(text).iter().any(|form| **form == *name.text) => {
                (format!("as {:?}", short(text)), "use one spelling".to_owned())
            }
            Variant::Case(text) => (format!("as {:?}", short(text)), "use one spelling".to_owned()),
            Variant::Misread(text) => (
                format!("as {:?}, from a file that was misread as Windows-1252", short(text)),
                "keep the account by writing the name that way, or by importing the original file with --encoding windows-1252".to_owned(),
            ),
            Variant::Accents | Variant::Twin(_) => (
                "in another Unicode form (composed or decomposed accents)".to_owned(),
                "write the name in one form, that of the first import if there was one".to_owned(),
            ),
        };
        self.failure(Code::BadInput, name, &format!("is also {location} {how}"))
            .because("it would get a second account, so nothing was booked")
            .advise(format!(
                "{advice}. Only if they are separate accounts, pass {separate}"
            ))
    }
}
