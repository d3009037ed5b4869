//! Elements to sections and entries.

use super::entry::Draft;
use super::names::{self, Name};
use super::section::SectionDraft;
use super::values::{is_count, is_reference};
use super::walk::Visitor;
use crate::bank::Collector;
use crate::direction::Direction;
use crate::error::{Place, Problem, StatementError, short};
use crate::reference::ids_in_words;
use crate::statement::Reading;

pub(super) struct Document<'a, 'c> {
    pub(super) reading: &'a Reading,
    pub(super) collector: &'c mut Collector<'a>,
    section: SectionDraft,
    entry: Option<Draft>,
    /// Currency of the amount that is being read.
    pub(super) currency: Option<String>,
}

impl<'a, 'c> Document<'a, 'c> {
    pub(super) fn new(collector: &'c mut Collector<'a>) -> Self {
        Self {
            reading: collector.reading,
            collector,
            section: SectionDraft::default(),
            entry: None,
            currency: None,
        }
    }

    fn place(&self, line: u64) -> Place {
        match &self.entry {
            Some(entry) => Place {
                line,
                entry: entry.place.entry,
            },
            None => Place { line, entry: 0 },
        }
    }

    pub(super) fn wrong(&self, path: &[Name], line: u64, problem: Problem) -> StatementError {
        StatementError::of_field(self.place(line), &names::text(path), problem)
    }

    /// Whether the statement at hand is of the account that was asked for.
    fn is_wanted(&mut self, line: u64) -> Result<bool, StatementError> {
        if let Some(wanted) = self.section.wanted {
            return Ok(wanted);
        }
        let wanted = self.collector.wants(&self.section.section.account, line)?;
        self.section.wanted = Some(wanted);
        Ok(wanted)
    }

    fn end_section(&mut self, message_type: &'static str, line: u64) -> Result<(), StatementError> {
        let wanted = self.is_wanted(line)?;
        let section = std::mem::take(&mut self.section);
        if wanted && !section.is_left_out {
            section.finish(message_type, self.collector)?;
        }
        Ok(())
    }

    fn end_entry(&mut self, line: u64) -> Result<(), StatementError> {
        let wanted = self.is_wanted(line)?;
        let Some(draft) = self.entry.take() else {
            return Ok(());
        };
        if !wanted {
            self.collector.builder.skipped_mut().other_account += 1;
            return Ok(());
        }
        let (amount, _) = draft.movement()?;
        if self
            .collector
            .builder
            .skips(&amount.currency, draft.place)?
        {
            return Ok(());
        }
        let status = draft.status.as_deref().unwrap_or_default();
        if let ("BOOK", Some(span)) = (status, draft.booking.or(draft.value)) {
            self.section.bookings.add(span);
        }
        draft.with_entry(self.collector.options, |entry| {
            self.collector.book(status, || draft.fields.booking(entry));
            self.collector
                .push(&mut self.section.section, status, entry)
        })
    }

    fn end_in_section(
        &mut self,
        path: &[Name],
        inner: &[Name],
        text: &str,
        line: u64,
    ) -> Result<(), StatementError> {
        use Name::{
            Acct, Amt, Bal, Cd, CdOrPrtry, CdtDbtInd, Dt, DtTm, FrDtTm, FrToDt, IBAN, Id,
            NbOfNtries, Othr, Sum, ToDtTm, Tp, TtlCdtNtries, TtlDbtNtries, TtlNetNtry,
            TtlNetNtryAmt, TtlNtries, TxsSummry,
        };
        match inner {
            [Id] => self.section.section.id = short(text),
            [Acct, Id, IBAN] | [Acct, Id, Othr, Id] => {
                self.section.section.account = short(text);
                self.is_wanted(line)?;
            }
            [Bal, Tp, CdOrPrtry, Cd] => text.clone_into(&mut self.section.balance.code),
            [Bal, Amt] => {
                let amount = self.amount(path, text, line)?;
                self.section.is_left_out |= self.collector.leaves_out(Some(&amount.currency));
                self.section.balance.amount = Some(amount);
            }
            [Bal, CdtDbtInd] => {
                self.section.balance.direction = Some(self.direction(path, text, line)?);
            }
            [Bal, Dt, Dt | DtTm] => {
                self.section.balance.date = Some(self.span(path, text, line)?);
            }
            [Bal] => self.section.end_balance(),
            [FrToDt, FrDtTm] => self.section.from = Some(self.span(path, text, line)?),
            [FrToDt, ToDtTm] => self.section.end_at(self.span(path, text, line)?, text),
            [TxsSummry, TtlNtries, Sum] => {
                self.section.totals.sum = Some(self.signed(path, text, line)?.1)
            }
            [TxsSummry, TtlNtries, TtlNetNtryAmt] | [TxsSummry, TtlNtries, TtlNetNtry, Amt] => {
                let (negative, value) = self.signed(path, text, line)?;
                self.section.totals.net = Some(value);
                if negative {
                    self.section.totals.direction = Some(Direction::Debit);
                }
            }
            [TxsSummry, TtlNtries, CdtDbtInd] | [TxsSummry, TtlNtries, TtlNetNtry, CdtDbtInd] => {
                self.section.totals.direction = Some(self.direction(path, text, line)?);
            }
            [TxsSummry, TtlNtries, NbOfNtries] => {
                let count = self.count(path, text, line)?;
                self.section.section.stated.count = Some(count);
            }
            [TxsSummry, TtlCdtNtries, NbOfNtries] => {
                let count = self.count(path, text, line)?;
                self.section.section.stated.credit_count = Some(count);
            }
            [TxsSummry, TtlDbtNtries, NbOfNtries] => {
                let count = self.count(path, text, line)?;
                self.section.section.stated.debit_count = Some(count);
            }
            [TxsSummry, TtlCdtNtries, Sum] => {
                let (_, value) = self.signed(path, text, line)?;
                self.section.section.stated.credits = Some(value);
            }
            [TxsSummry, TtlDbtNtries, Sum] => {
                let (_, value) = self.signed(path, text, line)?;
                self.section.section.stated.debits = Some(value);
            }
            _ => {}
        }
        Ok(())
    }

    fn end_in_entry(
        &mut self,
        path: &[Name],
        inner: &[Name],
        text: &str,
        line: u64,
    ) -> Result<(), StatementError> {
        use Name::{
            AcctSvcrRef, AddtlNtryInf, Amt, AmtDtls, BookgDt, Btch, Cd, CdtDbtInd, CdtrRefInf, Dt,
            DtTm, MsgId, NtryDtls, NtryRef, PmtInfId, Prtry, Refs, RmtInf, RvslInd, Strd, Sts,
            TxAmt, TxDtls, Ustrd, ValDt,
        };
        // Taken out so that the helpers may be asked; put back below unless the whole ends.
        let Some(mut entry) = self.entry.take() else {
            return Ok(());
        };
        if self.collector.bookings.is_some() {
            let is_own =
                self.currency.as_ref() == entry.amount.as_ref().map(|amount| &amount.currency);
            // A charge that cannot be read explains nothing, so the difference stays an exception.
            entry
                .fields
                .read(inner, text, || match self.signed(path, text, line) {
                    Ok((false, value)) if is_own => value,
                    _ => 0,
                });
        }
        let number = entry.place.entry;
        let result = (|| {
            match inner {
                [Amt] if entry.amount.is_some() => {
                    return Err(self.wrong(path, line, Problem::Twice));
                }
                [CdtDbtInd] if entry.direction.is_some() => {
                    return Err(self.wrong(path, line, Problem::Twice));
                }
                [Amt] => entry.amount = Some(self.amount(path, text, line)?),
                [CdtDbtInd] => entry.direction = Some(self.direction(path, text, line)?),
                [RvslInd] => {
                    entry.reversal = match text {
                        "true" | "1" => true,
                        "false" | "0" => false,
                        _ => return Err(self.not_one_of(path, text, line, "true, false")),
                    };
                }
                [Sts] | [Sts, Cd | Prtry] if !text.is_empty() => {
                    entry.status = Some(short(text));
                }
                [BookgDt, Dt | DtTm] => entry.booking = Some(self.span(path, text, line)?),
                [ValDt, Dt | DtTm] => entry.value = Some(self.span(path, text, line)?),
                [NtryRef] if is_count(text, self.section.entry_count) => {}
                [NtryRef | AcctSvcrRef] | [NtryDtls, Btch, MsgId | PmtInfId] => entry
                    .reference(text, false, &self.reading.limits)
                    .map_err(|problem| self.wrong(path, line, problem))?,
                [NtryDtls, TxDtls, Refs, name] if is_reference(*name) => entry
                    .reference(text, true, &self.reading.limits)
                    .map_err(|problem| self.wrong(path, line, problem))?,
                [NtryDtls, TxDtls, Refs, Prtry, Name::Ref] => entry
                    .reference(text, true, &self.reading.limits)
                    .map_err(|problem| self.wrong(path, line, problem))?,
                [NtryDtls, TxDtls, Amt] => {
                    entry.detail_amount(self.amount(path, text, line)?, false);
                }
                [NtryDtls, TxDtls, AmtDtls, TxAmt, Amt] => {
                    // In whatever currency the payer paid; it counts only where it is the account's.
                    let of_entry = entry.amount.as_ref().map(|amount| &amount.currency);
                    if self.currency.as_ref() == of_entry {
                        entry.detail_amount(self.amount(path, text, line)?, true);
                    }
                }
                [NtryDtls, TxDtls, CdtDbtInd] => {
                    entry.detail_direction(self.direction(path, text, line)?);
                }
                [NtryDtls, TxDtls, RmtInf, Strd, CdtrRefInf, Name::Ref] => entry
                    .reference(text, true, &self.reading.limits)
                    .map_err(|problem| self.wrong(path, line, problem))?,
                [NtryDtls, TxDtls, RmtInf, Ustrd] => {
                    entry.describe(text);
                    for id in ids_in_words(text) {
                        entry
                            .reference(id, true, &self.reading.limits)
                            .map_err(|problem| self.wrong(path, line, problem))?;
                    }
                }
                [AddtlNtryInf] => entry.describe_additionally(text),
                _ => {}
            }
            Ok(())
        })();
        self.entry = Some(entry);
        result.map_err(|mut error: StatementError| {
            error.place.entry = number;
            error
        })
    }
}

impl Visitor for Document<'_, '_> {
    fn begin(
        &mut self,
        path: &[Name],
        currency: Option<&str>,
        line: u64,
    ) -> Result<(), StatementError> {
        self.currency = currency.map(str::to_owned);
        let Some((_, inner)) = names::in_section(path) else {
            return Ok(());
        };
        match inner {
            [] => self.section.section.place = self.place(line),
            [Name::Bal] => self.section.begin_balance(),
            [Name::Ntry] => {
                self.section.entry_count += 1;
                self.entry = Some(Draft::new(self.collector.next_place(line), path[2]));
            }
            [Name::Ntry, Name::NtryDtls, Name::TxDtls] => {
                if let Some(entry) = &mut self.entry
                    && self.section.wanted != Some(false)
                {
                    let result = entry.begin_detail(&self.reading.limits);
                    return result.map_err(|problem| self.wrong(path, line, problem));
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn end(&mut self, path: &[Name], text: &str, line: u64) -> Result<(), StatementError> {
        let Some((message_type, inner)) = names::in_section(path) else {
            return Ok(());
        };
        match inner {
            [] => self.end_section(message_type, line),
            [Name::Ntry] => self.end_entry(line),
            // Whatever it says is not asked for, and may be in another currency.
            _ if self.section.wanted == Some(false) => Ok(()),
            [Name::Ntry, inner @ ..] => self.end_in_entry(path, inner, text, line),
            // Its sums may have more decimals than the ledger.
            _ if self.section.is_left_out => Ok(()),
            _ => self.end_in_section(path, inner, text, line),
        }
    }

    fn error(&self, line: u64, problem: Problem) -> StatementError {
        StatementError::new(self.place(line), problem)
    }
}
