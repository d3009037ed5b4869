//! The journal as a file. Account names can come from metadata, so they are escaped for the program that reads them.

use std::borrow::Cow;
use std::fmt::Write as _;

use farthing_proto::v1::JournalLine;
use farthing_support::cell;

#[derive(Clone, Copy)]
pub(super) enum Format {
    /// For a spreadsheet.
    Csv,
    /// With the exact text, for an importer.
    CsvRaw,
    Hledger,
}

impl Format {
    /// `lines` are whole entries.
    pub(super) fn write(self, lines: &[JournalLine], is_first: bool) -> String {
        let mut text = String::new();
        match self {
            Self::Csv | Self::CsvRaw => {
                text.extend(
                    is_first.then_some("entry,date,ledger,currency,kind,account,debit,credit\n"),
                );
                text.extend(lines.iter().map(|line| self.csv_line(line)));
            }
            Self::Hledger => {
                text.extend(is_first.then_some("decimal-mark .\n"));
                for entry in lines.chunk_by(|one, next| one.entry == next.entry) {
                    let _ = writeln!(text, "\n{} Farthing {}", entry[0].date, entry[0].entry);
                    text.extend(entry.iter().map(posting));
                }
            }
        }
        text
    }

    fn csv_line(self, line: &JournalLine) -> String {
        let text = |text| match self {
            Self::CsvRaw => Cow::Borrowed(text),
            _ => cell::text(text),
        };
        cell::line([
            text(line.entry.as_str()),
            Cow::from(&line.date),
            Cow::from(line.ledger.to_string()),
            text(&line.currency),
            Cow::from(&line.kind),
            text(&line.account),
            Cow::from(&line.debit),
            Cow::from(&line.credit),
        ])
    }
}

/// A debit is positive.
fn posting(line: &JournalLine) -> String {
    let amount = match line.debit.trim_matches(['0', '.']) {
        "" => format!("-{}", line.credit),
        _ => line.debit.clone(),
    };
    let commodity = match line.currency.as_str() {
        "" => format!("\"ledger {}\"", line.ledger),
        plain if plain.bytes().all(|byte| byte.is_ascii_alphabetic()) => plain.to_owned(),
        other => format!("\"{}\"", escape(other)),
    };
    format!("    {}  {amount} {commodity}\n", escape(&line.account))
}

/// Percent-encodes what hledger would read as syntax: comments, quotes, status marks, virtual postings, and the gap before an amount.
fn escape(text: &str) -> String {
    let mut escaped = String::new();
    for (at, character) in text.char_indices() {
        let is_plain = match character {
            ' ' => at > 0 && at + 1 < text.len() && !escaped.ends_with(' '),
            '%' | ';' | '"' => false,
            '(' | '[' | '*' | '!' | '#' => at > 0,
            _ => !character.is_whitespace() && !character.is_control(),
        };
        if is_plain {
            escaped.push(character);
        } else {
            for byte in character.to_string().bytes() {
                let _ = write!(escaped, "%{byte:02X}");
            }
        }
    }
    escaped
}
