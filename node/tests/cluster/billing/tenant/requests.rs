//! The tenant's random requests.

use farthing_ledger::{Transfer, TransferFlags as Flags, TransferId};
use farthing_proto::packed::transfers_section;
use farthing_proto::v1::wallet_change::Action;
use tonic::{Code, Status};

use super::*;
use crate::support::{fresh_id, packed_transfer};

/// `None` if the call was denied or invalid. Any other error fails the test.
pub(super) fn answer<T>(reply: Result<T, Status>) -> Option<T> {
    if let Err(status) = &reply {
        assert!(
            matches!(
                status.code(),
                Code::PermissionDenied | Code::InvalidArgument
            ),
            "{status:?}"
        );
    }
    reply.ok()
}

impl World {
    fn payer(&mut self) -> &'static str {
        match self.random.below(8) {
            0 => self.random.pick(&FOREIGN),
            1..5 => OWN[0],
            _ => self.random.pick(&OWN),
        }
    }

    fn payee(&mut self) -> &'static str {
        match self.random.below(8) {
            0 => self.random.pick(&FOREIGN),
            1..3 => FEES,
            _ => self.random.pick(&OWN),
        }
    }

    fn amount(&mut self) -> i64 {
        let most = self.random.pick(&[2, 100, 100, 500, 3_000]);
        1 + self.random.below(most) as i64
    }

    /// One of the service's holds, a recent transfer, or any.
    fn original(&mut self) -> String {
        match (self.random.below(4), self.random.choose(&self.calls)) {
            (0, Some((id, _))) => id.clone(),
            (1, _) => self.random.pick(&self.transfers),
            _ => self
                .random
                .pick(&self.transfers[self.transfers.len().saturating_sub(4)..]),
        }
    }

    /// Sometimes the key that the service uses next.
    fn key(&mut self) -> String {
        match self.random.one_in(8) {
            true => (self.service_keys + 1).to_string(),
            false => uuid(fresh_id()),
        }
    }

    fn leg(&mut self) -> Leg {
        let (payer, payee, original) = (self.payer(), self.payee(), self.original());
        let amount = dollars(self.amount());
        let part = self.random.pick(&[None, Some("0"), Some(amount.as_str())]);
        let mut leg = match self.random.below(9) {
            0 | 1 => pay(payer, payee, &amount),
            2 | 3 => hold(payer, payee, &amount),
            4 => capture(&original, part),
            5 => void(&original),
            6 => settle(&original, &amount),
            _ => refund(&original, part),
        };
        match self.random.below(20) {
            0..4 => {
                leg = shared(
                    leg,
                    &[(self.payee(), self.random.pick(&["100%", "30%", "1"]))],
                )
            }
            4 | 5 => leg.on_shortfall = v1::OnShortfall::Collect.into(),
            6 => leg.on_shortfall = v1::OnShortfall::Debt.into(),
            7 => leg.incurred = true,
            8 => leg.cash_only = true,
            9 => leg.payee_bears = true,
            10 => leg.fallback_accounts = vec![self.payer().into()],
            11 => leg.suspense_account = self.payee().into(),
            12 => leg.controlling_payee = std::mem::take(&mut leg.credit_account),
            _ => {}
        }
        leg
    }

    fn transfer(&mut self) -> Transfer {
        let (payer, payee, amount) = (self.payer(), self.payee(), self.amount());
        packed_transfer(
            self.account_ids[payer],
            self.account_ids[payee],
            amount as u128,
            USD,
        )
    }

    fn flagged_transfer(&mut self) -> Transfer {
        let flags = self.random.pick(&[
            Flags::default(),
            Flags::PENDING,
            Flags::BALANCING_DEBIT,
            Flags::POST_PENDING_TRANSFER,
            Flags::VOID_PENDING_TRANSFER,
            Flags::PENDING.with(Flags::CLOSING_DEBIT),
            Flags::PENDING.with(Flags::CLOSING_CREDIT),
        ]);
        let transfer = Transfer {
            flags,
            ..self.transfer()
        };
        if !flags.resolves_pending() {
            return transfer;
        }
        Transfer {
            pending_id: TransferId(parse_id(&self.original()).unwrap()),
            credit_account_id: Default::default(),
            amount: self.random.pick(&[0, 0, transfer.amount]),
            ..transfer
        }
    }

    fn stream_change(&mut self) -> v1::StreamChange {
        use StreamAction::{Close, Open, Pause, Resume, SetRate, Settle, TopUp};
        let action = self.random.pick(&[
            Open, Open, TopUp, SetRate, Pause, Resume, Settle, Close, Close,
        ]);
        let mut change = streams::change(action, &self.random.pick(&self.streams));
        for (field, value) in [
            (&mut change.payer, self.payer().to_owned()),
            (&mut change.payee, self.payee().to_owned()),
            (&mut change.amount, dollars(self.amount())),
            // Either nothing accrues or everything does, so timing does not change a run.
            (
                &mut change.rate,
                self.random
                    .pick(&["0.00000000002", "1000000000"])
                    .to_owned(),
            ),
        ] {
            if !field.is_empty() {
                *field = value;
            }
        }
        change
    }

    fn wallet_change(&mut self) -> Action {
        match self.random.below(3) {
            0 => credit("5", self.payee()),
            1 => Action::Revoke(self.original()),
            _ => lifetime_limit("0"),
        }
    }

    /// Sends one request, and describes it.
    pub(super) async fn send_any(&mut self) -> String {
        let (key, tenant) = (self.key(), self.tenant.clone());
        let is_ok = |result: &v1::TransactionResult| result.status == "ok";
        let mut booked = Vec::new();
        let (kind, sent, succeeded) = match self.random.below(24) {
            0..10 => {
                let count = self.random.pick(&[1, 1, 1, 2]);
                let transaction = keyed(&key, Vec::from_iter((0..count).map(|_| self.leg())));
                booked = tenant.transact(transaction.clone()).await.transfer_ids;
                (
                    "transaction",
                    format!("{transaction:?}"),
                    !booked.is_empty(),
                )
            }
            10..13 => {
                let transfer = self.flagged_transfer();
                let reply = answer(tenant.submit(vec![transfers_section(&[transfer])]).await);
                let is_booked = reply.is_some_and(|(results, _)| results[0][0].status == 0);
                booked.extend(is_booked.then(|| uuid(transfer.id.0)));
                ("plain transfer", format!("{transfer:?}"), is_booked)
            }
            13 | 14 => {
                let transfer = self.transfer();
                let transfers = vec![v1::ImportedTransfer {
                    transfer: transfer.to_bytes().to_vec().into(),
                    ..Default::default()
                }];
                let request = tenant.request(v1::ImportTransfersRequest {
                    transfers,
                    ..Default::default()
                });
                let reply = answer(tenant.imports().import_transfers(request).await);
                let is_booked = reply.is_some_and(|reply| reply.into_inner().statuses == [0]);
                booked.extend(is_booked.then(|| uuid(transfer.id.0)));
                ("import", format!("{transfer:?}"), is_booked)
            }
            15..19 => {
                let change = self.stream_change();
                let result = streams::send(&tenant, change.clone()).await;
                if result.status == "ok" && change.action() == StreamAction::Open {
                    self.streams.push(result.stream_id);
                }
                booked = result.transfer_ids;
                ("stream", format!("{change:?}"), result.status == "ok")
            }
            19 => {
                let (original_id, incurred) = (self.original(), self.random.one_in(4));
                let sent = format!("{original_id}, incurred: {incurred}");
                let reply = answer(call!(
                    tenant,
                    refund_transaction,
                    TransactionRefund {
                        key,
                        original_id,
                        incurred
                    }
                ));
                (
                    "whole refund",
                    sent,
                    reply.is_some_and(|reply| is_ok(&reply.results[0])),
                )
            }
            20 => {
                let (account, change) = (self.payer(), self.wallet_change());
                let sent = format!("{account}: {change:?}");
                let changes = vec![v1::WalletChange {
                    key,
                    account: account.into(),
                    action: Some(change),
                    ..Default::default()
                }];
                let reply = answer(call!(
                    tenant,
                    change_wallets,
                    ChangeWalletsRequest { changes }
                ));
                (
                    "wallet change",
                    sent,
                    reply.is_some_and(|reply| is_ok(&reply.results[0])),
                )
            }
            21 => {
                use v1::AccountAction::{Close, Freeze};
                let (account, action) = (self.payer(), self.random.pick(&[Freeze, Close]));
                let reply = answer(tenant.change_state(&key, account, action).await);
                (
                    "state change",
                    format!("{account}: {action:?}"),
                    reply.as_ref().is_some_and(is_ok),
                )
            }
            22 => {
                let account = self.payer();
                let status = tenant.update(set_limit(&key, account, "100")).await;
                ("overdraft", account.to_owned(), status == "ok")
            }
            _ => {
                let (account, amount) = (self.payer(), self.amount());
                (
                    "payout",
                    format!("{account}: {amount}"),
                    self.pay_out(account, amount).await,
                )
            }
        };
        self.transfers.extend(booked);
        self.succeeded.extend(succeeded.then_some(kind));
        format!("{kind} {sent}")
    }
}
