//! Billing commands and rows: each has one encoding, and no count in it causes a large allocation.

use farthing_ledger::billing::legacy::{Leg, Transaction};
use farthing_ledger::billing::{
    AccountDetails, BillingEvent, Command, Name, Notes, OpenAccount, Outcome, Refunds, Setup,
    TransactionDetails, UpdateAccount,
};
use farthing_ledger::{
    Account, AccountFlags, AccountId, EntryBuilder, RequestBuilder, Transfer, TransferId,
};
use farthing_proto::api_key::{self, StoredKey};

use super::Part;
use crate::budget::within;
use crate::corpus;

pub(super) const PART: Part = Part {
    name: "billing",
    run,
    seeds,
    words: &["fk_", "\u{40}\u{0}"],
};

/// Enough for a list of 64 legs.
const ALLOCATION_BYTES_MAX: usize = 64 << 10;

fn run(bytes: &[u8]) {
    macro_rules! round_trip {
        ($($kind:ident),+) => {$(
            if let Some(value) = within(ALLOCATION_BYTES_MAX, || $kind::from_bytes(bytes)) {
                assert_eq!(value.to_bytes(), bytes);
            }
        )+};
    }
    round_trip!(
        OpenAccount,
        UpdateAccount,
        Transaction,
        AccountDetails,
        TransactionDetails,
        Outcome,
        Refunds,
        Setup
    );
    assert_eq!(
        BillingEvent::read(&[b'a'; 17], bytes).is_some(),
        AccountDetails::from_bytes(bytes).is_some()
    );
    assert_eq!(
        BillingEvent::read(&[b't'; 17], bytes).is_some(),
        TransactionDetails::from_bytes(bytes).is_some()
    );
    assert_eq!(BillingEvent::read(bytes, &[]), None);
    if let Some(key) = StoredKey::read(bytes) {
        assert_eq!(StoredKey::read(&key.write()), Some(key));
    }
    if let Some(id) = str::from_utf8(bytes).ok().and_then(api_key::id) {
        assert_eq!((id.len(), bytes.len()), (16, 84));
    }
}

fn notes() -> Notes<'static> {
    Notes {
        description: "rent",
        metadata: vec![("order", "7"), ("plan", "pro")],
    }
}

fn open() -> OpenAccount<'static> {
    OpenAccount {
        account: Account {
            flags: AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS,
            ..corpus::account(3)
        },
        fingerprint: 1,
        name: Some(Name {
            text: "users:3",
            hash: 3,
        }),
        overdraft_limit: 2_000,
        notes: notes(),
    }
}

/// Overdraws account 3 and refunds transfer 9.
fn transaction() -> Transaction<'static> {
    let leg = |debit, refund_of| Leg {
        transfer: Transfer {
            debit_account_id: AccountId(debit),
            credit_account_id: AccountId(1),
            ..corpus::transfer(0)
        },
        refund_of,
    };
    Transaction {
        id: 64,
        key: "order-7",
        legs: vec![leg(3, None), leg(2, Some(TransferId(9)))],
        notes: notes(),
        ..Transaction::default()
    }
}

fn update() -> UpdateAccount<'static> {
    UpdateAccount {
        id: 1,
        account: 3,
        overdraft_limit: Some(0),
        remove: vec!["plan"],
        set: vec![("tier", "2")],
        ..UpdateAccount::default()
    }
}

/// An entry with every kind of command, to follow those of [`corpus::entries`].
pub(super) fn entry() -> Vec<u8> {
    let commands = [
        Command::Setup(7),
        Command::Open(open()),
        Command::Legacy(transaction()),
        Command::Update(update()),
    ];
    let mut items = Vec::new();
    commands.iter().for_each(|it| it.write_to(&mut items));
    let request = RequestBuilder::new(b"client/shop")
        .billing(commands.iter().map(Command::item_count).sum(), &items);
    let mut entry = EntryBuilder::new(4_000_000_000);
    request
        .finish()
        .and_then(|it| entry.push(&it))
        .expect("a valid request");
    entry.finish()
}

fn seeds() -> Vec<Vec<u8>> {
    let key = api_key::generate(&[7; 40]);
    vec![
        open().to_bytes(),
        update().to_bytes(),
        transaction().to_bytes(),
        AccountDetails {
            name: "users:3",
            notes: notes(),
            ..AccountDetails::default()
        }
        .to_bytes(),
        TransactionDetails {
            refunds: vec![None, Some(9)],
            notes: notes(),
            ..TransactionDetails::default()
        }
        .to_bytes(),
        Outcome {
            fingerprint: 1,
            status: 54,
            leg: 1,
        }
        .to_bytes(),
        Refunds { total: Some(5) }.to_bytes(),
        Setup {
            secret: 7,
            sequence: 1,
        }
        .to_bytes(),
        StoredKey::new(&key, "client/shop".into()).write(),
        key.into_bytes(),
    ]
}
