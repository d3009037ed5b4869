//! Counts how rails answer, between a worker and their adapters.

use std::collections::BTreeMap;
use std::sync::Arc;

use farthing_rails::adapter::{Adapter, Envelope, Now, Returns, Standing};
use farthing_rails::failure::{Class, Failure};
use farthing_rails::order::Order;
use farthing_rails::payee::Details;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::registry::Registry;

type Counts = Family<[(&'static str, String); 3], Counter>;

const CALLS: [&str; 2] = ["send", "ask"];
/// A refusal is an answer too.
const GIVEN: &str = "given";
/// None came in time: an order may have arrived.
const NONE: &str = "none";
/// The rail was not reached, or said that it does not work.
const DOWN: &str = "down";

/// Calls to rails by how they were answered.
#[derive(Debug, Clone, Default)]
pub struct Calls(Counts);

impl Calls {
    /// The same adapters, counted.
    #[must_use]
    pub fn count(
        &self,
        adapters: BTreeMap<String, Arc<dyn Adapter>>,
    ) -> BTreeMap<String, Arc<dyn Adapter>> {
        let counted = adapters.into_iter().map(|(rail, adapter)| {
            // What appears with its first count has not grown in the eyes of a scraper.
            for call in CALLS {
                for answer in [GIVEN, NONE, DOWN] {
                    drop(self.0.get_or_create(&labels(&rail, call, answer)));
                }
            }
            let counted = Counted {
                rail: rail.clone(),
                adapter,
                counts: self.0.clone(),
            };
            (rail, Arc::new(counted) as Arc<dyn Adapter>)
        });
        counted.collect()
    }

    pub(super) fn register(&self, registry: &mut Registry) {
        let about = "Rail calls by result: any response, including a refusal (given), timeout (none), or rail unreachable or out of service (down)";
        registry.register("rail_calls", about, self.0.clone());
    }
}

fn labels(rail: &str, call: &str, answer: &str) -> [(&'static str, String); 3] {
    [("rail", rail), ("call", call), ("answer", answer)]
        .map(|(name, value)| (name, value.to_owned()))
}

struct Counted {
    rail: String,
    adapter: Arc<dyn Adapter>,
    counts: Counts,
}

/// Counts when it is dropped, because a caller who has waited for long enough drops the call.
struct Call<'a> {
    of: &'a Counted,
    call: &'static str,
    answer: &'static str,
}

impl Drop for Call<'_> {
    fn drop(&mut self) {
        let labels = labels(&self.of.rail, self.call, self.answer);
        self.of.counts.get_or_create(&labels).inc();
    }
}

impl Counted {
    async fn hear(
        &self,
        call: &'static str,
        answer: BoxFuture<'_, Result<Standing, Failure>>,
    ) -> Result<Standing, Failure> {
        let mut call = Call {
            of: self,
            call,
            answer: NONE,
        };
        let heard = answer.await;
        call.answer = match &heard {
            Err(failure) => match failure.class {
                Class::UnknownOutcome => NONE,
                Class::Network | Class::RailDown => DOWN,
                _ => GIVEN,
            },
            Ok(_) => GIVEN,
        };
        heard
    }
}

impl Adapter for Counted {
    fn resends(&self) -> bool {
        self.adapter.resends()
    }

    fn outage(&self) -> Option<Failure> {
        self.adapter.outage()
    }

    fn recall<'a>(&'a self, order: &'a Order) -> BoxFuture<'a, ()> {
        self.adapter.recall(order)
    }

    fn file_numbers(&self, now: Now) -> Option<(String, std::ops::Range<u64>)> {
        self.adapter.file_numbers(now)
    }

    fn submit<'a>(
        &'a self,
        order: &'a Order,
        envelope: Envelope,
        now: Now,
    ) -> BoxFuture<'a, Result<Standing, Failure>> {
        self.hear(CALLS[0], self.adapter.submit(order, envelope, now))
            .boxed()
    }

    fn submit_with<'a>(
        &'a self,
        order: &'a Order,
        details: &'a Details,
        envelope: Envelope,
        now: Now,
    ) -> BoxFuture<'a, Result<Standing, Failure>> {
        self.hear(
            CALLS[0],
            self.adapter.submit_with(order, details, envelope, now),
        )
        .boxed()
    }

    fn returns(&self, now: Now) -> BoxFuture<'_, Result<Returns, Failure>> {
        self.adapter.returns(now)
    }

    fn send<'a>(&'a self, order: &'a Order, now: Now) -> BoxFuture<'a, Result<Standing, Failure>> {
        self.hear(CALLS[0], self.adapter.send(order, now)).boxed()
    }

    fn ask<'a>(&'a self, order: &'a Order, now: Now) -> BoxFuture<'a, Result<Standing, Failure>> {
        self.hear(CALLS[1], self.adapter.ask(order, now)).boxed()
    }
}
