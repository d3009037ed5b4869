//! A statement's file: opened, told apart, read, and what is wrong with it said with the flag that helps.

use std::io::{self, Read};
use std::path::Path;
use std::time::Duration;

use farthing_ledger::Ledger;
use farthing_reconcile::file::{self, Contents, Kind, Options};
use farthing_reconcile::{Problem, Reading, Statement, StatementError};
use tokio::task::{JoinError, spawn_blocking};

use super::Question;
use crate::display::Display;
use crate::failure::{Code, Failure};
use crate::source::{self, Position};

/// Time between two looks at how far the reading has come.
const LOOK_PERIOD: Duration = Duration::from_millis(100);

const SELECT_FILES: &str = "select the files to read with --archive-files";

/// A file that can be read.
pub(super) struct Opened {
    input: Box<dyn Read + Send>,
    position: Position,
    format: Kind,
}

/// Opens a file, and tells its format unless it is given.
pub(super) fn open(path: &Path, format: Option<Kind>) -> Result<Opened, Failure> {
    let (mut input, position) = source::open(path)?;
    let mut begin = Vec::new();
    input
        .by_ref()
        .take(Kind::BEGIN_BYTES)
        .read_to_end(&mut begin)
        .map_err(|error| Failure::io("read", path, &error))?;
    let format = format.unwrap_or_else(|| Kind::of(&begin));
    let input = Box::new(io::Cursor::new(begin).chain(input));
    Ok(Opened {
        input,
        position,
        format,
    })
}

/// Reads a statement on a thread of its own, since one of millions takes seconds.
pub(super) async fn read(
    opened: Opened,
    path: &Path,
    options: Options,
    reading: Reading,
) -> Result<Contents, Failure> {
    let Opened {
        input,
        position,
        format,
    } = opened;
    let mut work = spawn_blocking(move || file::read(input, &options, &reading));
    let mut display = Display::new("statement", "KiB", 0);
    let read = loop {
        tokio::select! {
            read = &mut work => break read,
            () = tokio::time::sleep(LOOK_PERIOD) => {
                display.show(position.bytes() / 1_024, position.permille());
            }
        }
    };
    drop(display);
    let died = |error: JoinError| {
        Failure::new(Code::Internal, "the statement reader crashed").because(error)
    };
    read.map_err(died)?
        .map_err(|error| unreadable(path, format, error))
}

/// A statement of nothing but other currencies is that of another account.
pub(super) fn check_currency(
    statement: &Statement,
    ledger: &Ledger,
    question: &Question,
) -> Result<(), Failure> {
    let Some(own) = statement.currency() else {
        return Ok(());
    };
    let is_other = |currency: &str| !currency.eq_ignore_ascii_case(own);
    let currencies = || statement.entries().map(|entry| entry.currency());
    let all_other = currencies().all(|it| it.is_some_and(is_other));
    let skipped = statement.skipped().other_currency;
    if !all_other || (statement.is_empty() && skipped == 0) {
        return Ok(());
    }
    let found = match currencies().next().flatten() {
        Some(first) => format!("in {first}"),
        None => "in other currencies".to_owned(),
    };
    let file = question.file.display();
    Err(Failure::new(
        Code::BadInput,
        format!("{file}: every entry is {found}, and none in {own}"),
    )
    .because(format!(
        "the statement is for another account: this one is on ledger {}",
        ledger.ledger
    ))
    .advise("correct --account or --statement, or set --currency to the statement's name for the ledger currency"))
}

fn unreadable(path: &Path, format: Kind, error: StatementError) -> Failure {
    let path = path.display();
    if let Problem::Io(inner) = &error.problem {
        return Failure::new(Code::Io, format!("cannot read all of {path}"))
            .because(inner)
            .advise("check whether the compressed file is truncated");
    }
    let failure = Failure::new(Code::BadInput, format!("{path}: {error}"))
        .because("the whole statement must be valid; nothing was compared");
    let advice = match (&error.problem, format) {
        (Problem::InFile(_, inner), _) => bank_advice(&inner.problem).or(Some(SELECT_FILES)),
        (problem, Kind::Table | Kind::Zip) => advice(problem),
        (problem, _) => bank_advice(problem),
    };
    match advice {
        Some(advice) => failure.advise(advice),
        None => failure,
    }
}

/// The flags that help with a table.
fn advice(problem: &Problem) -> Option<&'static str> {
    Some(match problem {
        Problem::NoSuchColumn { .. } | Problem::Width { .. } | Problem::NoHeader => {
            "map the columns with --reference-column, --amount-column, --currency-column, --time-column and \
             --description-column ('' if absent); see --delimiter, --skip-lines, --skip-footer and --no-header"
        }
        Problem::Table(problem) => return problem.advice(),
        Problem::ColumnTwice => "rename one of the two, or select the column by number",
        Problem::Amount { .. } => {
            "see --decimal and --group, or --skip-footer for a total; the decimals are those of the account's ledger (`farthing ledger list`)"
        }
        Problem::Sign { .. } | Problem::NotOneSide => {
            "choose an amount format: a signed --amount-column; --debit-column and --credit-column; or \
             --amount-column with --direction-column. For a minus in two columns, set --debits-are-negative, or \
             --debits-are-positive if it marks a reversal"
        }
        Problem::Direction { .. } => {
            "set --debit-words and --credit-words, or --direction-column '' for signed amounts"
        }
        Problem::UnknownStatuses(_) => {
            "list each with --include-statuses or --skip-statuses; if the column is no status, set --status-column ''"
        }
        Problem::MarkedUnpaid(_) => {
            "to skip such rows, name the column with --status-column; to count them, list the value with --include-statuses; if the column says nothing about the money, pass --ignore-column"
        }
        Problem::Balance(_) => {
            "see --decimal and --group, or set --balance-column '' to compare only the entries"
        }
        Problem::AmbiguousFee => {
            "name the column that your transfers match, gross or net, with --amount-column; or set --balance-column '' to leave the fees out"
        }
        Problem::Time { .. } => "see --time-format, or --skip-footer for a total",
        _ => return bank_advice(problem),
    })
}

/// The flags that help with any format.
fn bank_advice(problem: &Problem) -> Option<&'static str> {
    Some(match problem {
        Problem::NotUtf8 | Problem::Encoding(_) => farthing_table::ENCODING_ADVICE,
        Problem::RepeatedEntry(..) => SELECT_FILES,
        Problem::MissingPage => {
            "download all pages; if the bank ends whole statements this way, pass --allow-incomplete"
        }
        Problem::PositiveDebit => {
            "say what such transactions are with --positive debit or --positive credit"
        }
        Problem::Truncated(_) => "download the statement again",
        Problem::SeveralCurrencies(_) => "select the ledger's currency with --currency",
        Problem::SeveralAccounts(_) | Problem::NoSuchAccount { .. } => {
            "select an account with --statement-account"
        }
        Problem::TooMuch {
            what: "entries", ..
        } => "split the file, or see --entries-max",
        Problem::NotCamt(_) | Problem::Xml(_) => {
            "check that it is a complete camt file, or set --format"
        }
        _ => return None,
    })
}
