//! The archiving settings, and what a seal does to requests that refer to older transfers.

use farthing_ledger::archive::{
    ARCHIVED, ORIGINAL_ARCHIVED, SETTING_ARCHIVED, SETTING_RETENTION, SETTING_SEALED,
    SETTING_SEALED_TIME,
};
use farthing_ledger::custody::{OWED_CODE, TRANSIT_CODE};
use farthing_ledger::{Setting, SettingStatus};

use super::*;

const OUT_OF_RANGE: u32 = SettingStatus::ValueOutOfRange.code();
const REPEATED: u32 = BillingStatus::Repeated.code();

impl World {
    fn set(&mut self, setting: u32, value: u64) -> u32 {
        let item = Setting {
            setting,
            reserved: 0,
            value,
        };
        self.submit(self.request().settings(&[item]))[0]
    }

    /// Seals everything so far. Waiting ends the log entry before the seal, and the one that contains it.
    fn seal(&mut self) {
        let clock = self.state.clock();
        self.wait(1);
        assert_eq!(self.set(SETTING_SEALED_TIME, clock.timestamp + 1), 0);
        assert_eq!(self.set(SETTING_SEALED, clock.sequence), 0);
        self.wait(1);
    }

    fn resend(&mut self, transfer: Transfer) -> u32 {
        let item = Transfer {
            timestamp: 0,
            ..transfer
        };
        self.submit(self.request().transfers(&[item]))[0]
    }

    /// Sends a plain transfer, and returns it as stored.
    #[track_caller]
    fn booked(&mut self, transfer: Transfer) -> Transfer {
        assert_eq!(self.plain(&[transfer]), 0);
        self.last()
    }
}

#[test]
fn the_settings_need_feature_level_4() {
    for (level, status) in [(3, OUT_OF_RANGE), (4, 0)] {
        let mut world = World::at_level(level, 100);
        for setting in SETTING_RETENTION..=SETTING_ARCHIVED {
            assert_eq!(world.set(setting, 1), status, "{setting} at level {level}");
            assert_eq!(world.state.setting(setting), (status == 0).then_some(1));
        }
    }
}

#[test]
fn the_seal_and_the_archive_only_rise_and_stay_in_the_past() {
    let mut world = World::new(100);
    let clock = world.state.clock();
    for (setting, value, status) in [
        (SETTING_ARCHIVED, 1, OUT_OF_RANGE),
        (SETTING_SEALED, clock.sequence + 1, OUT_OF_RANGE),
        (SETTING_SEALED_TIME, 2 * NS_PER_S, OUT_OF_RANGE),
        (SETTING_SEALED, clock.sequence, 0),
        (SETTING_SEALED, clock.sequence, 0),
        (SETTING_SEALED, clock.sequence - 1, OUT_OF_RANGE),
        (SETTING_SEALED_TIME, clock.timestamp + 1, 0),
        (SETTING_SEALED_TIME, clock.timestamp, OUT_OF_RANGE),
        (SETTING_ARCHIVED, clock.sequence + 1, OUT_OF_RANGE),
        (SETTING_ARCHIVED, clock.sequence, 0),
        (SETTING_ARCHIVED, clock.sequence - 1, OUT_OF_RANGE),
        (SETTING_RETENTION, 60, 0),
        (SETTING_RETENTION, 0, 0),
    ] {
        let before = world.state.setting(setting);
        assert_eq!(world.set(setting, value), status, "{setting} = {value}");
        let expected = if status == 0 { Some(value) } else { before };
        assert_eq!(world.state.setting(setting), expected);
    }
}

#[test]
fn an_archived_id_or_key_is_not_applied_again() {
    let mut world = World::new(100);
    let old = world.booked(payment(WALLET, REVENUE, 10));
    let keyed = charge(20).keyed(world.id());
    assert_eq!(world.batch([keyed.clone()])[0], 0);
    let too_much = payment(WALLET, REVENUE, 1_000);
    assert_eq!(world.plain(&[too_much]), DECLINED);
    let id = TransferId(world.last_id);
    world.seal();
    let new = world.booked(payment(WALLET, REVENUE, 5));

    assert_eq!(world.resend(old), ARCHIVED);
    assert_eq!(world.resend(Transfer { amount: 1, ..old }), ARCHIVED);
    assert_eq!(world.batch([keyed])[0], REPEATED);
    assert_eq!(
        world.resend(Transfer { id, ..too_much }),
        Status::IdAlreadyFailed.code()
    );
    assert_eq!(world.resend(new), Status::Exists.code());
    assert_eq!((world.balance(WALLET), world.last()), (65, new));
}

#[test]
fn a_refund_or_settlement_of_an_archived_transfer_leaves_its_key_unused() {
    let mut world = World::new(100);
    let paid = world.ok(charge(10));
    let expired = world.ok(hold(20, 1));
    let captured = world.ok(hold(5, 0));
    world.booked(post(&captured, 5));
    world.wait(2);
    world.seal();
    let rest = Transfer {
        pending_id: captured.id,
        ..payment(WALLET, REVENUE, 3)
    };
    for order in [
        Order::refund(&paid, 10),
        Order::refund(&paid, 10).incurred(),
        Order::settle(&expired, 25),
        Order::settle(&expired, 25).incurred(),
        Order::book(&[payment(WALLET, REVENUE, 1), void(&expired)]),
        Order::book(&[rest])
            .with(|options| options.settles = 1)
            .incurred(),
    ] {
        let (key, balance) = (world.id(), world.balance(WALLET));
        assert_eq!(world.batch([order.keyed(key)])[0], ORIGINAL_ARCHIVED);
        assert_eq!(world.balance(WALLET), balance);
        assert!(world.row(Row::Declined(key)).is_empty());
        assert_eq!(world.batch([charge(1).keyed(key)])[0], 0);
    }
    for item in [post(&captured, 5), void(&expired)] {
        assert_eq!(world.plain(&[item]), ORIGINAL_ARCHIVED);
        assert_eq!(world.state.transfer(TransferId(world.last_id)), None);
    }
    assert_eq!(world.balance(WALLET), 79);
}

#[test]
fn a_hold_that_is_open_at_the_seal_is_archived_only_by_a_seal_after_its_end() {
    let mut world = World::new(100);
    let [posted, voided, expired] = [0, 0, 10].map(|timeout| world.booked(pending(20, timeout)));
    world.seal();
    assert_eq!(world.resend(posted), Status::Exists.code());
    let capture = world.booked(post(&posted, 15));
    world.booked(void(&voided));
    world.wait(10);
    assert_eq!(world.balance(WALLET), 85);

    for transfer in [posted, voided, expired, capture] {
        assert_eq!(world.resend(transfer), Status::Exists.code());
    }
    assert_eq!(
        world.plain(&[void(&posted)]),
        Status::PendingTransferAlreadyPosted.code()
    );
    world.all([Order::settle(&expired, 7), Order::refund(&capture, 5)]);
    assert_eq!(world.balance(WALLET), 83);

    world.seal();
    for transfer in [posted, voided, expired, capture] {
        assert_eq!(world.resend(transfer), ARCHIVED);
    }
}

#[test]
fn a_sealed_grant_is_spent_revoked_and_swept() {
    let mut world = World::new(0);
    let expiring = world.ok(grant(30, 60));
    let revoked = world.ok(grant(20, HOUR_S));
    world.seal();
    assert!(!world.state.is_archived(expiring.id));
    world.ok(charge(10));
    assert_eq!(world.ok(Order::revoke(&revoked)).amount, 20);
    world.wait(60);
    assert_eq!((world.sweep(), world.balance(WALLET)), (20, 0));
}

#[test]
fn the_transfers_of_payout_accounts_are_never_archived() {
    for code in TRANSIT_CODE - 1..=OWED_CODE + 1 {
        let mut world = World::new(100);
        let account = world.open(code);
        let paid = world.booked(payment(BANK, account, 10));
        let returned = world.booked(payment(account, BANK, 1));
        world.seal();
        let (repeat, refund) = match code {
            TRANSIT_CODE..=OWED_CODE => (Status::Exists.code(), 0),
            _ => (ARCHIVED, ORIGINAL_ARCHIVED),
        };
        assert_eq!(world.resend(paid), repeat, "{code}");
        assert_eq!(world.resend(returned), repeat, "{code}");
        assert_eq!(world.send(Order::refund(&paid, 4)), refund, "{code}");
    }
}
