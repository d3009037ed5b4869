//! A conversion between pools at banks is pending until an operator confirms that the trade happened.

use farthing_client::{
    AMOUNT_MAX, ChainOutcome, Client, Error, Pending, PendingStatus, Transfer, TransferFlags,
    TransferId, ids,
};

use crate::fx::{SECOND, position_account};

/// A conversion: two pending transfers, which end together.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Trade {
    /// What leaves the selling pool. Its id is that of the move.
    pub sold: Transfer,
    /// What the buying pool expects.
    pub bought: Transfer,
    /// Pending, posted when confirmed, or voided when rejected.
    pub status: PendingStatus,
}

impl Trade {
    /// The conversion of this move, if it is one.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn find(client: &Client, id: u128) -> Result<Option<Trade>, Error> {
        Ok(Self::of(&client.lookup_pendings(&Self::legs(id)).await?))
    }

    /// The ids of a move's sold and bought transfers.
    #[doc(hidden)]
    #[must_use]
    pub fn legs(id: u128) -> [TransferId; 2] {
        [TransferId(id), TransferId(id ^ SECOND)]
    }

    /// The conversion that has these legs, if they are one.
    #[doc(hidden)]
    #[must_use]
    pub fn of(found: &[Option<Pending>]) -> Option<Trade> {
        let [
            Some(Pending {
                transfer: sold,
                status,
                ..
            }),
            Some(Pending {
                transfer: bought, ..
            }),
        ] = found[..]
        else {
            return None;
        };
        let is_trade = sold.debit_account_id == position_account(sold.ledger)
            && bought.credit_account_id == position_account(bought.ledger);
        is_trade.then_some(Trade {
            sold,
            bought,
            status,
        })
    }

    /// Books the trade. `received` is what the bank delivered, in the smallest unit of the bought ledger. A trade that has already
    /// ended is refused.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn confirm(&self, client: &Client, received: u128) -> Result<ChainOutcome, Error> {
        client
            .create_chain(self.confirmation(received, ids::new))
            .await
    }

    /// The transfers that book the trade, not yet linked.
    #[doc(hidden)]
    pub fn confirmation(&self, received: u128, new_id: impl Fn() -> u128) -> Vec<Transfer> {
        let post = TransferFlags::POST_PENDING_TRANSFER;
        let mut chain = vec![
            end(new_id(), &self.sold, post, AMOUNT_MAX),
            end(
                new_id(),
                &self.bought,
                post,
                received.min(self.bought.amount),
            ),
        ];
        if received > self.bought.amount {
            chain.push(Transfer {
                id: TransferId(new_id()),
                user_data_128: self.bought.id.0,
                amount: received - self.bought.amount,
                flags: TransferFlags::default(),
                timestamp: 0,
                ..self.bought
            });
        }
        chain
    }

    /// Releases both sides of a trade that did not happen.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn reject(&self, client: &Client) -> Result<ChainOutcome, Error> {
        client.create_chain(self.rejection(ids::new)).await
    }

    /// The transfers that release the trade, not yet linked.
    #[doc(hidden)]
    pub fn rejection(&self, new_id: impl Fn() -> u128) -> Vec<Transfer> {
        [self.sold, self.bought]
            .map(|leg| end(new_id(), &leg, TransferFlags::VOID_PENDING_TRANSFER, 0))
            .to_vec()
    }
}

fn end(id: u128, leg: &Transfer, flags: TransferFlags, amount: u128) -> Transfer {
    Transfer {
        id: TransferId(id),
        pending_id: leg.id,
        flags,
        amount,
        timestamp: 0,
        ..*leg
    }
}
