//! The wallet rows to prefetch.

use std::collections::BTreeSet;

use crate::billing::wallet::{
    Counted, Draw, StreamCredit, Wallet, WalletSetting, is_client, spender_of,
};
use crate::billing::{Command, Decoded, LegKind, Route, Row, Shortfall, Transaction, outlines};
use crate::custody::{self, INCURRED_ADJUSTMENT_CODE, RAIL_CODE, TRANSIT_CODE};
use crate::state::billing::reads::first_transfer;
use crate::state::overlay::WARM_TRANSFERS;
use crate::state::{Due, Keys, View, legacy};
use crate::{AccountId, EntryReader, Transfer, TransferFlags, TransferId};

/// The transfer itself, or the stored hold that it ends.
pub(in crate::state) fn movement(view: &impl View, transfer: &Transfer) -> Option<Transfer> {
    match transfer.flags.resolves_pending() {
        true => view.pending(transfer.pending_id).map(|hold| hold.transfer),
        false => Some(*transfer),
    }
}

/// Loads the accounts of the commands' first legs into the CPU cache together, so that the misses overlap.
fn warm(view: &impl View, commands: &[Decoded<'_>]) {
    let ids: Vec<_> = commands
        .iter()
        .filter_map(first_transfer)
        .flat_map(|transfer| [transfer.debit_account_id, transfer.credit_account_id])
        .collect();
    view.warm_accounts(&ids);
}

/// Two further rounds of reads, after [`crate::round_two`], for an entry that touches a wallet.
#[derive(Debug, Default)]
pub struct WalletReads {
    /// Accounts that the entry may give a wallet row or a spender.
    changed: BTreeSet<AccountId>,
    wallets: Vec<AccountId>,
    /// Transfers whose [`Draw`] may be read, each with the account of its labels.
    draws: Vec<(AccountId, TransferId)>,
    spenders: Vec<(AccountId, String)>,
    /// Wallets that a grant or refund may add a grant to.
    regranted: BTreeSet<AccountId>,
    /// Accounts with a stream or payout that may be funded, or may give money back.
    counted: Vec<(AccountId, u128)>,
    /// Holds whose cost may get a supplement.
    pub(in crate::state) supplemented: Vec<TransferId>,
    /// Streams whose escrow may hold credit, each with its payer.
    streams: Vec<(AccountId, u128)>,
    /// Payers and payees of debits that may spend credit.
    routes: Vec<(AccountId, AccountId)>,
    /// Wallets with a grant that lists its payees.
    listing: BTreeSet<AccountId>,
    /// The spenders that stand for the sender of the current request.
    clients: Vec<String>,
}

impl WalletReads {
    /// Whether an entry with these keys in round one needs them, even if none of its accounts [has a wallet](crate::Account::has_wallet).
    pub fn are_needed(round_one: &Keys) -> bool {
        round_one.records.contains(&Row::Swept.key())
    }

    /// `view` has the answers to the first two rounds.
    pub fn new(entry: &EntryReader<'_>, view: &impl View) -> Self {
        let mut reads = Self::default();
        for request in entry.requests() {
            let principal = str::from_utf8(request.principal()).unwrap_or_default();
            let client = is_client(principal).then_some(principal);
            let clients = spender_of(principal).into_iter().chain(client);
            reads.clients = clients.map(str::to_owned).collect();
            for transfer in request.sections().flat_map(|section| section.transfers()) {
                if transfer.code == INCURRED_ADJUSTMENT_CODE {
                    reads.changed.insert(transfer.debit_account_id);
                }
                reads.add(view, &transfer, &[], false);
            }
            let (mut rest, mut ahead) = (outlines(&request).peekable(), Vec::new());
            while rest.peek().is_some() {
                ahead.extend(rest.by_ref().take(WARM_TRANSFERS));
                warm(view, &ahead);
                ahead
                    .drain(..)
                    .for_each(|decoded| reads.add_command(view, decoded));
            }
        }
        if entry.requests().any(|request| request.pulse_count() != 0)
            && let Some(due) = Due::of(entry, &view.clock())
        {
            for hold in view.due(due.now, due.limit) {
                if reads.add(view, &hold.transfer, &[], false) {
                    reads
                        .draws
                        .push((hold.transfer.debit_account_id, hold.transfer.id));
                }
            }
        }
        // An account can get its first limit between a payout's hold and its end.
        let is_wallet = |(id, _): &(AccountId, u128)| {
            reads.changed.contains(id)
                || view
                    .account(*id)
                    .is_some_and(|account| account.has_wallet())
        };
        reads.counted.retain(is_wallet);
        reads.streams.retain(is_wallet);
        // A closed stream may give credit back.
        reads
            .regranted
            .extend(reads.streams.iter().map(|(payer, _)| *payer));
        reads
            .wallets
            .extend(reads.counted.iter().map(|(id, _)| *id));
        reads.wallets.sort_unstable();
        reads.wallets.dedup();
        reads
    }

    fn add_command(&mut self, view: &impl View, decoded: Decoded<'_>) {
        let options = decoded.options;
        match decoded.command {
            Some(Command::Update(update)) if options.needs_wallets() => {
                let account = AccountId(update.account);
                self.changed.insert(account);
                self.wallets.push(account);
                self.spenders.push((account, options.spender));
            }
            Some(Command::Wallet(update)) => {
                self.changed.insert(update.account);
                self.wallets.push(update.account);
                if let WalletSetting::Limit(spender, ..) = update.setting {
                    self.spenders.push((update.account, spender.to_owned()));
                }
            }
            Some(Command::Stream(change)) => {
                let (debit_account_id, credit_account_id) =
                    (AccountId(change.payer), AccountId(change.payee));
                self.counted.push((debit_account_id, change.stream));
                self.streams.push((debit_account_id, change.stream));
                self.add(
                    view,
                    &Transfer {
                        debit_account_id,
                        credit_account_id,
                        ..Transfer::default()
                    },
                    &[],
                    false,
                );
                self.add(
                    view,
                    &Transfer {
                        debit_account_id: AccountId(change.stream),
                        credit_account_id,
                        ..Transfer::default()
                    },
                    &[],
                    false,
                );
            }
            Some(Command::Import(import)) => {
                self.add(view, &import.transfer, &[], false);
            }
            Some(Command::Transaction(transaction)) => {
                self.add_transaction(view, &transaction);
            }
            Some(Command::Legacy(transaction)) => {
                legacy::reads::wallets(self, view, &transaction, &options);
            }
            _ => {}
        }
    }

    fn add_transaction(&mut self, view: &impl View, transaction: &Transaction<'_>) {
        let (spenders, always) = (&transaction.spenders, transaction.needs_wallets());
        let mut next_id = transaction.id;
        for leg in &transaction.legs {
            leg.plan(|planned| {
                let (id, mut transfer) = (TransferId(next_id), planned.transfer);
                next_id = next_id.wrapping_add(1);
                if matches!(leg.shortfall(), Shortfall::Debt | Shortfall::Incurred) {
                    self.may_get_wallet(transfer.debit_account_id);
                }
                match planned.kind {
                    LegKind::Grant => self.add_grant(transfer.credit_account_id),
                    // It names the accounts of its hold, and may take more than that has.
                    LegKind::Settle => {
                        self.add_hold(transfer.debit_account_id, transfer.pending_id);
                        transfer = Route::of(&transfer).transfer(transfer.amount);
                    }
                    _ => {}
                }
                if let Some(credit_account_id) = leg.suspense() {
                    self.add(
                        view,
                        &Transfer {
                            credit_account_id,
                            ..transfer
                        },
                        spenders,
                        always,
                    );
                }
                if self.add(view, &transfer, spenders, always)
                    && let Some(original) = planned.refund_of
                {
                    self.add_refund(transfer.credit_account_id, original, id);
                }
            });
        }
    }

    /// Notes that a debt may give the account a wallet row.
    pub(in crate::state) fn may_get_wallet(&mut self, account: AccountId) {
        self.changed.insert(account);
    }

    pub(in crate::state) fn add_hold(&mut self, payer: AccountId, hold: TransferId) {
        self.draws.push((payer, hold));
    }

    pub(in crate::state) fn add_grant(&mut self, wallet: AccountId) {
        self.changed.insert(wallet);
        self.regranted.insert(wallet);
    }

    /// A refund may give credit back.
    pub(in crate::state) fn add_refund(
        &mut self,
        wallet: AccountId,
        original: TransferId,
        id: TransferId,
    ) {
        self.wallets.push(wallet);
        self.regranted.insert(wallet);
        self.draws
            .extend([original, id].map(|id| (AccountId::ZERO, id)));
    }

    /// Returns whether the wallet rules apply to the transfer.
    pub(in crate::state) fn add(
        &mut self,
        view: &impl View,
        transfer: &Transfer,
        spenders: &[&str],
        always: bool,
    ) -> bool {
        let ends_hold = transfer.flags.resolves_pending();
        let Some(moved) = movement(view, transfer) else {
            // An earlier transfer of the entry may be that hold, and has then named its wallets.
            self.draws.push((AccountId::ZERO, transfer.pending_id));
            return false;
        };
        let ids @ [debit, credit] = [moved.debit_account_id, moved.credit_account_id];
        let [payer, payee] = ids.map(|id| view.account(id).unwrap_or_default());
        let [payer_changes, payee_changes] = ids.map(|id| self.changed.contains(&id));
        // An account that is missing has code 0, and the entry may create it.
        if [payer.code, payee.code]
            .iter()
            .any(|code| matches!(*code, 0 | TRANSIT_CODE))
        {
            self.counted
                .extend(custody::owner(&moved).map(|payout| (debit, payout)));
        }
        if moved.user_data_128 != 0 && matches!(payer.code, 0 | RAIL_CODE) {
            self.counted.push((credit, moved.user_data_128));
        }
        let is_drawn_on = always || payer_changes || payer.has_wallet();
        if is_drawn_on {
            self.wallets.push(debit);
            self.draws.extend(ends_hold.then_some((debit, moved.id)));
        }
        if payer_changes || payer.has_spenders() {
            self.spenders
                .extend(self.clients.iter().map(|client| (debit, client.clone())));
        }
        // The entry may set the first spender limit, and then end this hold.
        let is_hold = transfer.flags.contains(TransferFlags::PENDING);
        if payer_changes || payer.has_spenders() || (is_drawn_on && is_hold) {
            let labels = spenders.iter().filter(|label| !label.is_empty());
            self.spenders
                .extend(labels.map(|label| (debit, (*label).to_owned())));
        }
        if payer.has_listed_payees() {
            self.listing.insert(debit);
        }
        if is_drawn_on || is_hold {
            self.routes.push((debit, credit));
        }
        if payee_changes || payee.has_alert() {
            self.wallets.push(credit);
        }
        is_drawn_on || payee_changes || payee.has_wallet()
    }

    /// The keys of the third round.
    pub fn wallets(&self, view: &impl View) -> Keys {
        let mut keys = Keys::default();
        keys.records
            .extend(self.wallets.iter().map(|id| Row::Wallet(*id).key()));
        keys.records
            .extend(self.draws.iter().map(|(_, id)| Row::Draw(*id).key()));
        keys.records.extend(
            self.counted
                .iter()
                .map(|(account, id)| Row::Counted(*account, *id).key()),
        );
        keys.records.extend(
            self.supplemented
                .iter()
                .map(|id| Row::Supplement(*id).key()),
        );
        keys.records.extend(
            self.streams
                .iter()
                .map(|(_, id)| Row::StreamCredit(*id).key()),
        );
        if !self.wallets.is_empty() && view.record(&Row::Overdrafts.key()).is_some() {
            keys.records
                .extend(self.wallets.iter().map(|id| Row::Account(*id).key()));
        }
        keys
    }

    /// The keys of the fourth round, from the answers to the third.
    pub fn spenders(mut self, view: &impl View) -> Keys {
        let value = |row: Row<'_>| view.record(&row.key()).unwrap_or_default().value;
        let mut grants = BTreeSet::new();
        for (account, id) in self.draws {
            let draw = Draw::from_bytes(&value(Row::Draw(id))).unwrap_or_default();
            if account == AccountId::ZERO || self.regranted.contains(&account) {
                grants.extend(draw.parts.iter().map(|part| part.grant));
            }
            if account != AccountId::ZERO {
                self.spenders
                    .extend(draw.spenders.into_iter().map(|label| (account, label)));
            }
        }
        for (_, id) in self.streams {
            let credit =
                StreamCredit::from_bytes(&value(Row::StreamCredit(id))).unwrap_or_default();
            grants.extend(credit.parts.iter().map(|part| part.grant));
        }
        // A grant that lists its payees needs its own row, and the name of the account to pay.
        self.regranted.append(&mut self.listing);
        self.routes
            .retain(|(payer, _)| self.regranted.contains(payer));
        for account in self.regranted {
            let wallet = Wallet::from_bytes(&value(Row::Wallet(account))).unwrap_or_default();
            grants.extend(wallet.grants.iter().map(|grant| grant.id));
        }
        for (account, id) in self.counted {
            let counted =
                Counted::from_bytes(&value(Row::Counted(account, id))).unwrap_or_default();
            let labels = counted.debits.into_iter().flat_map(|debit| debit.spenders);
            self.spenders.extend(labels.map(|label| (account, label)));
        }
        let spenders = self
            .spenders
            .iter()
            .map(|(account, label)| Row::Spender(*account, label));
        Keys {
            records: spenders
                .chain(grants.into_iter().map(Row::Grant))
                .chain(self.routes.iter().map(|(_, payee)| Row::Account(*payee)))
                .map(Row::key)
                .collect(),
            ..Keys::default()
        }
    }
}
