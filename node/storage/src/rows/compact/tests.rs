#![allow(clippy::unwrap_used)]

use farthing_ledger::billing::dated;
use farthing_ledger::billing::wallet::{Draw, DrawKind, Part};
use farthing_ledger::{AccountId, Transfer};
use farthing_testkit::Random;

use super::*;

const TEXTS: [&str; 9] = [
    "call/",
    "0194d3a0-7b1c-7000-8000-00000000abcd",
    "0194D3A0-7B1C-7000-8000-00000000ABCD",
    "0194d3a07b1c7000800000000000abcd",
    "00000000-0000-0000-0000-000000000000",
    "0194d3a0-7b1c-7000-8000-00000000abc",
    "deadbeef",
    "\0\0\0\0\0\0\0\0",
    "é-",
];

fn number(random: &mut Random) -> u128 {
    let wide = u128::from(random.number()) << 64 | u128::from(random.number());
    let dated = dated::id(1_799_233_933, wide);
    random.pick(&[
        0,
        1,
        2,
        10_000,
        u128::MAX,
        1 << 127,
        wide >> 64,
        wide,
        dated,
    ])
}

fn rows(seed: u64) -> Vec<CompactRow<'static>> {
    let (random, mut sequence, mut log_index) = (&mut Random::new(seed), 0, 1);
    let mut row = |_| {
        let details = (random.below(2) == 0).then(|| {
            let texts = (0..random.below(7)).map(|_| random.pick(&TEXTS));
            texts.collect::<String>().into_bytes().into()
        });
        sequence += 1 + u64::from(details.is_some()) + u64::from(random.below(40) == 0);
        log_index += random.below(3);
        let transfer = Transfer {
            id: TransferId(number(random)),
            debit_account_id: AccountId(number(random)),
            credit_account_id: AccountId(number(random)),
            amount: number(random),
            pending_id: TransferId(number(random)),
            user_data_128: number(random),
            flags: TransferFlags(random.below(9) as u16),
            timestamp: number(random) as u64,
            ..Transfer::default()
        };
        let [debit_after, credit_after] = [(); 2].map(|()| Balances {
            debits_pending: number(random),
            debits_posted: number(random),
            credits_pending: number(random),
            credits_posted: number(random),
        });
        let mut finals = Vec::new();
        for id in [transfer.id, transfer.pending_id] {
            let part = |_| Part {
                grant: number(random),
                expires_at: random.number(),
                amount: number(random),
            };
            let draw = Draw {
                kind: DrawKind::Released,
                parts: (0..seed % 3).map(part).collect(),
                spenders: vec![random.pick(&TEXTS).to_owned()],
                ..Draw::default()
            };
            let record = Record {
                version: 1,
                timestamp: random.number(),
                value: draw.to_bytes(),
                ..Record::default()
            };
            assert!(Encoder::takes_draw(&record));
            let hold = Pending {
                transfer: Transfer { id, ..transfer },
                status: PendingStatus::Voided,
                sequence,
            };
            finals.extend([Final::Hold(hold), Final::Draw(id, record)]);
        }
        finals.retain(|_| random.below(3) == 0);
        CompactRow {
            log_index,
            details,
            row: TransferRow {
                sequence,
                transfer,
                debit_after,
                credit_after,
            },
            finals,
        }
    };
    (0..100).map(&mut row).collect()
}

fn blocks(rows: &[CompactRow<'_>], seed: u64) -> Vec<(u64, Vec<u8>)> {
    let (mut encoder, mut blocks) = (Encoder::new(seed), Vec::new());
    for row in rows {
        if encoder.ends_before(row) {
            blocks.extend(encoder.finish());
        }
        encoder.add(row);
    }
    blocks.extend(encoder.finish());
    let numbered = |(key, value)| (u64::from_be_bytes(key), value);
    blocks.into_iter().map(numbered).collect()
}

#[test]
fn rows_come_back_whatever_they_contain() {
    for seed in 0..200 {
        let rows = rows(seed);
        let blocks = blocks(&rows, seed);
        assert_eq!(blocks, self::blocks(&rows, !seed));
        let read =
            |(first, value): &(u64, Vec<u8>)| CompactBlock::read(*first, value).unwrap().rows;
        assert_eq!(Vec::from_iter(blocks.iter().flat_map(read)), rows, "{seed}");
    }
}

#[test]
fn a_part_of_a_block_has_the_same_rows() {
    for (first, value) in (0..20).flat_map(|seed| blocks(&rows(seed), seed)) {
        let whole = CompactBlock::read(first, &value).unwrap().rows;
        for wanted in (first - 1..first + SEQUENCES + 2).map(|start| start..=start + 2) {
            let expected = whole.iter().filter(|it| wanted.contains(&it.row.sequence));
            let part = CompactBlock::read_part(first, &value, wanted.clone()).unwrap();
            assert!(part.rows.iter().eq(expected), "{first}, {wanted:?}");
        }
    }
}

#[test]
fn a_run_that_starts_anywhere_cuts_its_later_blocks_in_the_same_places() {
    let rows = rows(1);
    let whole = blocks(&rows, 0);
    for start in 0..rows.len() {
        assert!(whole.ends_with(&blocks(&rows[start..], 0)[1..]));
    }
}

#[test]
fn a_block_that_is_cut_short_is_refused_and_an_altered_one_is_no_panic() {
    let (first, value) = blocks(&rows(2), 0).swap_remove(0);
    for position in 0..value.len() {
        assert_eq!(CompactBlock::read(first, &value[..position]), None);
        for byte in [0, 0x7f, 0xff] {
            let mut altered = value.clone();
            altered[position] = byte;
            drop(CompactBlock::read(first, &altered));
        }
    }
}

/// A difference is a broken format.
#[test]
fn the_stored_bytes_are_fixed() {
    let bytes = blocks(&rows(4), 0).into_iter().flat_map(|(_, value)| value);
    assert_eq!(
        xxhash_rust::xxh3::xxh3_64(&Vec::from_iter(bytes)),
        17_141_114_824_474_884_928
    );
}
