//! The client that metered calls are sent as. Nodes check its role on every leg, which they skip for `client/admin`.

use std::sync::Arc;

use farthing_client::Client;
use farthing_client::access::{Grant, Member, Role, Verb};
use farthing_common::roles::write;
use farthing_proto::api_key::{self, RECORD_PREFIX, StoredKey};

use super::{Books, SCALE};
use crate::bench::call::PATIENCE;
use crate::connect::{failure, patiently};
use crate::failure::{Code, Failure};
use crate::output;

/// The principal of a run's calls.
#[derive(Debug)]
pub(in crate::bench) struct Caller {
    pub(in crate::bench) clients: Arc<[Client]>,
    pub(super) principal: String,
    /// The records of its role, membership and API key, in the order of their creation.
    records: Vec<String>,
}

impl Caller {
    /// Creates a role, a client and an API key for this run. An operator without `govern` sends the calls itself.
    pub(in crate::bench) async fn create(
        books: Books,
        operators: &Arc<[Client]>,
    ) -> Result<Self, Failure> {
        let operator = &operators[0];
        let mut caller = Self {
            clients: Arc::clone(operators),
            principal: identify(operator).await?,
            records: Vec::new(),
        };
        match caller.restrict(books, operator).await {
            Ok(()) => output::tell(format!(
                "bench: calling as {}, which may only charge this run's wallets",
                caller.principal
            )),
            Err(refusal) if refusal.code == Code::RequestRefused && caller.records.is_empty() => {
                output::tell(format!(
                    "bench: calling as {} with its own permissions, because it cannot create a role: {}",
                    caller.principal, refusal.what
                ));
            }
            Err(failure) => {
                caller.remove(operator).await;
                return Err(failure);
            }
        }
        Ok(caller)
    }

    /// Whether the calls have the run's own role.
    pub(super) fn is_restricted(&self) -> bool {
        !self.records.is_empty()
    }

    async fn restrict(&mut self, books: Books, operator: &Client) -> Result<(), Failure> {
        let name = books.label();
        let principal = format!("client/{name}");
        // The thread's generator is a CSPRNG that the operating system seeds.
        let key = api_key::generate(&rand::random::<[u8; 40]>());
        let key_id = api_key::id(&key).unwrap_or_default();
        let stored_key = StoredKey::new(&key, principal.clone());
        for (record, value) in [
            (format!("role/{name}"), role(books).write()),
            (principal, Member::new(vec![name], None).write()),
            (format!("{RECORD_PREFIX}{key_id}"), stored_key.write()),
        ] {
            write(operator, &record, Some(&value)).await?;
            self.records.push(record);
        }
        let mut clients = Vec::new();
        for operator in self.clients.iter() {
            let client = operator.with_api_key(&key).map_err(failure)?;
            // This also connects, so that no call waits for a handshake.
            self.principal = identify(&client).await?;
            clients.push(client);
        }
        self.clients = clients.into();
        Ok(())
    }

    /// Deletes the API key, the client and the role. A failure leaves the run's result valid, so it is only reported.
    pub(in crate::bench) async fn remove(&self, operator: &Client) {
        for record in self.records.iter().rev() {
            if let Err(failure) = write(operator, record, None).await {
                output::tell(format!("bench: cannot delete {record}: {}", failure.what));
            }
        }
    }
}

async fn identify(client: &Client) -> Result<String, Failure> {
    let billing = client.billing();
    patiently(PATIENCE, |_| {}, || billing.identify()).await
}

/// The `transfer` grant of the example application's meter: from wallets and revenue, up to one major unit a leg.
fn role(books: Books) -> Role {
    Role::new(vec![Grant {
        verbs: vec![Verb::Transfer],
        amount_max: Some(10_u128.pow(SCALE.into())),
        prefixes: Some(vec![books.wallet_prefix(), books.revenue()]),
        payees: Some(vec![books.provider()]),
        ..Grant::default()
    }])
}
