//! Verdicts across restarts, scales, seeds and the upgrade of baselines.

use std::ops::Range;

use farthing_ledger::AccountId;
use farthing_risk::{Baselines, ContextText, Model, Policy, Verdict};
use farthing_testkit::golden;
use xxhash_rust::xxh3::xxh3_128;

use crate::built_in::Customer;
use crate::common;

fn upgraded() -> Baselines {
    Baselines::new(12, 1_000, 7)
}

fn saved(baselines: &Baselines) -> Vec<u8> {
    let mut bytes = Vec::new();
    baselines.freeze().save(0, &mut bytes).unwrap();
    bytes
}

/// The verdicts on daily bursts, with new devices, approvals and evictions.
fn verdicts(baselines: &mut Baselines, numbers: Range<usize>, factor: u128) -> Vec<u8> {
    let model = Model::built_in();
    let verdicts = numbers.flat_map(|number| {
        let mut payment = common::payment(number).payment;
        let day = number as u64 / 1_000;
        payment.payer = AccountId(payment.payer.0 % 8 + u128::from(day));
        payment.amount *= factor;
        payment.timestamp =
            (20_000 + day) * 86_400_000_000_000 + number as u64 * (200_000_000 >> day);
        let device = &(number % 5).to_string();
        let context = baselines.context(&ContextText {
            device,
            network: &(number % 5 / 2).to_string(),
            country: device,
            channel: "api",
        });
        let inputs = baselines.inputs(&model, &payment, &context);
        baselines.learn(&payment, &context);
        if number % 701 == 0 {
            baselines.approve(&payment, &context);
        }
        Verdict::of(&model, &Policy::default_for(&model), &inputs).to_bytes()
    });
    verdicts.collect()
}

#[test]
fn verdicts_are_identical_at_every_scale() {
    let [two, six, nine] =
        [1, 10_000, 10_000_000].map(|factor| verdicts(&mut upgraded(), 0..8_000, factor));
    assert!(two == six && two == nine);
}

/// A difference from the golden file means that stored verdicts no longer replay.
#[test]
fn verdicts_survive_a_restart_and_never_change() {
    let mut running = upgraded();
    let first = verdicts(&mut running, 0..6_500, 1);
    let (mut restarted, _) = Baselines::load(&saved(&running)[..]).unwrap();
    assert!(verdicts(&mut running, 6_500..9_000, 1) == verdicts(&mut restarted, 6_500..9_000, 1));
    assert!(saved(&running) == saved(&restarted));
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/v2.txt");
    let [verdicts, baselines] = [first, saved(&running)].map(|bytes| xxh3_128(&bytes));
    golden::check(
        path,
        format!("verdicts {verdicts:032x}\nbaselines {baselines:032x}\n"),
    );
}

#[test]
fn an_upgrade_keeps_known_devices() {
    let mut customer = Customer::new();
    customer.baselines = Baselines::before_upgrade(100, 100, 7);
    customer.pay("phone", 1_000, 0);
    customer.pay("laptop", 1_000, 0);
    customer.baselines = Baselines::load(&saved(&customer.baselines)[..]).unwrap().0;
    customer.baselines.upgrade();
    assert_eq!(
        ["phone", "laptop", "thief"].map(|device| customer.is_familiar(device)),
        [true, true, false]
    );
}

#[test]
fn baselines_of_format_2_keep_it_until_the_upgrade() {
    let mut empty = saved(&upgraded());
    // Format 2 ends before the count and the hand of the meters.
    empty.truncate(empty.len() - 24);
    empty[4] = 2;
    empty.extend(xxh3_128(&empty).to_le_bytes());
    let (mut baselines, _) = Baselines::load(&empty[..]).unwrap();
    assert!(baselines.lacks_spending() && saved(&baselines) == empty);
    baselines.upgrade();
    assert!(saved(&baselines) == saved(&upgraded()));
}

#[test]
fn a_device_is_found_under_another_scorers_seed() {
    let text = |device| ContextText {
        device,
        ..ContextText::default()
    };
    let (mut baselines, payment) = (upgraded(), common::payment(0).payment);
    let theirs = Baselines::new(1, 1, 8).context(&text("phone"));
    baselines.learn_context(&payment, &theirs);
    let among = |device| baselines.context_among(payment.payer, &text(device), &[7, 8]);
    assert_eq!(among("phone"), theirs);
    assert_eq!(among("other"), baselines.context(&text("other")));
}
