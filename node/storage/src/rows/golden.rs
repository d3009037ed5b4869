//! Every family's rows as bytes: nodes of two versions give each other these files. A difference is a broken format, not a test to fix.
//! `REWRITE_GOLDEN=1` writes the file: only for a new version, under a new name.
#![allow(clippy::unwrap_used)]

use std::collections::BTreeSet;
use std::fmt::Write as _;

use farthing_ledger::{
    Account, AccountId, Balances, Event, EventBody, Pending, PendingStatus, Transfer, TransferId,
    TransferRow,
};
use farthing_proofs::Hash;

use super::postings::{Posting, write_value};
use super::user_data::{Field, Of};
use super::{account_times, current, events, family, history, id_lists, ids, merkle, transfers};

type Row = (&'static str, Vec<u8>, Vec<u8>);

fn rows() -> Vec<Row> {
    let account = Account {
        id: AccountId(0xa1),
        debits_posted: 1 << 70,
        ledger: 840,
        code: 1,
        timestamp: 900,
        ..Account::default()
    };
    let transfer = Transfer {
        id: TransferId(0x1f),
        debit_account_id: account.id,
        credit_account_id: AccountId(0xb2),
        amount: 1 << 70,
        user_data_128: 3 << 90,
        user_data_64: 5,
        user_data_32: 6,
        ledger: 840,
        code: 7,
        timestamp: 1_000,
        ..Transfer::default()
    };
    let row = |sequence| TransferRow {
        sequence,
        transfer,
        debit_after: account.balances(),
        credit_after: Balances::default(),
    };
    let (mut blocks, mut places) = (vec![], vec![]);
    let three = [row(7), row(8), row(10)];
    transfers::write_blocks(9, &three, &[], &mut blocks, &mut places, |_, _| ());
    let ends = places.iter().skip(1).map(|it| it.start as usize);
    let ends = ends.chain([blocks.len()]);
    let blocks = places.iter().zip(ends).map(|(at, end)| {
        let value = blocks[at.start as usize..end].to_vec();
        let key = at.first_sequence.to_be_bytes().to_vec();
        (family::TRANSFERS, key, value)
    });
    let mut rows: Vec<Row> = blocks.collect();
    let place = ids::Place::new(8, 1);
    let key = 0x1f_u128.to_be_bytes().to_vec();
    rows.push((family::IDS, key, ids::value(9, place).to_vec()));
    let mut list = vec![];
    let posting = |sequence, side, offset| Posting {
        sequence,
        side,
        offset,
    };
    write_value(9, [posting(7, 0, 0), posting(8, 1, 1)], &mut list);
    let key = history::key(0xa1, 7).to_vec();
    rows.push((family::HISTORY, key, list.clone()));
    for field in Field::ALL {
        let (key, length) = field.key(Of::Transfers, field.of_transfer(&transfer), 7);
        rows.push((field.family(), key[..length].to_vec(), list.clone()));
    }
    let created = Event {
        sequence: 4,
        timestamp: 900,
        body: EventBody::AccountCreated(account),
    };
    let mut event = vec![];
    events::write_value(5, &created, &mut event);
    rows.push((family::EVENTS, 4_u64.to_be_bytes().to_vec(), event));
    let time = account_times::value(5, 0xa1, 4).to_vec();
    rows.push((family::ACCOUNT_TIMES, 900_u64.to_be_bytes().to_vec(), time));
    let hash = merkle::value(9, &Hash([7; 32])).to_vec();
    rows.push((family::MERKLE, merkle::key(8, 3).to_vec(), hash));
    let (mut kept, mut pending) = (vec![], vec![]);
    current::write_account(&account.to_bytes(), &mut kept);
    let open = Pending {
        transfer,
        status: PendingStatus::Expired,
        sequence: 8,
    };
    current::write_pending(&open, &mut pending);
    let key = current::account_key(account.id).to_vec();
    rows.push((family::CURRENT, key, kept));
    let key = current::pending_key(transfer.id).to_vec();
    rows.push((family::CURRENT, key, pending));
    let due = current::due_key(2_000, 1_000).to_vec();
    rows.push((family::CURRENT, due, 0x1f_u128.to_le_bytes().to_vec()));
    let later = ids::Place::new(10, 0);
    let mut list = vec![];
    id_lists::write_value([(0x20, later), (3 << 90, place)].into_iter(), &mut list);
    rows.push((
        family::ID_LISTS,
        (3_u128 << 90).to_be_bytes().to_vec(),
        list,
    ));
    rows
}

#[test]
fn rows_of_version_1_are_written_as_ever() {
    let hex = |bytes: &[u8]| {
        let bytes = bytes.iter().map(|byte| format!("{byte:02x}"));
        bytes.collect::<String>()
    };
    let (mut text, mut seen) = (String::new(), BTreeSet::new());
    for (family, key, value) in rows() {
        writeln!(text, "{family} {} {}", hex(&key), hex(&value)).unwrap();
        seen.insert(family);
    }
    assert_eq!(seen, BTreeSet::from(family::ALL));
    let path = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/tests/golden/state-rows-v1.txt"
    );
    farthing_testkit::golden::check(path, text);
}
