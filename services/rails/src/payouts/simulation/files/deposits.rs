//! A credit reaches the right wallet or suspense, once.

use super::*;
use crate::cash::reference;

async fn site() -> Site {
    Site::sepa(&deposits_from("camt.054")).await
}

#[tokio::test(start_paused = true)]
async fn a_text_credits_a_wallet_only_if_no_other_fits() {
    let mut site = site().await;
    let reference = reference::of(AccountId(8), site.account(8).timestamp);
    let held = suspense::account(RAIL, LEDGER).0;
    let cases = [
        ("users:7\n215", held),
        ("users:7 215", held),
        ("users:7\n999", held),
        ("users:72\n15", 7215),
        ("use\nrs:7215", 7215),
        (&format!("{:x<132} users:7", ""), held),
        ("other:users:7", held),
        ("users:7\nThank you", 7),
        ("SVWZ+users:7", 7),
        ("Users:7", 7),
        ("Ref:users:7", 7),
        ("'users:7'", 7),
        ("Top-up „users:7“.", 7),
        ("‘users:7’", 7),
        ("« users:7 »", 7),
        ("[{users:7}]", 7),
        ("&lt;users:7&gt;", 7),
        ("「users:7」", 7),
        ("Ref:'users:7'", 7),
        ("wallet 'users:7'", 7),
        (&format!("'{reference}'"), 8),
        ("'users:7 215'", held),
        ("'users:7\n215'", held),
        ("users:7'215", held),
        ("other:'users:7'", held),
        ("'users:7' [users:8]", held),
        ("(7)", held),
        (&format!("{}\n{}", &reference[..9], &reference[9..]), 8),
        (&reference[..23], held),
        (&format!("{reference} users:7"), held),
        (
            &reference::of(AccountId(8), site.account(7).timestamp),
            held,
        ),
    ];
    for (cents, (text, account)) in (25_000..).zip(cases) {
        let before = site.balance(account);
        site.post(&[credit(cents, text)]).await;
        assert_eq!(site.balance(account) - before, cents.into(), "{text:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_interim_item_is_booked_when_it_is_final() {
    let mut site = Site::new(0, true, &deposits_from("bai2")).await;
    site.read(formats::bai2(
        site.bank.day,
        None,
        &[Entry {
            reference: "INTERIM".into(),
            ..credit(25_000, "users:7")
        }],
    ))
    .await;
    site.end_day().await;
    site.bank.post(credit(25_000, "users:7"));
    site.assert_ends_with(125_000, &[]).await;
}

#[tokio::test(start_paused = true)]
async fn a_rejected_payout_that_is_credited_back_unmarked_is_no_deposit() {
    for (remittance, rejected_at) in [("", 0), ("", 1), ("Payout users:7", 2)] {
        let mut site = site().await;
        site.start(
            1,
            Payment {
                remittance: remittance.into(),
                ..site.payment(1)
            },
        )
        .await;
        let (file, orders) = site.send().await;
        let entries = [
            vec![Entry {
                file: file.clone(),
                ..credit(-10_000, "")
            }],
            vec![credit(10_000, "Payout users:7")],
            vec![],
        ];
        for (at, entries) in entries.iter().enumerate() {
            if at == rejected_at {
                site.read(formats::rejection(&file, &orders[0], "AC04"))
                    .await;
            }
            site.post(entries).await;
        }
        // Without the payout's own text, it could also be a deposit.
        let credits = suspense::list_in(&*site.world.ledger).await.unwrap();
        assert_eq!(credits.len(), usize::from(remittance.is_empty()));
        site.end_day().await;
        for credit in credits {
            suspense::clear_in(
                &*site.world.ledger,
                farthing_client::parse_id(&credit.id).unwrap(),
                None,
            )
            .await
            .unwrap();
        }
        site.assert_ends_with(100_000, &[]).await;
    }
}

#[tokio::test(start_paused = true)]
async fn credits_that_share_an_entry_reference_are_all_booked() {
    let mut site = site().await;
    for (transaction, text) in [("T1", "users:7"), ("T2", "users:8"), ("T3", "users:7")] {
        site.post(&[Entry {
            reference: "SAME".into(),
            transaction: transaction.into(),
            ..credit(25_000, text)
        }])
        .await;
    }
    assert_eq!((site.balance(7), site.balance(8)), (150_000, 125_000));
    site.assert_ends_with(150_000, &[]).await;
}

#[tokio::test(start_paused = true)]
async fn a_deposit_keeps_its_identity_across_a_restore() {
    let mut site = site().await;
    let backup = site.world.backup();
    let last = |site: &Site| Transfer {
        timestamp: 0,
        ..lock(&site.world.ledger.state)
            .transfers()
            .last()
            .unwrap()
            .transfer
    };
    site.post(&[credit(25_000, "users:7")]).await;
    let before = last(&site);
    site.world.restore(&backup);
    site.restart().await;
    site.assert_ends_with(125_000, &[]).await;
    assert_eq!(last(&site), before);
    assert_ne!(before.user_data_64, 0);
}

#[tokio::test(start_paused = true)]
async fn a_large_credit_without_text_does_not_hold_up_a_deposit() {
    let mut site = site().await;
    site.post(&[credit(500_000, "")]).await;
    site.post(&[credit(2_000, "users:7")]).await;
    assert_eq!((site.balance(7), site.in_suspense()), (102_000, 500_000));
}

#[tokio::test(start_paused = true)]
async fn a_reversed_deposit_is_an_exception_with_its_wallet() {
    let mut site = site().await;
    site.post(&[credit(25_000, "users:7")]).await;
    site.post(&[
        Entry {
            mark: Mark::Reversal,
            ..credit(-25_000, "users:7")
        },
        credit(100, "users:7"),
    ])
    .await;
    site.assert_ends_with(125_100, &[-25_000]).await;
    let exception = site.proof().await.exceptions.remove(0);
    assert_eq!(exception.account, Some(farthing_client::format_id(7)));
    site.resolve(&exception.id, Resolution::Account(AccountId(7)))
        .await
        .unwrap();
    site.assert_ends_with(100_100, &[]).await;
}

#[tokio::test(start_paused = true)]
async fn the_statement_decides_about_a_possible_duplicate() {
    for is_real in [true, false] {
        let mut site = site().await;
        site.post(&[credit(2_000, "users:7")]).await;
        let copy = [Entry {
            reference: "COPY".into(),
            day: site.bank.day,
            ..credit(2_000, "users:7")
        }];
        if is_real {
            site.post(&copy).await
        } else {
            site.read(formats::camt054(&copy)).await
        }
        assert_eq!(site.in_suspense(), 2_000);
        site.end_day().await;
        assert_eq!(site.balance(7), if is_real { 104_000 } else { 102_000 });
    }
}

#[tokio::test(start_paused = true)]
async fn a_strangers_credit_does_not_hide_a_debit_for_a_rejected_order() {
    for deposits in [true, false] {
        let mut site = if deposits {
            site().await
        } else {
            Site::sepa("").await
        };
        let (file, order) = site.pay(1).await;
        site.read(formats::rejection(&file, &order, "AC04")).await;
        site.post(&[entry_for(&order, -10_000, Mark::None)]).await;
        site.end_day().await;
        site.post(&[credit(10_000, "Invoice 12")]).await;
        site.assert_ends_with(
            100_000,
            if deposits {
                &[-10_000]
            } else {
                &[-10_000, 10_000]
            },
        )
        .await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_statement_that_arrives_after_its_remainder_was_booked_credits_nothing_again() {
    let mut site = Site::sepa(&deposits_from("camt.053")).await;
    site.bank.post(credit(3_000, "users:7"));
    site.bank.close_day();
    let missing = site.bank.reports().pop().unwrap();
    site.end_day().await;
    proof::accept_remainder_in(&*site.world.ledger, RAIL, site.world.clock.now())
        .await
        .unwrap();
    site.resolve(
        &site.proof().await.exceptions[0].id,
        Resolution::Account(AccountId(7)),
    )
    .await
    .unwrap();
    site.assert_ends_with(103_000, &[]).await;
    site.read(missing).await;
    site.assert_ends_with(103_000, &[-3_000]).await;
    assert_eq!(site.in_suspense(), 3_000);
}

#[tokio::test(start_paused = true)]
async fn a_reversed_credit_leaves_suspense() {
    let mut site = site().await;
    site.post(&[credit(8_192, "one"), credit(8_192, "other")])
        .await;
    site.end_day().await;
    site.post(&[Entry {
        mark: Mark::Reversal,
        ..credit(-8_192, "one")
    }])
    .await;
    site.assert_ends_with(100_000, &[]).await;
    let left = suspense::list_in(&*site.world.ledger).await.unwrap();
    assert_eq!(
        (left.len(), left[0].remittance.as_str(), site.in_suspense()),
        (1, "other", 8_192)
    );
}

#[tokio::test(start_paused = true)]
async fn upper_case_does_not_choose_between_names_that_differ_in_case() {
    let mut site = site().await;
    let account = Account {
        id: AccountId(9),
        ledger: LEDGER,
        code: 10,
        ..Account::default()
    };
    site.command(&Command::Open(OpenAccount {
        account,
        name: Some(Name {
            text: "useRs:7",
            hash: 0,
        }),
        ..OpenAccount::default()
    }));
    site.post(&[credit(1, "USERS:7"), credit(2, "USERS:8")])
        .await;
    assert_eq!((site.in_suspense(), site.balance(8)), (1, 100_002));
}
