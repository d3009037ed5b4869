//! A cluster with two accounts, and what is asked of it again and again.

use farthing_proto::v1::{self, ListTransfersRequest, PageRequest, TransferFilter};

use crate::support::{Client, Cluster, eventually, transfer, uuid};

pub(crate) struct World {
    pub(crate) client: Client,
    pub(crate) usd: u32,
    pub(crate) a: u128,
    pub(crate) b: u128,
    pub(crate) cluster: Cluster,
}

impl World {
    pub(crate) async fn new(nodes: u64) -> Self {
        let cluster = Cluster::start(nodes);
        let client = cluster.leader_client().await;
        let (usd, a, b) = client.two_accounts().await;
        // A majority serves before the last founder has heard who leads.
        for node in cluster.nodes() {
            let read = || async { node.client().lookup_accounts(&[a]).await.ok() };
            eventually("a read at every node", read).await;
        }
        Self {
            client,
            usd,
            a,
            b,
            cluster,
        }
    }

    /// So many transfers of 0.01, 0.02 ... from `a` to `b`, with codes 1 and 2 in turn; the last log index.
    pub(crate) async fn pay(&self, count: u32) -> u64 {
        let items: Vec<_> = (1..=count)
            .map(|number| v1::Transfer {
                code: 1 + number % 2,
                user_data_64: u64::from(number % 3),
                ..transfer(self.a, self.b, &format!("0.{number:02}"), self.usd)
            })
            .collect();
        let results = self.client.create_transfers(&items).await.unwrap();
        assert!(results.iter().all(|result| result.status == 0));
        results[0].log_index
    }

    pub(crate) fn of_a(&self) -> TransferFilter {
        TransferFilter {
            account_id: uuid(self.a),
            ..TransferFilter::default()
        }
    }
}

pub(crate) fn page(size: u32, token: &str, reversed: bool) -> Option<PageRequest> {
    Some(PageRequest {
        size,
        token: token.to_owned(),
        reversed,
    })
}

pub(crate) async fn transfers(
    client: &Client,
    filter: &TransferFilter,
    size: u32,
    reversed: bool,
    consistency: Option<v1::Consistency>,
) -> Vec<v1::Transfer> {
    let (mut all, mut token) = (vec![], String::new());
    loop {
        let request = client.request(ListTransfersRequest {
            filter: Some(filter.clone()),
            page: page(size, &token, reversed),
            consistency,
            ..Default::default()
        });
        let reply = client
            .billing()
            .list_transfers(request)
            .await
            .unwrap()
            .into_inner();
        assert!(reply.transfers.len() <= size as usize && reply.applied_index > 0);
        all.extend(
            reply
                .transfers
                .into_iter()
                .map(|view| view.transfer.unwrap()),
        );
        token = reply.next_page_token;
        if token.is_empty() {
            return all;
        }
    }
}

pub(crate) fn ids(rows: &[v1::Transfer]) -> Vec<&str> {
    rows.iter().map(|row| row.id.as_str()).collect()
}
