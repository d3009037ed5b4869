//! Carries out what was written down: begins moves, asks what became of them, and withdraws those that must not begin any more.

use farthing_client::parse_id;
use tracing::{info, warn};

use super::journal::{Entry, Standing};
use super::mover::{Mover, MoverError};
use super::rules::{PoolRule, Rules};

/// A move that has not begun after so long is withdrawn, in ns: the balances and prices that it was decided by are old, and as long as it
/// may begin nothing else is decided about its pools.
const BEGINS_WITHIN_NS: u64 = 600_000_000_000;

/// Brings moves up to date. True when anything has changed.
pub(super) async fn follow(
    moves: &mut [Entry],
    rules: &Rules,
    is_stopped: bool,
    mover: &dyn Mover,
    now: u64,
) -> bool {
    let pool = |name: &str| rules.pools.iter().find(|pool| pool.id == name);
    let mut is_changed = false;
    let open = moves.iter_mut();
    for entry in open.filter(|entry| !entry.standing.is_over()) {
        let ends = (pool(&entry.what.from), pool(&entry.what.to));
        let is_old = now.saturating_sub(entry.at) > BEGINS_WITHIN_NS;
        match carry_out(entry, ends, !is_stopped && !is_old, mover).await {
            Ok(standing) if standing == entry.standing => {}
            Ok(standing) => {
                info!(
                    id = entry.id,
                    ?standing,
                    from = entry.what.from,
                    to = entry.what.to,
                    amount = %rules.money(entry.what.amount, &entry.currency),
                    "moved"
                );
                entry.standing = standing;
                match standing {
                    // For a while other ways are better, and that begins now.
                    Standing::Failed => entry.at = now,
                    Standing::Done => entry.what.cost = cost(entry, mover).await,
                    _ => {}
                }
                is_changed = true;
            }
            Err(error) => warn!(id = entry.id, %error, "treasury move is delayed"),
        }
    }
    is_changed
}

/// What a move has cost: the budget is for what rails take, not for what the rules say that they take.
async fn cost(entry: &Entry, mover: &dyn Mover) -> u64 {
    let told = match parse_id(&entry.id) {
        Ok(id) => mover.cost(id).await.ok().flatten(),
        Err(_) => None,
    };
    told.unwrap_or(entry.what.cost)
}

/// Asks first: what has begun is never told again, because rules may have changed since, and a chain that is there already is refused.
async fn carry_out(
    entry: &Entry,
    (from, to): (Option<&PoolRule>, Option<&PoolRule>),
    may_begin: bool,
    mover: &dyn Mover,
) -> Result<Standing, MoverError> {
    let id = parse_id(&entry.id).map_err(|_| format!("{} is no id", entry.id))?;
    if let Some(standing) = mover.standing(id).await? {
        return Ok(standing);
    }
    let told = match (from, to) {
        (Some(from), Some(to)) if may_begin => mover.begin(id, &entry.what, from, to).await,
        _ => mover.withdraw(id, from).await,
    };
    // Also after an error: another treasurer may have begun it at the same moment, or the ledger has refused it for ever.
    match (mover.standing(id).await?, told) {
        (Some(standing), told) => {
            if let Err(error) = told {
                warn!(id = entry.id, %error, ?standing, "cannot start a treasury move");
            }
            Ok(standing)
        }
        (None, Err(error)) => Err(error),
        (None, Ok(())) => Ok(Standing::Decided),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::collections::BTreeMap;
    use std::sync::Mutex;

    use farthing_client::format_id;
    use futures::FutureExt as _;
    use futures::future::BoxFuture;

    use super::super::journal::Journal;
    use super::*;
    use crate::plan::Move;

    /// A ledger that makes each id once, and remembers what it refused.
    #[derive(Default)]
    struct Books {
        known: Mutex<BTreeMap<u128, Standing>>,
        /// Payers lack funds.
        is_poor: bool,
        /// Nothing can be begun at this moment.
        is_away: bool,
        begun: Mutex<u32>,
        fee: Option<u64>,
    }

    impl Mover for Books {
        fn begin<'a>(
            &'a self,
            id: u128,
            _: &'a Move,
            _: &'a PoolRule,
            _: &'a PoolRule,
        ) -> BoxFuture<'a, Result<(), MoverError>> {
            let told = || {
                if self.is_away {
                    return Err("nobody answers".into());
                }
                let mut known = self.known.lock().unwrap();
                if known.contains_key(&id) {
                    return Err("the chain is there already".into());
                }
                if self.is_poor {
                    known.insert(id, Standing::Failed);
                    return Err("exceeds_debits".into());
                }
                *self.begun.lock().unwrap() += 1;
                known.insert(id, Standing::Done);
                Ok(())
            };
            std::future::ready(told()).boxed()
        }

        fn standing(&self, id: u128) -> BoxFuture<'_, Result<Option<Standing>, MoverError>> {
            let standing = self.known.lock().unwrap().get(&id).copied();
            std::future::ready(Ok(standing)).boxed()
        }

        fn cost(&self, _: u128) -> BoxFuture<'_, Result<Option<u64>, MoverError>> {
            std::future::ready(Ok(self.fee)).boxed()
        }

        fn withdraw<'a>(
            &'a self,
            id: u128,
            _: Option<&'a PoolRule>,
        ) -> BoxFuture<'a, Result<(), MoverError>> {
            let mut known = self.known.lock().unwrap();
            known.entry(id).or_insert(Standing::Failed);
            std::future::ready(Ok(())).boxed()
        }
    }

    fn rules() -> Rules {
        let pool = |id: &str, account: u128| {
            format!(
                "[[pools]]\nid = \"{id}\"\naccount = \"{}\"\ncurrency = \"EUR\"\nlowest = 1\ntarget = 2\nhighest = 3\n",
                format_id(account)
            )
        };
        Rules::load(&(pool("bank", 1) + &pool("rail", 2))).unwrap()
    }

    fn decided() -> Journal {
        let what = Move {
            way: 0,
            from: "bank".to_owned(),
            to: "rail".to_owned(),
            rail: "books".to_owned(),
            amount: 50,
            arriving: 50,
            cost: 1,
            starts_s: Some(0),
            arrives_s: Some(0),
        };
        Journal {
            moves: vec![Entry {
                id: format_id(7),
                at: 100,
                currency: "EUR".to_owned(),
                what,
                standing: Standing::Decided,
            }],
            ..Journal::default()
        }
    }

    fn look(journal: &mut Journal, rules: &Rules, stopped: bool, books: &Books, now: u64) {
        let followed = follow(&mut journal.moves, rules, stopped, books, now);
        followed.now_or_never().unwrap();
    }

    #[test]
    fn a_treasurer_that_is_killed_behind_a_move_finds_it_made() {
        let (rules, books) = (rules(), Books::default());
        look(&mut decided(), &rules, false, &books, 100);
        // Its journal was never written: the next one begins with the same.
        let mut journal = decided();
        look(&mut journal, &rules, false, &books, 200);
        assert_eq!(journal.moves[0].standing, Standing::Done);
        assert_eq!(*books.begun.lock().unwrap(), 1);
    }

    #[test]
    fn the_budget_counts_what_a_rail_took() {
        let books = Books {
            fee: Some(25),
            ..Books::default()
        };
        let mut journal = decided();
        look(&mut journal, &rules(), false, &books, 100);
        assert_eq!(journal.spent(101).get("EUR"), Some(&25));
    }

    #[test]
    fn what_the_ledger_refuses_for_ever_is_over() {
        let books = Books {
            is_poor: true,
            ..Books::default()
        };
        let mut journal = decided();
        look(&mut journal, &rules(), false, &books, 100);
        assert_eq!(journal.moves[0].standing, Standing::Failed);
        assert_eq!(journal.moving().count(), 0);
    }

    #[test]
    fn what_was_decided_before_a_stop_never_begins() {
        let (rules, books) = (rules(), Books::default());
        let mut journal = decided();
        look(&mut journal, &rules, true, &books, 100);
        assert_eq!(journal.moves[0].standing, Standing::Failed);
        // Neither by a treasurer that has not heard of it, nor after the stop.
        let mut journal = decided();
        look(&mut journal, &rules, false, &books, 100);
        assert_eq!(journal.moves[0].standing, Standing::Failed);
        assert_eq!(*books.begun.lock().unwrap(), 0);
    }

    #[test]
    fn a_move_waits_for_a_while_and_is_withdrawn() {
        let (rules, away) = (
            rules(),
            Books {
                is_away: true,
                ..Books::default()
            },
        );
        let mut journal = decided();
        look(&mut journal, &rules, false, &away, 100);
        assert_eq!(journal.moves[0].standing, Standing::Decided);
        look(&mut journal, &rules, false, &away, 101 + BEGINS_WITHIN_NS);
        assert_eq!(journal.moves[0].standing, Standing::Failed);

        // So is one whose pools the rules do not have any more.
        let mut journal = decided();
        look(
            &mut journal,
            &Rules::default(),
            false,
            &Books::default(),
            100,
        );
        assert_eq!(journal.moves[0].standing, Standing::Failed);
    }
}
