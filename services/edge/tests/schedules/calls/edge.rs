//! An edge of these schedules: its engine, its disk and its requests to the ledger.

use std::collections::{BTreeMap, BTreeSet};

use farthing_edge::{
    Accepted, AllowanceId, Call, Engine, Items, Moment, Now, Outcome, Settings, Settlement, Terms,
};
use farthing_ledger::TransferId;
use farthing_ledger::billing::EdgeTransaction;
use farthing_ledger::edge::Directive;
use rand::Rng as _;
use rand::rngs::StdRng;

use crate::ledger::Books;

pub(super) struct Edge {
    pub(super) name: &'static str,
    pub(super) engine: Engine,
    pub(super) prefix: Option<Terms>,
    pub(super) cut_off_until: u64,
    /// Those that it has been asked for.
    pub(super) keys: BTreeSet<TransferId>,
    /// The ledger has their expired holds.
    pub(super) handed_over: BTreeSet<TransferId>,
    boot: u64,
    allowances: BTreeMap<AllowanceId, Vec<u8>>,
    /// With their details, and whether they went another way than through a turn.
    payments: BTreeMap<u64, (Accepted, Vec<u8>, bool)>,
    calls: BTreeMap<TransferId, Vec<u8>>,
    unpaid: BTreeMap<u64, Vec<u8>>,
    sent: Vec<(Items, Option<TransferId>, Vec<Directive>)>,
}

fn engine(name: &str) -> Engine {
    let mut engine = Engine::new(Settings::new(name), None);
    engine.acts_for_clients = true;
    engine
}

impl Edge {
    pub(super) fn new(name: &'static str) -> Self {
        Self {
            name,
            engine: engine(name),
            prefix: None,
            cut_off_until: 0,
            keys: BTreeSet::new(),
            handed_over: BTreeSet::new(),
            boot: 0,
            allowances: BTreeMap::new(),
            payments: BTreeMap::new(),
            calls: BTreeMap::new(),
            unpaid: BTreeMap::new(),
            sent: Vec::new(),
        }
    }

    pub(super) fn now(&self, time: u64) -> Now {
        Now {
            moment: Moment {
                boot: self.boot,
                ns: time,
            },
            unix_ns: time,
        }
    }

    pub(super) fn flush(&mut self) {
        let (calls, flush) = self.engine.take_unwritten();
        self.calls
            .extend(calls.iter().map(|call| (call.transfer.id, call.to_bytes())));
        self.engine.were_written(flush);
    }

    pub(super) fn ended(&mut self, id: TransferId) {
        self.flush();
        self.calls.remove(&id);
    }

    pub(super) fn keep(
        &mut self,
        Settlement {
            accepted, details, ..
        }: Settlement,
    ) {
        self.ended(accepted.transfer.id);
        self.payments
            .insert(accepted.sequence, (accepted, details, false));
    }

    fn save_list(&mut self) {
        for (sequence, row) in self.engine.unpaid_list().take_changed() {
            match row {
                Some(row) => self.unpaid.insert(sequence, row),
                None => self.unpaid.remove(&sequence),
            };
        }
    }

    pub(super) fn save(&mut self, id: AllowanceId) {
        self.save_list();
        match self.engine.saved(id) {
            Some(saved) => self.allowances.insert(id, saved),
            None => {
                self.engine.forget(id);
                self.allowances.remove(&id)
            }
        };
    }

    pub(super) fn crash(&mut self, time: u64, reboots: bool) {
        self.boot += u64::from(reboots);
        self.engine = engine(self.name);
        let now = self.now(time);
        for saved in self.allowances.values() {
            self.engine.restore_allowance(saved, &now).unwrap();
        }
        for (accepted, details, is_apart) in self.payments.values() {
            self.engine.restore_payment(accepted, *is_apart);
            if self.engine.is_unsettled(accepted) {
                self.engine.describe(accepted, details.clone());
            }
        }
        for (sequence, row) in &self.unpaid {
            assert!(self.engine.restore_unpaid(*sequence, row));
        }
        for row in self.calls.values() {
            self.engine.restore_call(Call::from_bytes(row).unwrap());
        }
        if let Some(terms) = &self.prefix {
            self.engine.allow_prefix(terms.clone()).unwrap();
        }
    }

    pub(super) fn listed(&mut self) -> Vec<TransferId> {
        let listed = self.engine.unpaid_list().payments();
        listed.map(|(accepted, _)| accepted.transfer.id).collect()
    }

    pub(super) fn deliver_again(&mut self, books: &mut Books, number: usize) {
        if let Some((items, base, directives)) = self.sent.get(number % self.sent.len().max(1)) {
            books.turn(items, *base, directives);
        }
    }

    #[allow(clippy::print_stdout)]
    /// One request in ten is lost, and so is one response.
    pub(super) fn take_turns(
        &mut self,
        books: &mut Books,
        time: u64,
        random: &mut StdRng,
    ) -> Vec<Outcome> {
        let (now, is_connected, mut outcomes) =
            (self.now(time), self.cut_off_until <= time, Vec::new());
        for id in self.engine.due(&now, 10) {
            let items = self.engine.begin(id, &now, random.random());
            self.flush();
            self.save(id);
            let Some(items) = items else { continue };
            let base = self.engine.asked(id).map(|(transfer, _)| transfer);
            let directives = self.engine.directives(id, &now);
            let outcome = (is_connected && random.random_bool(0.9))
                .then(|| books.turn(&items, base, &directives));
            if std::env::var_os("FARTHING_SCHEDULE").is_some() {
                let saved = String::from_utf8_lossy(&self.allowances[&id]);
                let amounts = Vec::from_iter(
                    items
                        .transfers
                        .iter()
                        .map(|it| (it.credit_account_id.0, it.amount)),
                );
                println!(
                    "{time} {}: {saved} sends {amounts:?}: {outcome:?}",
                    self.name
                );
            }
            self.sent.push((items, base, directives));
            let Some(outcome) = outcome.filter(|_| random.random_bool(0.9)) else {
                self.engine.unanswered(id, &now);
                continue;
            };
            let account = self.engine.wallet_to_see(id);
            let astray = self.engine.finish(id, outcome.clone(), &now);
            if let (Outcome::Applied { .. }, Some(account), Some(base)) = (&outcome, account, base)
            {
                self.engine
                    .see_wallet(id, books.wallet(account), &books.credit_of(base), &now);
            }
            let renamed = astray.renamed.into_iter().map(|it| (it, false));
            for (accepted, is_apart) in
                renamed.chain(astray.apart.into_iter().map(|it| (it.0, true)))
            {
                let row = self.payments.get_mut(&accepted.sequence).unwrap();
                (row.0, row.2) = (accepted, is_apart);
            }
            self.save(id);
            outcomes.push(outcome);
        }
        if is_connected {
            self.retry(books, &now, random);
        }
        outcomes
    }

    fn retry(&mut self, books: &mut Books, now: &Now, random: &mut StdRng) {
        let attempts = self
            .engine
            .unpaid_list()
            .due(self.name, now, || random.random());
        self.save_list();
        for attempt in attempts {
            let (statuses, found) = books.attempt(&attempt);
            if random.random_bool(0.9) {
                self.engine.unpaid_list().finish(&attempt, &statuses, found);
            }
        }
        for ending in Vec::from_iter(self.engine.endings().map(<[u8]>::to_vec)) {
            books.end(&ending);
            let id = TransferId(EdgeTransaction::from_bytes(&ending).unwrap().transaction.id);
            if random.random_bool(0.5) && self.engine.ending_was_sent(id, &ending) == Some(true) {
                self.handed_over.insert(id);
                self.ended(id);
            }
        }
    }
}
