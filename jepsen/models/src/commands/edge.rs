//! Settlements of edges.

use farthing_ledger::billing::wallet::{GRANT_CODE, SUSPENSE_CODE};
use farthing_ledger::billing::{
    Credit, EdgeKind, EdgeTransaction, Hold, Intent, Leg, Notes, Pay, ReservedCredit, Route,
    Settle, Share, ShareSize, Shortfall, Transaction, dated,
};
use farthing_ledger::edge::{Directive, KEYED_MARK, RESERVATION_MARK, details};
use farthing_ledger::{RequestBuilder, Transfer, TransferFlags as Flags, TransferId};

use super::History;

impl History<'_> {
    /// A transaction that an edge has decided, with the accounts and amount of this transfer.
    fn of_client(&mut self, transfer: &Transfer) -> (Directive, Vec<Transfer>) {
        let (id, amount) = (dated::first_leg(transfer.id.0 << 6), transfer.amount);
        let share = Share {
            recipient: self.transfer().credit_account_id,
            size: ShareSize::Amount(self.choices.amount()),
        };
        let shares = Vec::from_iter(self.choices.one_in(2).then_some(share));
        let (credit, shortfall) = (Credit::Any, Shortfall::Collect);
        let hold = Intent::Hold(Hold {
            amount,
            credit,
            collects: true,
            ..Hold::default()
        });
        let open = self.hold(|_| true).filter(|_| self.choices.one_in(3));
        let (kind, intents) = match (open, self.choices.below(4)) {
            (Some(open), _) => {
                let settle = Settle {
                    hold: open.id,
                    cost: amount,
                    credit,
                    shortfall,
                    despite_freeze: true,
                    shares,
                };
                (EdgeKind::Call, vec![Intent::Settle(settle)])
            }
            (None, 0) => (EdgeKind::Unpaid, vec![hold, Intent::Void(TransferId(id))]),
            (None, choice) => {
                let pay = Pay {
                    amount,
                    credit,
                    shortfall,
                    shares,
                    ..Pay::default()
                };
                let kind = [EdgeKind::Charge, EdgeKind::Call][usize::from(choice > 1)];
                (kind, vec![Intent::Pay(pay)])
            }
        };
        let route = Route {
            user_data: None,
            ..Route::of(open.as_ref().unwrap_or(transfer))
        };
        let sent = EdgeTransaction {
            kind,
            other_id: match self.transfer().id {
                other if kind == EdgeKind::Unpaid => TransferId(dated::first_leg(other.0 << 6)),
                other => other,
            },
            transaction: Transaction {
                id,
                key: "key",
                legs: Vec::from_iter(intents.into_iter().map(|intent| Leg { route, intent })),
                ..Transaction::default()
            },
            ..EdgeTransaction::default()
        };
        let items = sent.items(self.choices.amount().min(amount));
        (
            Directive::Transaction(TransferId(id), sent.to_bytes()),
            items,
        )
    }

    /// Directives, mostly a void, and then any transfers.
    pub(super) fn settlement(&mut self, mut request: RequestBuilder) -> RequestBuilder {
        let mut directives = vec![Directive::Settlement {
            floor: self.choices.amount(),
            needed: self.choices.amount(),
        }];
        let mut transfers = Vec::from_iter(self.hold(|_| true).map(|hold| self.end(&hold, true)));
        if self.choices.one_in(2) {
            let grants = self.sent.iter().rev().filter(|it| it.code == GRANT_CODE);
            let credit = ReservedCredit {
                grants: Vec::from_iter(grants.map(|sent| sent.id.0).take(16)),
                cash: self.choices.amount(),
                payees: vec![self.transfer().credit_account_id],
                spend: self.choices.amount(),
                keep: self.choices.amount(),
            };
            directives.push(Directive::Credit(credit));
        }
        for _ in 0..self.choices.below(4) {
            let mut transfer = self.transfer();
            if self.choices.one_in(3) {
                let (directive, items) = self.of_client(&transfer);
                directives.push(directive);
                transfers.extend(items);
                continue;
            }
            match self.choices.below(4) {
                0 => (transfer.flags, transfer.code) = (Flags::PENDING, SUSPENSE_CODE),
                1 => transfer.user_data_32 = RESERVATION_MARK,
                _ => {}
            }
            let details = details(
                TransferId(KEYED_MARK << 96),
                "client/a",
                "key",
                Notes::default(),
            );
            directives.extend(
                self.choices
                    .one_in(2)
                    .then(|| Directive::Details(transfer.id, details.to_bytes())),
            );
            transfers.push(transfer);
        }
        for directive in directives {
            request = request.records(&[directive.item(&mut Vec::new())]);
        }
        let linked = self.choices.pick(&[transfers.len(), transfers.len(), 0]);
        for (number, transfer) in (1..).zip(transfers) {
            request = self.send(request, transfer, number < linked);
        }
        request
    }
}
