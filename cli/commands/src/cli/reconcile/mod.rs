//! `farthing reconcile`: a bank's or a rail's statement against an account.

mod answer;
mod bounds;
mod matching_flags;
mod statement_flags;
mod table_flags;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, ValueEnum};
use farthing_reconcile::{Class, ReconcileError, ZoneRules, file, reconcile_with};

use super::globals::Globals;
use crate::cli::account_ref::AccountRef;
use crate::failure::{Code, Failure};
use crate::import::{Deriver, Plan};
use crate::output::{self, Printer};
use crate::reconcile::{self, Gathered, Question};
use answer::Answer;
use bounds::{Bound, Rules};
use matching_flags::MatchingFlags;
use statement_flags::{CamtFlags, CsvFlags, FormatFlag, ReadingFlags};

/// Flags of the command; what it does is said where it is one.
#[derive(Debug, Args)]
pub(super) struct ReconcileArgs {
    /// The statement: CSV, xlsx, camt, MT940, BAI2, OFX or a zip archive; plain, .zst or .gz (auto-detected).
    #[arg(long, value_name = "FILE")]
    statement: PathBuf,
    /// Account to reconcile.
    /// A bank account is `bank/NAME`.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: AccountRef,
    /// File format [default: auto-detected].
    #[arg(long, value_enum, value_name = "FORMAT")]
    format: Option<FormatFlag>,
    /// In a zip archive, read only files whose path contains one of these texts [default: all].
    #[arg(long, value_delimiter = ',', value_name = "TEXTS")]
    archive_files: Vec<String>,
    /// Period start: a month (2026-11), a day (2026-11-23), a time (2026-11-23T04:00:00Z) or nanoseconds since 1970
    /// [default: from the statement, else its first entry].
    #[arg(long, value_parser = Bound::parse, value_name = "TIME")]
    from: Option<Bound>,
    /// Period end. A time is excluded, and a day or a month is included in full [default: from the
    /// statement, else its last entry].
    #[arg(long, value_parser = Bound::parse, value_name = "TIME")]
    to: Option<Bound>,
    /// A whole month as the period, such as 2026-11.
    #[arg(long, value_parser = Bound::parse_month, conflicts_with_all = ["from", "to"], value_name = "MONTH")]
    month: Option<Bound>,
    /// Do not compare the statement's opening and closing balances with the account's.
    #[arg(long)]
    ignore_balances: bool,
    /// Accept an MT940 statement that ends with an intermediate balance (:62M:).
    #[arg(long)]
    allow_incomplete: bool,
    /// Items to list. Totals always cover all items.
    #[arg(
        long,
        value_enum,
        value_delimiter = ',',
        default_value = "different,missing,extra,ambiguous",
        value_name = "CLASSES"
    )]
    items: Vec<ListedFlag>,
    /// Maximum table rows; 0 = all. JSON and CSV are never truncated.
    #[arg(long, default_value_t = 100, value_name = "COUNT")]
    limit: usize,
    /// Maximum number of statement entries, and of transfers.
    #[arg(long, default_value_t = 5_000_000, value_name = "COUNT")]
    entries_max: usize,
    #[command(flatten)]
    reading: ReadingFlags,
    #[command(flatten)]
    csv: CsvFlags,
    #[command(flatten)]
    camt: CamtFlags,
    #[command(flatten)]
    matching: MatchingFlags,
    /// Derive ids of this kind from references, like `farthing id derive` and `farthing import`. Use `transfer` for
    /// imported payments.
    #[arg(long, value_name = "KIND", help_heading = "Matching")]
    derive: Option<String>,
    /// Namespace for --derive.
    #[arg(long, default_value_t = Plan::default().namespace, requires = "derive", value_name = "TEXT", help_heading = "Matching")]
    namespace: String,
}

/// A class of items, or all of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum ListedFlag {
    Different,
    Missing,
    Extra,
    Ambiguous,
    Outside,
    Matched,
    All,
}

impl ListedFlag {
    const fn classes(self) -> &'static [Class] {
        match self {
            Self::Different => &[Class::Different],
            Self::Missing => &[Class::Missing],
            Self::Extra => &[Class::Extra],
            Self::Ambiguous => &[Class::Ambiguous],
            Self::Outside => &[Class::Outside],
            Self::Matched => &[Class::Matched],
            Self::All => &Class::ALL,
        }
    }
}

impl ReconcileArgs {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let mut file_options = file::Options::default();
        file_options.kind = self.format.map(file::Kind::from);
        file_options.table = self.csv.options();
        file_options.bank = self.camt.options();
        file_options.archive.names = self.archive_files;
        file_options.allow_incomplete = self.allow_incomplete;
        let (zone, offset_s) = (self.reading.time_zone, self.reading.utc_offset);
        file_options.table.chosen_zone = zone
            .map(|zone| zone.to_string())
            .or(offset_s.map(|_| String::new()));
        let zone_rules = zone.map(|zone| Box::leak(Box::new(Rules(zone))) as &dyn ZoneRules);
        let utc_offset_s = offset_s.unwrap_or(0);
        let span = |bound: &Option<Bound>| {
            let bound = bound.as_ref().or(self.month.as_ref())?;
            Some(bound.span(zone.unwrap_or_default(), utc_offset_s))
        };
        let client = globals.connect().await?;
        let question = Question {
            account: self.account.resolve(&client).await?,
            file: self.statement,
            currency: self.reading.currency,
            skip_other_currencies: self.reading.skip_other_currencies,
            utc_offset_s,
            zone_rules,
            from: span(&self.from).map(|from| from.start),
            to: span(&self.to).map(|to| to.end.saturating_sub(1)),
            options: self.matching.options(),
            entries_max: self.entries_max,
        };
        let (gathered, remarks) = reconcile::gather(&client, &question, file_options).await?;
        let (references, notes) = reconcile::references::read(
            &client,
            &gathered.transfers,
            !self.matching.ignore_keys,
            &self.matching.match_metadata,
        )
        .await?;
        for note in remarks.notes.iter().chain(&notes) {
            output::tell(format!("note: {note}"));
        }
        let deriver = self.derive.map(|kind| Deriver::new(&self.namespace, &kind));
        let Gathered {
            statement,
            transfers,
            options,
            origin,
        } = &gathered;
        let mut report = reconcile_with(statement, transfers, &references, options, |reference| {
            deriver.as_ref().map(|deriver| deriver.id(reference))
        })
        .map_err(cannot_be_compared)?;
        let mut balances = Vec::new();
        if statement.has_balances() && !self.ignore_balances {
            let before = reconcile::balance_before(&client, question.account, &origin.cut).await?;
            balances = report.compare_balances(before);
        }
        reconcile::check_coverage(&client, &question, origin, &report).await?;
        let listed = self.items.iter().flat_map(|listed| listed.classes());
        let listed: Vec<Class> = listed.copied().collect();
        let answer = Answer {
            origin,
            members: &remarks.members,
            controls: statement.controls(),
            report: &report,
            balances: &balances,
            references: &references,
            listed: &listed,
            limit: self.limit,
        };
        answer.print(printer)?;
        if report.agrees() {
            return Ok(ExitCode::SUCCESS);
        }
        Err(answer.disagreement())
    }
}

/// What was read of one account at one moment can be compared: anything else is a bug.
fn cannot_be_compared(error: ReconcileError) -> Failure {
    match error {
        ReconcileError::TooMany { .. } => Failure::new(Code::Usage, error.to_string()),
        _ => Failure::new(Code::Internal, error.to_string()),
    }
}
