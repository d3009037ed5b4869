//! What the engine says, as messages.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use farthing_proto::convert::id::format_id;
use farthing_proto::edge::v1 as wire;

use crate::allowance::Allowance;
use crate::answer::{Answer, Refusal};
use crate::clock::Now;
use crate::service::{Settled, Shared};

const fn number(refusal: Refusal) -> wire::Answer {
    match refusal {
        Refusal::NoAllowance => wire::Answer::NoAllowance,
        Refusal::Exhausted => wire::Answer::Exhausted,
        Refusal::Lapsed => wire::Answer::Lapsed,
        Refusal::PaymentTooLarge => wire::Answer::PaymentTooLarge,
        Refusal::OverCap => wire::Answer::OverCap,
        Refusal::CodeNotAllowed => wire::Answer::CodeNotAllowed,
        Refusal::TooRisky => wire::Answer::TooRisky,
        Refusal::NeedsReview => wire::Answer::NeedsReview,
        Refusal::NotPermitted => wire::Answer::NotPermitted,
        Refusal::Invalid => wire::Answer::Invalid,
        Refusal::IdTaken => wire::Answer::IdTaken,
        Refusal::Overloaded => wire::Answer::Overloaded,
    }
}

pub(super) fn decision(answer: &Answer) -> wire::Decision {
    let (said, sequence, verdict) = match answer {
        Answer::Accepted { sequence, verdict } => (wire::Answer::Accepted, *sequence, verdict),
        Answer::Refused { why, verdict } => (number(*why), 0, verdict),
    };
    wire::Decision {
        answer: said.into(),
        sequence,
        verdict: verdict.map_or_else(Bytes::new, |verdict| Bytes::copy_from_slice(&verdict)),
    }
}

pub(super) fn settled(settled: Settled) -> wire::SettleReply {
    wire::SettleReply {
        settled_count: settled.settled,
        refused_count: settled.refused,
        left_count: settled.left,
    }
}

pub(super) fn allowance(allowance: &Allowance, now: &Now) -> wire::Allowance {
    let saved = &allowance.saved;
    let reservation = saved.reservation;
    wire::Allowance {
        terms: Some((&saved.terms).into()),
        reservation: reservation
            .map(|it| format_id(it.transfer))
            .unwrap_or_default(),
        reserved: reservation.map_or(0, |it| it.amount).to_string(),
        unsettled: allowance.unsettled_sum.to_string(),
        valid_for_s: u32::try_from(allowance.valid_for_s(now)).unwrap_or(u32::MAX),
        accepted_count: saved.accepted_count,
        settled_count: saved.settled_count,
        held: allowance.held().to_string(),
        credit: saved.funds.credit().to_string(),
    }
}

pub(super) fn status(shared: &Shared) -> wire::StatusReply {
    let now = shared.clock.now();
    let engine = shared.engine();
    let mut outstanding = BTreeMap::<u32, [u128; 3]>::new();
    let mut allowance_count = 0;
    for allowance in engine.allowances() {
        allowance_count += 1;
        let sums = outstanding.entry(allowance.saved.terms.ledger).or_default();
        let reserved = allowance.saved.reservation.map_or(0, |it| it.amount);
        let own = [reserved, allowance.unsettled_sum, allowance.stranded(&now)];
        for (sum, own) in sums.iter_mut().zip(own) {
            *sum = sum.saturating_add(own);
        }
    }
    let counts = &shared.counts;
    let load = |count: &std::sync::atomic::AtomicU64| count.load(Ordering::Relaxed);
    let accepted = (wire::Answer::Accepted, load(&counts.accepted));
    let refused = counts.refused().map(|(why, count)| (number(why), count));
    let answers = std::iter::once(accepted).chain(refused);
    let [decision, durable] = counts.times_us();
    wire::StatusReply {
        name: engine.settings().edge.clone(),
        cluster_id: shared
            .client
            .cluster_id()
            .map(format_id)
            .unwrap_or_default(),
        allowance_count,
        outstanding: outstanding
            .into_iter()
            .map(
                |(ledger, [reserved, unsettled, stranded])| wire::Outstanding {
                    ledger,
                    reserved: reserved.to_string(),
                    unsettled: unsettled.to_string(),
                    stranded: stranded.to_string(),
                },
            )
            .collect(),
        answers: answers
            .filter(|(_, count)| *count > 0)
            .map(|(answer, count)| wire::AnswerCount {
                answer: answer.into(),
                count,
            })
            .collect(),
        unsettled_count: engine.unsettled_count() as u64,
        settled_count: load(&counts.settled),
        refused_count: load(&counts.unpaid),
        transfer_count: load(&counts.transfers),
        ledger_silent_ms: u64::try_from(counts.silent_for().as_millis()).unwrap_or(u64::MAX),
        decision_us_p50: decision[0],
        decision_us_p99: decision[1],
        durable_us_p50: durable[0],
        durable_us_p99: durable[1],
        listed_count: engine.unpaid.len() as u64,
    }
}
