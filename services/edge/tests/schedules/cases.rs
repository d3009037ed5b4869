//! What schedules meet too seldom, one case each. The ledger is not needed: it says yes, or what the case is about.

use farthing_edge::{
    AllowanceId, Answer, Cap, Engine, Found, Items, Moment, Now, Outcome, Refusal, Settings, Terms,
};
use farthing_ledger::{AccountId, CreateTransferStatus, Transfer, TransferFlags, TransferId};

const S: u64 = 1_000_000_000;
const LEDGER: u32 = 840;

struct Case {
    engine: Engine,
    ids: u128,
    /// Seconds since it began.
    at_s: u64,
}

impl Case {
    fn new(change: impl FnOnce(&mut Settings)) -> Self {
        let mut settings = Settings::new("berlin");
        change(&mut settings);
        Self {
            engine: Engine::new(settings, None),
            ids: 1 << 90,
            at_s: 1,
        }
    }

    fn now(&self) -> Now {
        let ns = self.at_s * S;
        Now {
            moment: Moment { boot: 1, ns },
            unix_ns: 1_700_000_000 * S + ns,
        }
    }

    fn allow(&mut self, terms: &Terms) -> (AllowanceId, u64) {
        let now = self.now();
        let allowed = self.engine.allow(terms.clone(), Found::default(), &now);
        allowed.unwrap()
    }

    fn begin(&mut self, id: AllowanceId) -> Option<Items> {
        self.ids += 1 << 40;
        let now = self.now();
        self.engine.begin(id, &now, self.ids)
    }

    fn finish(&mut self, id: AllowanceId, outcome: Outcome) -> usize {
        let now = self.now();
        self.engine.finish(id, outcome, &now).apart.len()
    }

    /// Has funds reserved on these terms.
    fn reserve(&mut self, terms: &Terms) -> (AllowanceId, u64) {
        let (id, epoch) = self.allow(terms);
        assert!(self.begin(id).is_some());
        self.finish(id, Outcome::Applied { reserved: 1_000 });
        (id, epoch)
    }

    fn pay(&mut self, payer: u128, payee: u128) -> Answer {
        self.ids += 1 << 40;
        let transfer = Transfer {
            id: TransferId(self.ids),
            debit_account_id: AccountId(payer),
            credit_account_id: AccountId(payee),
            amount: 1,
            ledger: LEDGER,
            code: 1,
            ..Transfer::default()
        };
        let now = self.now();
        self.engine.decide(&transfer, None, &now).0
    }
}

fn terms(payer: u128) -> Terms {
    Terms {
        amount_min: 1_000,
        valid_s: 60,
        ..Terms::new(payer, LEDGER, 1_000)
    }
}

#[test]
fn what_is_allowed_again_while_it_is_given_back_is_open() {
    let mut case = Case::new(|_| {});
    let (id, epoch) = case.reserve(&terms(1));
    case.engine.release(farthing_edge::Selected::All);
    assert!(case.begin(id).is_some());
    let (_, again) = case.allow(&terms(1));
    assert_ne!(epoch, again, "rights that were given before are over");
    assert!(!case.engine.honours(AccountId(1), LEDGER, epoch));
    assert!(case.engine.honours(AccountId(1), LEDGER, again));
    case.finish(id, Outcome::Applied { reserved: 0 });
    assert!(case.begin(id).is_some(), "it reserves again");
    case.finish(id, Outcome::Applied { reserved: 1_000 });
    assert!(case.pay(1, 2).is_accepted());
}

#[test]
fn other_terms_change_neither_a_turn_that_was_sent_nor_what_is_reserved() {
    let mut case = Case::new(|_| {});
    let (id, _) = case.reserve(&terms(1));
    assert!(case.pay(1, 2).is_accepted());
    let sent = case.begin(id).unwrap();
    let now = case.now();
    case.engine.unanswered(id, &now);
    let longer = Terms {
        valid_s: 600,
        net: true,
        ..terms(1)
    };
    case.allow(&longer);
    assert_eq!(case.begin(id).unwrap(), sent);
    case.engine.unanswered(id, &now);
    // The ledger gives the old reservation back as it was agreed then.
    case.at_s += 61;
    assert!(!case.pay(1, 2).is_accepted());
}

#[test]
fn one_allowance_leaves_places_for_others() {
    let mut case = Case::new(|settings| settings.unsettled_max = 10);
    case.reserve(&terms(1));
    case.reserve(&terms(2));
    let accepted = (0..20).filter(|_| case.pay(1, 3).is_accepted()).count();
    assert_eq!(accepted, 5);
    assert!(case.pay(2, 3).is_accepted());
    let Answer::Refused { why, .. } = case.pay(1, 3) else {
        panic!("it has half of all places");
    };
    assert_eq!(why, Refusal::Overloaded);
}

#[test]
fn with_net_nothing_is_forgotten_that_may_be_asked_again() {
    let mut case = Case::new(|settings| settings.remembered_max = 5);
    case.reserve(&terms(1));
    case.reserve(&Terms {
        net: true,
        ..terms(2)
    });
    let accepted = (0..20).filter(|_| case.pay(2, 3).is_accepted()).count();
    assert_eq!(accepted, 5);
    assert!(case.pay(1, 3).is_accepted(), "the ledger knows this one");
    case.at_s += 11;
    assert!(case.pay(2, 3).is_accepted());
}

#[test]
fn accepted_payments_wait_for_a_frozen_payer() {
    use CreateTransferStatus as Status;
    let mut case = Case::new(|_| {});
    let (id, _) = case.reserve(&terms(1));
    assert!(case.pay(1, 2).is_accepted());
    let is_due = |case: &mut Case| {
        let now = case.now();
        case.engine.due(&now, usize::MAX) == [id]
    };
    for (outcome, pauses) in [
        // The payment is refused, and then the hold in its place.
        (
            Outcome::Refused(1, Status::DebitAccountAlreadyClosed),
            false,
        ),
        (Outcome::Refused(1, Status::DebitAccountAlreadyClosed), true),
        (Outcome::Refused(0, Status::PendingTransferExpired), false),
        (Outcome::Each(vec![Status::IdAlreadyFailed]), false),
    ] {
        assert!(case.begin(id).is_some());
        assert_eq!(case.finish(id, outcome), 0);
        assert!(!case.pay(1, 2).is_accepted());
        case.at_s += 1;
        assert_eq!(is_due(&mut case), !pauses);
        case.at_s += 30;
        assert!(is_due(&mut case));
    }
    let sent = case.begin(id).unwrap().transfers;
    assert_eq!(
        (sent.len(), sent[0].credit_account_id.0, sent[0].amount),
        (1, 2, 1)
    );
    case.finish(id, Outcome::Each(vec![Status::Created]));
    assert_eq!(case.engine.unsettled_count(), 0);
}

#[test]
fn payments_to_nobody_are_refused_together() {
    let mut case = Case::new(|_| {});
    let (id, _) = case.reserve(&terms(1));
    for payee in [2, 99, 2, 99, 99] {
        assert!(case.pay(1, payee).is_accepted());
    }
    let sent = case.begin(id).unwrap().transfers;
    let nobody = sent.iter().position(|it| it.credit_account_id.0 == 99);
    let refused = CreateTransferStatus::CreditAccountNotFound;
    let mut listed = case.finish(id, Outcome::Refused(nobody.unwrap(), refused));
    while case.engine.unsettled_count() > 0 {
        let sent = case.begin(id).unwrap().transfers;
        assert!(sent.iter().all(|it| it.credit_account_id.0 != 99));
        listed += case.finish(id, Outcome::Applied { reserved: 1_000 });
    }
    assert_eq!(listed, 3);
}

/// What is accepted when it is old enough, what lacks funds at once, renewals a few at a time: decisions wait while it is looked for.
#[test]
fn every_allowance_comes_up_in_time_and_never_all_of_them() {
    let mut case = Case::new(|_| {});
    let all: Vec<AllowanceId> = (1..=1_000)
        .map(|payer| case.reserve(&terms(payer)).0)
        .collect();
    let due = |case: &mut Case, ms: u64| {
        let ns = ms * 1_000_000;
        let moment = Moment { boot: 1, ns };
        let unix_ns = 1_700_000_000 * S + ns;
        case.engine.due(&Now { moment, unix_ns }, usize::MAX)
    };
    assert_eq!(due(&mut case, 1_500), []);
    case.at_s = 10;
    assert!(case.pay(7, 2_000).is_accepted());
    for ms in (10_000..11_000).step_by(10) {
        assert_eq!(due(&mut case, ms), [], "{ms}");
    }
    assert_eq!(due(&mut case, 11_000), [all[6]]);
    case.at_s = 11;
    assert!(case.begin(all[6]).is_some());
    case.finish(all[6], Outcome::Applied { reserved: 1_000 });

    case.at_s = 12;
    assert_eq!(due(&mut case, 12_000), []);
    for _ in 0..999 {
        assert!(case.pay(800, 2_000).is_accepted());
    }
    assert_eq!(due(&mut case, 12_010), [all[799]], "little is left");

    // Half of their time is over.
    let mut seen = std::collections::BTreeSet::new();
    for ms in (31_000..=31_250).step_by(10) {
        let due = due(&mut case, ms);
        assert!(ms == 31_000 || due.len() <= 50, "{} at {ms}", due.len());
        seen.extend(due);
    }
    assert_eq!(
        seen.len(),
        all.len() - 1,
        "all but the one that was renewed"
    );
}

#[test]
fn payments_to_nobody_do_not_keep_funds_from_being_reserved_anew() {
    let mut case = Case::new(|_| {});
    let (id, _) = case.reserve(&terms(1));
    assert!(case.pay(1, 2).is_accepted());
    for nobody in 100..150 {
        assert!(case.pay(1, nobody).is_accepted());
    }
    let mut refused = 0;
    while case.engine.unsettled_count() > 0 {
        let sent = case.begin(id).unwrap().transfers;
        let mut payees = sent.iter().map(|it| it.credit_account_id.0);
        let outcome = match payees.position(|payee| (100..150).contains(&payee)) {
            Some(at) => Outcome::Refused(at, CreateTransferStatus::CreditAccountNotFound),
            None => Outcome::Applied { reserved: 1_000 },
        };
        let is_refused = matches!(outcome, Outcome::Refused(..));
        refused = if is_refused { refused + 1 } else { 0 };
        assert!(refused < 2, "the reservation grows old");
        case.finish(id, outcome);
    }
}

#[test]
fn who_was_replaced_keeps_reserved_what_one_turn_does_not_pay() {
    let mut case = Case::new(|_| {});
    let (id, _) = case.allow(&Terms::new(1, LEDGER, 2_000));
    assert!(case.begin(id).is_some());
    case.finish(id, Outcome::Applied { reserved: 2_000 });
    for _ in 0..1_200 {
        assert!(case.pay(1, 2).is_accepted());
    }
    assert!(case.begin(id).is_some());
    case.finish(id, Outcome::Superseded);
    let sent = case.begin(id).unwrap().transfers;
    let last = sent.last().unwrap();
    assert!(last.flags.contains(TransferFlags::PENDING));
    assert_eq!(last.amount, 200);
}

#[test]
fn shorter_terms_count_from_when_the_ledger_may_have_them() {
    let mut case = Case::new(|_| {});
    let (id, _) = case.reserve(&terms(1));
    case.allow(&Terms {
        valid_s: 2,
        grace_s: 2,
        ..terms(1)
    });
    assert!(case.begin(id).is_some());
    let now = case.now();
    case.engine.unanswered(id, &now);
    assert!(case.pay(1, 2).is_accepted());
    case.at_s += 5;
    assert!(!case.pay(1, 2).is_accepted(), "it may be given back by now");
}

#[test]
fn what_is_over_a_cap_does_not_go_to_the_ledger_for_want_of_funds() {
    let mut case = Case::new(|_| {});
    let cap = Cap {
        window_s: 3_600,
        amount: 3,
    };
    let (id, _) = case.allow(&Terms {
        caps: vec![cap],
        ..terms(1)
    });
    assert!(case.begin(id).is_some());
    case.finish(id, Outcome::Applied { reserved: 3 });
    assert!((0..3).all(|_| case.pay(1, 2).is_accepted()));
    let Answer::Refused { why, .. } = case.pay(1, 2) else {
        panic!("nothing is left");
    };
    assert_eq!(why, Refusal::OverCap);
}

#[test]
fn a_right_that_was_taken_back_is_none_to_the_accounts_next_allowance() {
    let mut case = Case::new(|_| {});
    let (_, stolen) = case.reserve(&Terms {
        name: "food".into(),
        ..terms(1)
    });
    case.at_s += 1;
    case.reserve(&terms(1));
    case.engine.release(farthing_edge::Selected::All);
    let (_, epoch) = case.allow(&terms(1));
    assert!(case.engine.honours(AccountId(1), LEDGER, epoch));
    assert!(!case.engine.honours(AccountId(1), LEDGER, stolen));
}
