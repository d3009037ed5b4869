//! Names and refunds without end make no report or refund fail.

use super::*;

impl Client {
    pub(super) async fn open_all(&self, accounts: impl Iterator<Item = NewAccount>) {
        for accounts in Vec::from_iter(accounts).chunks(1_000) {
            let accounts = accounts.to_vec();
            let reply = call!(self, open_accounts, OpenAccountsRequest { accounts });
            assert!(reply.unwrap().results.iter().all(|it| it.status == "ok"));
        }
    }

    async fn book_all(&self, transactions: impl Iterator<Item = Transaction>) {
        for transactions in Vec::from_iter(transactions).chunks(1_000) {
            let transactions = transactions.to_vec();
            let reply = call!(
                self,
                create_transactions,
                CreateTransactionsRequest { transactions }
            );
            assert!(reply.unwrap().results.iter().all(|it| it.status == "ok"));
        }
    }

    async fn shop_usage(&self, request: v1::ListUsageRequest) -> Vec<v1::UsageRow> {
        let (mut rows, mut page) = (Vec::new(), v1::PageRequest::default());
        loop {
            let request = self.request(v1::ListUsageRequest {
                accounts: Some(v1::ReportAccounts {
                    account: "shop".into(),
                    ..Default::default()
                }),
                page: Some(page.clone()),
                ..request.clone()
            });
            let reply = self.books().list_usage(request).await.unwrap().into_inner();
            rows.extend(reply.rows);
            page.token = reply.next_page_token;
            if page.token.is_empty() {
                return rows;
            }
        }
    }
}

fn with_tokens(tokens: u64, transaction: Transaction) -> Transaction {
    Transaction {
        quantities: [("tokens".to_owned(), tokens)].into(),
        ..transaction
    }
}

#[tokio::test]
async fn usage_has_every_invented_quantity_once() {
    let (_cluster, admin) = start(1).await;
    let sale = |key| with_tokens(5, keyed(key, [pay("bank", "shop", "1")]));
    admin.book(sale("before")).await;
    let invented = |number: u64| Transaction {
        quantities: (0..8)
            .map(|name| (format!("{:032}", 8 * number + name), 1))
            .collect(),
        // Its quantities count once, also with two legs.
        ..keyed(&number.to_string(), vec![pay("wallet", "shop", "0"); 2])
    };
    admin.book_all((0..2_500).map(invented)).await;
    admin.book(sale("after")).await;

    let mut rows = admin.shop_usage(Default::default()).await;
    let own = rows.pop().unwrap();
    assert_eq!(
        (&*own.label, &*own.credits, own.transaction_count),
        ("", "2.00", 2_502)
    );
    assert_eq!(own.quantities["tokens"], "10");
    assert!(
        rows.iter()
            .all(|row| row.label == "More quantities" && row.net == "0.00")
    );
    let all = rows.iter().chain([&own]).flat_map(|row| &row.quantities);
    let mut all = Vec::from_iter(all.filter(|(name, _)| *name != "tokens"));
    all.sort();
    let names = all
        .iter()
        .map(|(name, sum)| (name.parse::<u64>().unwrap(), sum.as_str()));
    assert!(names.eq((0..20_000).map(|name| (name, "1"))));
}

#[tokio::test]
async fn reports_have_one_row_for_every_invented_group() {
    let (_cluster, admin) = start(1).await;
    // More text than one pass takes, in an order that makes it drop rows that it has begun.
    let value = |number: usize| format!("{:0>250}", number * 11 % 3_500);
    let sale = |number: usize| Transaction {
        metadata: pairs(&[("product", &value(number))]),
        ..keyed(&number.to_string(), [pay("bank", "shop", "0.01")])
    };
    let sales = (0..3_500).flat_map(|number| [number, number + 3_500]);
    admin.book_all(sales.map(sale)).await;
    let request = v1::ListUsageRequest {
        metadata_keys: vec!["product".into()],
        ..Default::default()
    };
    let rows = admin.shop_usage(request).await;
    let products = rows
        .iter()
        .map(|row| row.metadata["product"].parse::<usize>().unwrap());
    assert!(products.eq(0..3_500));
    assert!(rows.iter().all(|row| row.credits == "0.02"));
    assert_eq!(rows[3_499].balance, "70.00");

    let account = |number| NewAccount {
        metadata: pairs(&[("gl", &value(number))]),
        ..named(&format!("user:{number}"))
    };
    admin.open_all((0..3_500).map(account)).await;
    let (mut groups, mut page) = (Vec::new(), v1::PageRequest::default());
    while groups.is_empty() || !page.token.is_empty() {
        let request = admin.request(v1::ListPeriodsRequest {
            accounts: Some(v1::ReportAccounts {
                name_prefix: "user:".into(),
                account_key: "gl".into(),
                ..Default::default()
            }),
            page: Some(page.clone()),
            ..Default::default()
        });
        let reply = admin
            .books()
            .list_periods(request)
            .await
            .unwrap()
            .into_inner();
        let counted = |row: v1::PeriodRow| (row.group.parse().unwrap(), row.account_count);
        groups.extend(reply.rows.into_iter().map(counted));
        page.token = reply.next_page_token;
    }
    assert!(
        groups
            .into_iter()
            .eq((0..3_500).map(|group: usize| (group, 1)))
    );
}

#[tokio::test]
async fn many_refunds_leave_the_exact_rest_of_a_quantity() {
    let (cluster, admin) = start(1).await;
    let sale = |key| with_tokens(100, keyed(key, [pay("bank", "shop", "10")]));
    let (first, second) = (
        admin.book(sale("first")).await,
        admin.book(sale("second")).await,
    );
    let refund_of = |tokens, originals: &[&Vec<String>]| {
        let legs = Vec::from_iter(originals.iter().map(|ids| refund(&ids[0], Some("0.01"))));
        with_tokens(tokens, keyed(&uuid(crate::support::fresh_id()), legs))
    };
    for _ in 0..30 {
        admin.book(refund_of(1, &[&first])).await;
    }
    admin.book(refund_of(10, &[&first, &first])).await;
    admin.book(refund_of(20, &[&first, &second])).await;
    for is_restarted in [false, true] {
        if is_restarted {
            cluster.node(1).kill();
            cluster.node(1).start();
        }
        let admin = cluster.leader_client().await;
        for (left, originals) in [
            (40, &[&first][..]),
            (80, &[&second]),
            (140, &[&first, &second]),
        ] {
            let refusal = admin
                .transact(refund_of(left + 1, originals))
                .await
                .refusal
                .unwrap();
            assert!(
                format!("{refusal:?}").contains(&format!("only {left} of tokens")),
                "{refusal:?}"
            );
        }
    }
}

#[tokio::test]
async fn refunds_in_one_request_share_what_is_left_of_a_quantity() {
    let (_cluster, admin) = start(1).await;
    let sale = with_tokens(100, keyed("sale", [pay("bank", "shop", "10")]));
    let sale = admin.book(sale).await;
    let refund_of = |key, tokens| with_tokens(tokens, keyed(key, [refund(&sale[0], Some("1"))]));
    admin.book(refund_of("booked", 20)).await;
    let sent = [("booked", 20), ("a", 60), ("a", 60), ("b", 21), ("c", 20)];
    let reply = call!(
        admin,
        create_transactions,
        CreateTransactionsRequest {
            transactions: sent.map(|(key, tokens)| refund_of(key, tokens)).into(),
            include_transfers: false
        }
    );
    let results = reply.unwrap().results;
    let statuses = Vec::from_iter(results.iter().map(|it| it.status.as_str()));
    assert_eq!(statuses, ["ok", "ok", "ok", "refused", "ok"]);
    assert!(format!("{:?}", results[3].refusal).contains("only 20 of tokens"));
}

#[tokio::test]
async fn concurrent_refunds_share_what_is_left_of_a_quantity() {
    let (_cluster, admin) = start(1).await;
    let sale = with_tokens(100, keyed("sale", [pay("bank", "shop", "100")]));
    let sale = admin.book(sale).await;
    let (admin, sale) = (&admin, &sale[0]);
    let refunds = (0..40).map(|number| async move {
        let refund = keyed(&number.to_string(), [refund(sale, Some("1"))]);
        let transactions = vec![with_tokens(30, refund)];
        let reply = call!(
            admin,
            create_transactions,
            CreateTransactionsRequest {
                transactions,
                include_transfers: false
            }
        );
        reply.unwrap().results.remove(0)
    });
    let results = futures::future::join_all(refunds).await;
    let (booked, refused): (Vec<_>, Vec<_>) = results.iter().partition(|it| it.status == "ok");
    assert_eq!(booked.len(), 3);
    for result in refused {
        assert!(format!("{:?}", result.refusal).contains("only 10 of tokens"));
    }
    let rows = admin.shop_usage(Default::default()).await;
    assert_eq!(rows[0].quantities["tokens"], "10");
}
