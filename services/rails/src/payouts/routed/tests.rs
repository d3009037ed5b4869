use super::*;
use crate::route::Config;
use crate::workflow::tests::payment;

const SECOND: u64 = 1_000 * MS_NS;
/// Monday 21 September 2026, 10:00 UTC.
const NOW: Now = 1_789_984_800 * SECOND;

fn chooser(rails: &[(&str, u64, &str)]) -> Routed {
    let entries = rails.iter().map(|(name, fee, more)| {
        format!(
            "[[rail]]\nname = \"{name}\"\nadapter = \"simulated\"\n{more}\n[rail.currencies.EUR]\namount_max = 100000\nfee = [{{ fixed = {fee} }}]\n"
        )
    });
    let registry = Registry::load(&entries.collect::<String>()).unwrap();
    let router = Router::new(&registry, Config::default(), 1).unwrap();
    Routed::new(registry, router, Worth::default())
}

/// Of a payment that was started so many seconds ago.
fn limits(waited_s: u64) -> Limits<'static> {
    Limits {
        stay: None,
        avoid: &[],
        deadline: NOW + (3_600 - waited_s) * SECOND,
    }
}

#[test]
fn a_cheap_rail_is_waited_for_as_long_as_that_costs_less_than_a_dear_one() {
    let chooser = chooser(&[("cheap", 5, ""), ("dear", 100, "")]);
    let down = Failure::new(Class::RailDown, "", "");
    for _ in 0..6 {
        chooser.learn(&payment(), "cheap", Err(&down), 1, NOW);
    }
    let waits = chooser.choose(&payment(), limits(0), NOW).unwrap_err();
    assert_eq!(waits.code, "dear");
    let asked_ms = waits.retry_after_ms.unwrap();
    assert!((1_000..=60_000).contains(&asked_ms), "{asked_ms}");
    // 95 cents are worth 19 minutes.
    let choice = chooser.choose(&payment(), limits(1_200), NOW).unwrap();
    assert_eq!(choice.rail, "dear");
    assert!(
        chooser
            .around(&payment(), "cheap", limits(0), NOW)
            .is_other_dear
    );
    assert!(
        !chooser
            .around(&payment(), "dear", limits(0), NOW)
            .is_other_dear
    );
}

#[test]
fn orders_of_which_nothing_is_heard_do_not_block_a_rail_for_ever() {
    let chooser = chooser(&[("narrow", 5, "in_flight_max = 1")]);
    chooser.choose(&payment(), limits(0), NOW).unwrap();
    let busy = chooser.choose(&payment(), limits(0), NOW).unwrap_err();
    assert_eq!(busy.class, Class::Throttled);
    let later = NOW + 601 * SECOND;
    assert!(chooser.choose(&payment(), limits(0), later).is_ok());
}

#[test]
fn a_rail_that_is_kept_for_those_who_name_it_is_no_way_out_for_others() {
    let chooser = chooser(&[("bank", 1, "only_if_named = true"), ("open", 25, "")]);
    let choose = |limits| chooser.choose(&payment(), limits, NOW);
    assert_eq!(choose(limits(0)).unwrap().rail, "open");
    let around = chooser.around(&payment(), "open", limits(0), NOW);
    assert!(!around.has_other_rail);

    let down = Failure::new(Class::RailDown, "", "");
    for _ in 0..6 {
        chooser.learn(&payment(), "open", Err(&down), 1, NOW);
    }
    let waits = choose(limits(3_000)).unwrap_err();
    assert_eq!(waits.class, Class::RailDown);
    assert_eq!(
        waits.retry_after_ms,
        Some(30_000),
        "until the other is tried"
    );
    let named = Limits {
        stay: Some("bank"),
        ..limits(0)
    };
    assert_eq!(choose(named).unwrap().rail, "bank");
}

#[test]
fn who_stays_with_a_rail_hears_what_that_one_says() {
    let chooser = chooser(&[("one", 5, ""), ("other", 5, "")]);
    let stays = Limits {
        stay: Some("one"),
        ..limits(0)
    };
    let large = Payment {
        amount: 100_001,
        ..payment()
    };
    let why = chooser.choose(&large, stays, NOW).unwrap_err();
    assert_eq!(why.class, Class::LimitExceeded);
}

#[test]
fn an_order_that_is_not_made_takes_no_place_at_its_rail() {
    let chooser = chooser(&[("narrow", 5, "in_flight_max = 1")]);
    let choose = || chooser.choose(&payment(), limits(0), NOW);
    assert!(choose().is_ok());
    assert_eq!(choose().unwrap_err().class, Class::Throttled);
    chooser.spare("narrow");
    assert!(choose().is_ok());
}

#[test]
fn payees_are_looked_for_where_they_can_have_an_account() {
    let registry = Registry::load(include_str!("../../../rails.example.toml")).unwrap();
    let router = Router::new(&registry, Config::default(), 1).unwrap();
    let chooser = Routed::new(registry, router, Worth::default());
    let partner = chooser.router().rail("partner-ledger").unwrap();
    let is_left_out = |account: &str, stay| {
        let mut payment = payment();
        payment.creditor.account = account.to_owned();
        let limits = Limits { stay, ..limits(0) };
        let question = chooser.question(&payment, limits, NOW);
        question.tried.contains(partner)
    };
    assert!(is_left_out("DE89370400440532013000", None));
    assert!(is_left_out("1001", None));
    assert!(!is_left_out("01890a5dac96774bbcceb302099a8057", None));
    assert!(!is_left_out("1001", Some("partner-ledger")));
}

#[test]
fn what_settles_on_a_friday_can_come_back_until_tuesday() {
    let hours = "calendar = { cut_offs = ['10:30'], settlement = { seconds = 9000 }, finality = { business_days = 2 } }";
    let chooser = chooser(&[("ach", 5, hours)]);
    // Friday, 19:15.
    let friday = NOW + (4 * 86_400 + 33_300) * SECOND;
    let around = chooser.around(&payment(), "ach", limits(0), friday);
    assert_eq!(around.returns_ns, 4 * 86_400 * SECOND);
}

#[test]
fn a_payment_is_divided_for_the_rails_that_it_may_take() {
    let rails = [
        ("bank", "simulated", 100_000),
        ("partner", "private", 500_000),
    ];
    let rails = rails.map(|(name, adapter, most)| {
        format!("[[rail]]\nname = \"{name}\"\nadapter = \"{adapter}\"\ncurrencies.EUR = {{ amount_max = {most} }}\n")
    });
    let registry = Registry::load(&rails.concat()).unwrap();
    let router = Router::new(&registry, Config::default(), 1).unwrap();
    let chooser = Routed::new(registry, router, Worth::default());
    // Its payee has an IBAN, which is no account of the partner's.
    for stay in [None, Some("bank")] {
        let limits = Limits { stay, ..limits(0) };
        let around = chooser.around(&payment(), "", limits, NOW);
        assert_eq!(around.amount_max, Some(100_000), "{stay:?}");
    }
}

#[test]
fn a_new_worker_knows_what_others_have_learned() {
    let rails = [("cheap", 5, ""), ("dear", 6, "")];
    let [old, new] = [(); 2].map(|()| chooser(&rails).preferring(Preference::Balanced));
    let refused = Failure::new(Class::Permanent, "", "");
    for _ in 0..20 {
        old.learn(&payment(), "cheap", Err(&refused), 1, NOW);
    }
    assert_eq!(
        new.choose(&payment(), limits(0), NOW).unwrap().rail,
        "cheap"
    );
    new.take_over(old.learned().unwrap());
    let choice = new.choose(&payment(), limits(0), NOW).unwrap();
    assert_eq!(choice.rail, "dear");
}

/// The SEPA rail of the bank files guide, and optionally an expensive rail that settles at once.
fn sepa(has_other: bool) -> Routed {
    let mut text = "[[rail]]\nname = 'sepa'\nadapter = 'sepa'\ncurrencies.EUR.amount_max = 100000\n\
        calendar = { zone = 'Europe/Amsterdam', cut_offs = ['11:00', '15:30'], settlement = { business_days = 1 } }\n\
        settings.debtor = { name = 'Example BV', account = 'NL91ABNA0417164300' }\n"
        .to_owned();
    if has_other {
        text.push_str("[[rail]]\nname = 'other'\nadapter = 'simulated'\n");
        text.push_str("currencies.EUR = { amount_max = 100000, fee = [{ fixed = 900 }] }");
    }
    let registry = Registry::load(&text).unwrap();
    let router = Router::new(&registry, Config::default(), 1).unwrap();
    Routed::new(registry, router, Worth::default())
}

#[test]
fn a_default_payout_may_settle_on_the_next_business_day() {
    // A Tuesday morning, a Friday evening, and the evening before Good Friday.
    for start in [
        "2027-01-05T08:00:00Z",
        "2027-01-08T19:00:00Z",
        "2027-03-25T19:00:00Z",
    ] {
        let time = chrono::DateTime::parse_from_rfc3339(start).unwrap();
        let now = time.timestamp_nanos_opt().unwrap() as u64;
        let day = Limits {
            deadline: now + 86_400 * SECOND,
            ..limits(0)
        };
        let usual = Payment {
            deadline_s: 86_400,
            ..payment()
        };
        assert_eq!(sepa(false).choose(&usual, day, now).unwrap().rail, "sepa");
        assert_eq!(sepa(true).choose(&usual, day, now).unwrap().rail, "sepa");
        let named = Limits {
            stay: Some("sepa"),
            ..day
        };
        assert_eq!(sepa(true).choose(&usual, named, now).unwrap().rail, "sepa");
        let large = Payment {
            amount: 150_000,
            ..usual
        };
        assert_eq!(
            sepa(false).around(&large, "", day, now).amount_max,
            Some(100_000)
        );
    }
    let urgent = sepa(false).choose(&payment(), limits(0), NOW).unwrap_err();
    assert_eq!(urgent.class, Class::CutoffMissed);
}

#[test]
fn a_payee_outside_sepa_takes_another_rail_or_fails_at_once() {
    let mut turkish = payment();
    turkish.creditor.account = "TR330006100519786457841326".to_owned();
    let week = Limits {
        deadline: NOW + 7 * 86_400 * SECOND,
        ..limits(0)
    };
    assert_eq!(
        sepa(true).choose(&turkish, week, NOW).unwrap().rail,
        "other"
    );
    let failure = sepa(false).choose(&turkish, week, NOW).unwrap_err();
    assert_eq!(failure.class, Class::InvalidDestination);
    assert!(failure.message.contains("outside SEPA"), "{failure}");
}

const NEXT_DAY: &str = "calendar = { cut_offs = ['16:00'], settlement = { business_days = 1 } }";

#[test]
fn a_preference_holds_at_every_hour_whatever_was_learned() {
    for (preference, hours, rail) in [
        (Preference::Cheapest, 24, "ach"),
        (Preference::Cheapest, 120, "ach"),
        (Preference::Cheapest, 1, "rtp"),
        (Preference::Fastest, 120, "rtp"),
    ] {
        let chooser = chooser(&[("wire", 900, ""), ("rtp", 100, ""), ("ach", 5, NEXT_DAY)])
            .preferring(preference);
        chooser.take_over(chooser.learned().unwrap());
        let payment = Payment {
            amount: 100_000,
            deadline_s: hours * 3_600,
            ..payment()
        };
        for now in (0..7 * 24).map(|hour| NOW + hour * 3_600 * SECOND) {
            let limits = Limits {
                deadline: now + u64::from(payment.deadline_s) * SECOND,
                ..limits(0)
            };
            assert_eq!(chooser.choose(&payment, limits, now).unwrap().rail, rail);
            chooser.returned(&payment, rail, now);
        }
    }
}

#[test]
fn a_preview_and_a_worker_take_the_cheapest_rail_that_meets_the_next_business_day() {
    let chooser = chooser(&[
        ("instant", 100, ""),
        ("slow", 1, "calendar.settlement.business_days = 3"),
        (
            "weekly",
            2,
            "calendar.windows = [{ days = ['Sun'], from = '08:00', to = '09:00' }]",
        ),
        ("next-day", 5, NEXT_DAY),
    ]);
    let usual = Payment {
        deadline_s: 86_400,
        ..payment()
    };
    // From Monday morning to Wednesday night, before and after each cut-off.
    for now in (0..60).map(|hour| NOW + hour * 3_600 * SECOND) {
        // A worker comes to the payout a moment after its creation.
        let limits = Limits {
            deadline: now + 86_399 * SECOND,
            ..limits(0)
        };
        assert_eq!(
            chooser.choose(&usual, limits, now).unwrap().rail,
            "next-day"
        );
        assert_eq!(
            chooser.preview(&usual, None, now).choice().unwrap().0,
            "next-day"
        );
        assert_eq!(chooser.quote(&usual, &[], now).unwrap().fee, 5);
    }
    let unfunded = ["next-day".to_owned()];
    assert_eq!(
        chooser.quote(&usual, &unfunded, NOW).unwrap().rail,
        "instant"
    );
}

#[test]
fn a_payout_that_no_rail_could_carry_is_refused() {
    let problem = |change: fn(&mut Payment)| {
        let mut payment = payment();
        change(&mut payment);
        let checked = sepa(false).check(&payment, &<_>::default());
        checked.err().map(|error| error.to_string())
    };
    assert_eq!(problem(|_| ()), None);
    assert_eq!(problem(|payment| payment.amount = 1_600_000), None);
    type Change = fn(&mut Payment);
    let cases: [(Change, &str); 5] = [
        (
            |payment| payment.amount = 1_600_001,
            "more than 16000.00 EUR",
        ),
        (
            |payment| payment.rail = Some("wire".into()),
            "no rail \"wire\"",
        ),
        (
            |payment| payment.currency = "USD".parse().unwrap(),
            "no rail for USD",
        ),
        (
            |payment| payment.creditor.account = "12345".into(),
            "requires the payee's IBAN",
        ),
        (|payment| payment.remittance = "Μάρτιος".into(), "Latin"),
    ];
    for (change, expected) in cases {
        let problem = problem(change).unwrap();
        assert!(problem.contains(expected), "{problem}");
    }
}

#[test]
fn the_cheapest_rail_is_waited_for_while_it_is_busy_and_there_is_time() {
    let chooser = chooser(&[("narrow", 5, "in_flight_max = 1"), ("dear", 100, "")])
        .preferring(Preference::Cheapest);
    let choose = |waited_s| chooser.choose(&payment(), limits(waited_s), NOW);
    assert_eq!(choose(0).unwrap().rail, "narrow");
    assert_eq!(choose(2_400).unwrap_err().code, "dear");
    assert_eq!(choose(3_300).unwrap().rail, "dear");
}

#[test]
fn an_accepted_probe_reopens_a_rail_before_it_settles() {
    let chooser = chooser(&[("only", 5, "")]);
    for _ in 0..6 {
        chooser.learn(
            &payment(),
            "only",
            Err(&Failure::new(Class::RailDown, "", "")),
            1,
            NOW,
        );
    }
    let later = NOW + 60 * SECOND;
    chooser.choose(&payment(), limits(0), later).unwrap();
    assert!(chooser.choose(&payment(), limits(0), later).is_err());
    chooser.accepted("only", later);
    assert!(chooser.choose(&payment(), limits(0), later).is_ok());
}

#[test]
fn a_chosen_deadline_outlasts_a_short_outage() {
    let chooser = chooser(&[("rtp", 100, ""), ("ach", 5, NEXT_DAY)]);
    let friday = NOW + 4 * 86_400 * SECOND;
    let payment = Payment {
        deadline_s: 36 * 3_600,
        ..payment()
    };
    let soon = friday + 600 * SECOND;
    for (until, waited_s, is_sent) in [
        (soon, 60, false),
        (soon, 300, true),
        (INDEFINITELY, 0, true),
    ] {
        let limits = Limits {
            stay: None,
            avoid: &[("rtp".to_owned(), until)],
            deadline: friday + 36 * 3_600 * SECOND,
        };
        assert_eq!(
            chooser
                .choose(&payment, limits, friday + waited_s * SECOND)
                .is_ok(),
            is_sent
        );
    }
}
