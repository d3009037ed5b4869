//! Starts a move, or makes sure that it never starts.

use farthing_client::{Account, AccountId, SectionOutcomes, Transfer, TransferFlags, TransferId};
use farthing_treasury::fx::{Leg, position_account, transfers};
use farthing_treasury::operate::{Holds, MOVES_CODE, MoverError, PoolRule};
use farthing_treasury::plan::Move;

use super::BankMover;
use super::inspect::funds_at_bank;
use super::pools::{Banks, DEADLINE_S, Pool, account_of};
use crate::workflow::{Payment, moves};

/// No account: a transfer that names it is refused, and its id with it.
const NOBODY: AccountId = AccountId(u128::MAX - 0xfa28);

impl BankMover {
    pub(super) async fn start(
        &self,
        id: u128,
        what: &Move,
        from: &PoolRule,
        to: &PoolRule,
    ) -> Result<(), MoverError> {
        let banks = Banks::load(&*self.store).await?;
        let pools = [banks.pool(from).await?, banks.pool(to).await?];
        // An earlier release may have decided it, or the bank accounts may have changed since.
        for pool in &pools {
            banks.check_pool(pool, &pools)?;
        }
        let [from, to] = &pools;
        let Some(payment) = banks.route(&what.rail, from, to)? else {
            return self.book(id, what, from, to).await;
        };
        let takes_s = what
            .arrives_s
            .unwrap_or(0)
            .saturating_sub(what.starts_s.unwrap_or(0));
        let payment = Payment {
            amount: what.amount,
            code: self.code,
            deadline_s: deadline_s(to.rule, takes_s),
            ..payment
        };
        Ok(moves::start(&*self.store, id, payment, takes_s, self.clock.now()).await?)
    }

    async fn book(
        &self,
        id: u128,
        what: &Move,
        from: &Pool<'_>,
        to: &Pool<'_>,
    ) -> Result<(), MoverError> {
        let made = if from.account.ledger == to.account.ledger {
            let Leg {
                ledger,
                debit,
                credit,
                amount,
            } = leg(from, from.account.id, to.account.id, what.amount)?;
            vec![Transfer {
                id: TransferId(id),
                debit_account_id: debit,
                credit_account_id: credit,
                amount,
                ledger,
                code: self.code,
                ..Transfer::default()
            }]
        } else {
            self.conversion(id, what, from, to).await?.to_vec()
        };
        for section in self.store.submit(&[], &made).await? {
            if let SectionOutcomes::Transfers(outcomes) = section
                && let Some(refused) = outcomes
                    .iter()
                    .find(|outcome| !outcome.is_success_or_exists())
            {
                return Err(format!("the ledger refused it: {}", refused.status).into());
            }
        }
        Ok(())
    }

    async fn conversion(
        &self,
        id: u128,
        what: &Move,
        from: &Pool<'_>,
        to: &Pool<'_>,
    ) -> Result<[Transfer; 2], MoverError> {
        let positions = [from, to].map(|pool| Account {
            id: position_account(pool.account.ledger),
            ledger: pool.account.ledger,
            // Accounts with this code are never archived.
            code: MOVES_CODE,
            ..Account::default()
        });
        self.store.open(positions.to_vec()).await?;
        // The decision may be minutes old, and no worker checks the cover of a trade.
        if let Some(funds) = funds_at_bank(&*self.store, from, self.clock.now()).await?
            && funds.confirmed.is_some_and(|confirmed| {
                i128::from(confirmed - funds.reserved) < what.amount.into()
            })
        {
            return Err(format!(
                "the bank no longer confirms enough funds in {}",
                from.rule.id
            )
            .into());
        }
        let sold = leg(from, from.account.id, positions[0].id, what.amount)?;
        let bought = leg(to, positions[1].id, to.destination.clone()?, what.arriving)?;
        let mut legs = transfers(id, sold, bought, self.code);
        // Money at a bank changes currency only by a trade, which an operator confirms.
        if from.rule.holds == Holds::Debits {
            for leg in &mut legs {
                leg.flags = leg.flags.with(TransferFlags::PENDING);
            }
        }
        Ok(legs)
    }

    pub(super) async fn use_up(&self, id: u128, from: Option<&PoolRule>) -> Result<(), MoverError> {
        // A client with limited permissions must name an account that it may debit.
        let account = match from {
            Some(pool) => account_of(&*self.store, pool).await?,
            None => Account {
                id: AccountId(NOBODY.0 - 1),
                ledger: 1,
                ..Account::default()
            },
        };
        let never = Transfer {
            id: TransferId(id),
            debit_account_id: account.id,
            credit_account_id: NOBODY,
            ledger: account.ledger,
            code: self.code,
            ..Transfer::default()
        };
        // Whatever the response is, the id is used up now: by this, or by the move.
        self.store.submit(&[], &[never]).await?;
        Ok(())
    }
}

/// A move ends when its money is needed, so that another way can be tried. A way that is slower than that was chosen because the
/// money is not urgent.
fn deadline_s(to: &PoolRule, takes_s: u64) -> u32 {
    let needed_s = to.needed_within_s.filter(|needed_s| *needed_s >= takes_s);
    needed_s
        .and_then(|needed_s| u32::try_from(needed_s).ok())
        .unwrap_or(DEADLINE_S)
        .clamp(60, DEADLINE_S)
}

/// Moves money between two accounts on the pool's ledger. An asset grows by debits, and a liability by credits.
fn leg(pool: &Pool<'_>, from: AccountId, to: AccountId, minor: u64) -> Result<Leg, &'static str> {
    let (debit, credit) = match pool.rule.holds {
        Holds::Debits => (to, from),
        Holds::Credits => (from, to),
    };
    Ok(Leg {
        ledger: pool.account.ledger,
        debit,
        credit,
        amount: pool.units(minor)?,
    })
}
