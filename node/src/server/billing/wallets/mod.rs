//! `farthing.v1.Wallets`, and the wallet fields of transactions. The state machine has the rules.

mod changes;
pub(super) mod details;
pub(super) mod plan;
mod sweep;
pub(super) mod terms;
pub(super) mod view;

use farthing_ledger::billing::Command;
use farthing_ledger::{Account, Transfer};
use farthing_proto::access::{MANAGE_WALLETS, RECORD_DEBT, Verb};
use farthing_proto::v1;
use farthing_proto::v1::wallets_server::Wallets;
use tonic::{Request, Response, Status};

pub(in crate::server) use self::sweep::keep_sweeping;
use super::Service;
use super::commit::Prepared;
use crate::server::access::{Access, Rights};
use crate::server::forward;

#[tonic::async_trait]
impl Wallets for Service {
    async fn change_wallets(
        &self,
        request: Request<v1::ChangeWalletsRequest>,
    ) -> Result<Response<v1::TransactionResults>, Status> {
        let denial = |rights: &Rights| {
            (!rights.manages_wallets()).then(|| format!("it needs `{MANAGE_WALLETS}`"))
        };
        Access::of(&request)?.require(denial).await?;
        if let Some(reply) = forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let (call, request) = self.call(request).await?;
        call.reply(changes::apply(&call, &request.changes).await)
    }

    async fn get_wallet(
        &self,
        request: Request<v1::GetWalletRequest>,
    ) -> Result<Response<v1::GetWalletReply>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(
            call.read(request.consistency, |views| view::get(views, &request))
                .await,
        )
    }
}

/// Which wallet permission the caller lacks for an item.
pub(super) fn refusal(rights: &Rights, item: &Prepared<'_>) -> Option<String> {
    let (options, needs) = (&item.options, item.needs.1.as_chunks().0);
    if !options.needs_wallets() {
        return None;
    }
    let unless = |is_allowed: bool, permission| {
        (!is_allowed).then(|| format!("it needs `{permission}` for the wallet and the amount"))
    };
    let Command::Transaction(transaction) = &item.command else {
        let account = Account::from_bytes(needs.first()?);
        return unless(
            rights.may_manage_wallet(account.ledger, account.id, 0),
            MANAGE_WALLETS,
        );
    };
    if options.moves_credit() {
        let transfer = transaction.legs.first()?.transfer;
        let wallet = if options.grant.is_some() {
            transfer.credit_account_id
        } else {
            transfer.debit_account_id
        };
        return unless(
            rights.may_manage_wallet(transfer.ledger, wallet, transfer.amount),
            MANAGE_WALLETS,
        );
    }
    // The remainder account of sold credit only pays back what it received.
    let incurred = options.incurred & !options.takes_rest;
    // What such a leg moves reveals the account's funds.
    let partial = transaction
        .legs
        .iter()
        .enumerate()
        .filter(|(number, _)| ((options.up_to | incurred) >> number) & 1 == 1);
    if transaction.declined.is_none()
        && partial
            .map(|(_, leg)| leg.transfer)
            .any(|leg| !rights.may_with(Verb::Read, leg.ledger, leg.debit_account_id.0))
    {
        return Some(
            "fallback accounts, collect, debt and incurred need `read` for the accounts that may fall short"
                .to_owned(),
        );
    }
    // The legs do not have the whole cost, or the amount of a full refund.
    let may_owe = |debit: &Transfer| {
        let mut legs = transaction.legs.iter().enumerate();
        legs.any(|(number, leg)| {
            ((options.debt | incurred) >> number) & 1 == 1
                && leg.transfer.debit_account_id == debit.debit_account_id
                && leg.refund_of.unwrap_or(leg.transfer.pending_id) == debit.pending_id
        })
    };
    unless(
        needs
            .iter()
            .map(Transfer::from_bytes)
            .filter(may_owe)
            .all(|debit| rights.may_record_debt(&debit)),
        RECORD_DEBT,
    )
}
