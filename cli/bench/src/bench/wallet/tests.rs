use farthing_ledger::CreateTransferStatus::{
    Created, ExceedsCredits, Exists, IdAlreadyFailed, LinkedEventFailed,
};
use rand::SeedableRng;
use rand::rngs::StdRng;

use super::Operation::{Capture, Hold, Overdraft, Payment, Retry, TopUp};
use super::Verdict::{Applied, Declined, Duplicate, Wrong};
use super::*;
use crate::bench::{AccountDistribution, Mix, Traffic};

fn accounts() -> Accounts {
    Accounts::new(2, Traffic::new(Mix::Wallet, AccountDistribution::Uniform))
}

fn outcome(status: CreateTransferStatus) -> Outcome<CreateTransferStatus> {
    Outcome {
        status,
        timestamp: 7,
        log_index: 1,
        by_earlier_attempt: false,
    }
}

#[test]
fn each_operation_accepts_only_its_own_outcomes() {
    for (operation, statuses, verdict) in [
        (Retry(7), &[Exists][..], Duplicate),
        (Retry(6), &[Exists], Wrong("retry_not_recognised")),
        (Retry(7), &[Created], Wrong("retry_not_recognised")),
        (Overdraft, &[ExceedsCredits], Declined),
        (Overdraft, &[Created], Wrong("overdraft_accepted")),
        (Payment, &[Created, Created], Applied),
        (Payment, &[Exists, LinkedEventFailed], Applied),
        (Payment, &[LinkedEventFailed, ExceedsCredits], Declined),
        (
            Payment,
            &[Created, ExceedsCredits],
            Wrong("chain_partly_applied"),
        ),
        (Hold, &[IdAlreadyFailed], Declined),
        (Capture, &[ExceedsCredits], Wrong("exceeds_credits")),
        (TopUp, &[ExceedsCredits], Wrong("exceeds_credits")),
    ] {
        let outcomes: Vec<_> = statuses.iter().copied().map(outcome).collect();
        assert_eq!(
            operation.judge(&outcomes),
            verdict,
            "{operation:?} {statuses:?}"
        );
    }
}

#[test]
fn a_server_that_accepts_everything_is_caught_at_the_documented_shares() {
    let accounts = accounts();
    let (wallets, mut rng) = (Wallets::new(accounts), StdRng::seed_from_u64(1));
    let mut wrong = BTreeMap::<_, u64>::new();
    for _ in 0..100 {
        let batch = wallets.batch(vec![opening(&accounts, 0); 1_000], &mut rng);
        assert_ne!(batch.transfers[999].flags, TransferFlags::LINKED);
        let overdrawn = |&id| {
            Some(Account {
                id,
                debits_pending: 1,
                ..Account::default()
            })
        };
        let found: Vec<_> = batch.reads.iter().map(overdrawn).collect();
        let answer = wallets.record(&batch, &[outcome(Created); 1_000], &found, Duration::ZERO);
        for (name, count) in answer.refused {
            *wrong.entry(name).or_default() += count;
        }
    }
    let report = wallets.take_report();
    for (count, expected) in [
        (wrong["retry_not_recognised"], 1_000),
        (wrong["overdraft_accepted"], 1_000),
        (wrong["wallet_overdrawn"], 11_111),
        (report.payments, 36_000),
        (report.holds, 12_500),
        (report.captures, 12_500),
    ] {
        assert!(
            count.abs_diff(expected) < expected / 8,
            "{count}, expected {expected}"
        );
    }
    assert!(wallets.lock().acknowledged.len() <= QUEUE_MAX);
}

#[test]
fn the_checksum_detects_money_in_the_wrong_wallet() {
    let accounts = accounts();
    let checksum = |misplaced| {
        let mut all = [0, 1, 2].map(|index| accounts.account(index));
        all[0].credits_posted = OPENING_BALANCE - misplaced;
        all[1].credits_posted = OPENING_BALANCE + misplaced;
        all[2].debits_posted = 2 * OPENING_BALANCE;
        let mut checksum = Checksum::default();
        all.iter().for_each(|account| checksum.add_account(account));
        checksum
    };
    let expected = Wallets::new(accounts).checksum();
    assert_eq!(checksum(0), expected);
    assert_ne!(checksum(1), expected);
}
