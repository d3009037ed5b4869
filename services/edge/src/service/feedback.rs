//! Feedback on payments in the ledger: that they were booked, approved or fraud.

use std::collections::HashMap;
use std::time::Duration;

use farthing_client::edge::{Lesson, PaymentContext};
use farthing_ledger::{Transfer, TransferId};
use farthing_risk::{Context, Decision, PaymentKind, Verdict};

use super::Handle;
use super::lessons::{learn, tell};
use super::sharing::scoring;
use crate::engine::Engine;
use crate::error::Error;
use crate::note;
use crate::scorer::feed::Row;
use crate::scorer::{Mark, MarkKind, Step, records, search};
use crate::store::Write;
use crate::store::scorer::Change;

/// A healthy scorer records a payment within this time of its booking.
const RECORDED_WITHIN: Duration = Duration::from_millis(1_200);

/// A payment that was booked without this edge.
#[derive(Default)]
pub(crate) struct Observed {
    pub(crate) id: TransferId,
    pub(crate) kind: PaymentKind,
    pub(crate) context: PaymentContext,
    /// Of all parts of a split payment.
    pub(crate) total: Option<u128>,
    pub(crate) advice: Option<Decision>,
    pub(crate) is_approved: bool,
}

impl Observed {
    fn learn(
        &self,
        engine: &mut Engine,
        booked: &Transfer,
        cursor: Option<u64>,
        now: &crate::Now,
        writes: &mut Vec<Write>,
    ) -> Result<(), Error> {
        let transfer = Transfer {
            amount: self.total.unwrap_or(booked.amount),
            ..*booked
        };
        let risk = scoring(engine)?;
        let context = risk.hash(&transfer, &self.context);
        let lesson = risk.booked(self.kind, &transfer, &context, now);
        if let Some(cursor) = cursor.filter(|_| self.kind == PaymentKind::Hold) {
            risk.holds.add(transfer.id, context, cursor, now.unix_ns);
        }
        teach(engine, &transfer, lesson, context, writes);
        let recorded = verdict(lesson).map(|verdict| verdict.advice);
        let advice = self.advice.filter(|advice| Some(*advice) != recorded);
        if advice.is_some() || transfer.amount != booked.amount {
            let kind = MarkKind::Purchase {
                total: transfer.amount,
                advice,
            };
            let step = Step {
                mark: Mark {
                    sequence: engine.sequence(),
                    kind,
                },
                imports: Vec::new(),
            };
            scoring(engine)?.apply(&step);
            writes.push(Write::Scorer(Change::Step(step)));
        }
        if self.is_approved {
            teach(engine, booked, Lesson::Genuine, context, writes);
        }
        Ok(())
    }
}

fn teach(
    engine: &mut Engine,
    transfer: &Transfer,
    lesson: Lesson,
    context: Context,
    writes: &mut Vec<Write>,
) {
    if let Some((taught, note)) = engine.learn_with_context(transfer, lesson, context) {
        writes.push(Write::Lesson(taught));
        writes.extend(note.map(Write::Note));
    }
}

fn verdict(lesson: Lesson) -> Option<Verdict> {
    match lesson {
        Lesson::Elsewhere { verdict, .. } => Verdict::from_bytes(&verdict),
        Lesson::Fraud | Lesson::Genuine => None,
    }
}

/// A label still counts if the edge may not search for its payment's context.
pub(super) fn unless_denied<T: Default>(found: Result<T, Error>) -> Result<T, Error> {
    match found {
        Err(error) if records::is_denied(&error) => {
            tracing::warn!(%error, "cannot look up the device of a labelled payment");
            Ok(T::default())
        }
        found => found,
    }
}

impl Handle {
    /// Learns from these payments. Returns how many were payments in the ledger.
    pub(crate) async fn observe(&self, payments: &[Observed]) -> Result<u64, Error> {
        let ids: Vec<TransferId> = payments.iter().map(|payment| payment.id).collect();
        let found = self.shared.client.lookup_retained(&ids).await?;
        let mut cursor = scoring(&mut self.shared.engine())?.holds.cursor;
        if cursor.is_none()
            && payments
                .iter()
                .any(|payment| payment.kind == PaymentKind::Hold)
        {
            cursor = match records::followable(&self.shared.client).await {
                Err(error) if records::is_denied(&error) => None,
                newest => Some(newest?),
            };
        }
        let place = self.shared.writer.place().await?;
        let now = self.shared.clock.now();
        let (mut count, mut writes) = (0, Vec::new());
        let written = {
            let mut engine = self.shared.engine();
            for (payment, transfer) in payments.iter().zip(found) {
                // A payment of zero would make a device known for free.
                if let Some(transfer) = transfer
                    && transfer.amount > 0
                    && (payment.total.is_some() || !transfer.flags.resolves_pending())
                {
                    payment.learn(&mut engine, &transfer, cursor, &now, &mut writes)?;
                    count += 1;
                }
            }
            place.write(writes)
        };
        written.await?;
        Ok(count)
    }

    /// The rows that any scorer recorded for these payments, by transfer id.
    pub(super) async fn recorded(
        &self,
        transfers: &[Transfer],
    ) -> Result<HashMap<u128, Row>, Error> {
        tell(&self.shared).await?;
        search::payments(&self.shared.client, transfers).await
    }

    /// The same for one payment. If it was just booked, this waits for its row.
    async fn row(&self, transfer: Transfer) -> Result<Option<Row>, Error> {
        let age = Duration::from_nanos(
            self.shared
                .clock
                .now()
                .unix_ns
                .saturating_sub(transfer.timestamp),
        );
        let mut rows = self.recorded(&[transfer]).await?;
        if rows.is_empty()
            && let Some(rest) = RECORDED_WITHIN.checked_sub(age)
        {
            tokio::time::sleep(rest).await;
            rows = self.recorded(&[transfer]).await?;
        }
        Ok(rows.remove(&transfer.id.0))
    }

    /// The recorded verdict, with the advice that was given before booking.
    pub(crate) async fn advice(&self, transfer: Transfer) -> Result<Option<Verdict>, Error> {
        Ok(self.row(transfer).await?.and_then(|row| {
            let verdict = verdict(row.lesson.lesson)?;
            Some(Verdict {
                advice: row.advice.unwrap_or(verdict.advice),
                ..verdict
            })
        }))
    }

    /// Passes a label on before its response. It is durable here, and a failed write is repeated in the background.
    async fn share(&self) {
        let _ = tell(&self.shared).await;
    }

    /// Labels a payment as genuine and makes its device familiar. Returns false if no context was given or recorded.
    pub(crate) async fn approve(
        &self,
        transfer: Transfer,
        given: PaymentContext,
    ) -> Result<bool, Error> {
        let row = unless_denied(self.row(transfer).await)?;
        let mut context = scoring(&mut self.shared.engine())?.hash(&transfer, &given);
        if context.is_empty() {
            context = note::context(row.and_then(|row| row.note));
        }
        if context.is_empty() {
            return Ok(false);
        }
        if row.is_none() {
            self.observe(&[Observed {
                id: transfer.id,
                context: given,
                ..Observed::default()
            }])
            .await?;
        }
        learn(&self.shared, |engine| {
            Vec::from_iter(engine.learn_with_context(&transfer, Lesson::Genuine, context))
        })
        .await?;
        self.share().await;
        Ok(true)
    }

    /// Labels a payment and its device as fraud, unless it has that label. Returns whether it had.
    pub(crate) async fn report(&self, transfer: Transfer) -> Result<bool, Error> {
        if self.shared.lookups.is_reported(transfer.id)? {
            return Ok(true);
        }
        // Outside the lock, which payments share.
        let note = unless_denied(self.row(transfer).await)?.and_then(|row| row.note);
        let handle = self.clone();
        let work = async move {
            let is_reported = handle.shared.lookups.is_reported(transfer.id)?;
            if !is_reported {
                learn(&handle.shared, |engine| {
                    Vec::from_iter(engine.learn_with_context(
                        &transfer,
                        Lesson::Fraud,
                        note::context(note),
                    ))
                })
                .await?;
            }
            Ok(is_reported)
        };
        let is_reported = self.shared.locks.run(transfer.id, work).await?;
        self.share().await;
        Ok(is_reported)
    }
}
