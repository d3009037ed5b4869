//! Settlements of edges.

use farthing_ledger::billing::Notes;
use farthing_ledger::billing::wallet::SUSPENSE_CODE;
use farthing_ledger::edge::{Directive, KEYED_MARK, RESERVATION_MARK, details};
use farthing_ledger::{RequestBuilder, TransferFlags as Flags, TransferId};

use super::History;

impl History<'_> {
    /// Directives, mostly a void, and then any transfers.
    pub(super) fn settlement(&mut self, mut request: RequestBuilder) -> RequestBuilder {
        let mut directives = vec![Directive::Settlement {
            floor: self.choices.amount(),
            needed: self.choices.amount(),
        }];
        let mut transfers = Vec::from_iter(self.hold(|_| true).map(|hold| self.end(&hold, true)));
        for _ in 0..self.choices.below(4) {
            let mut transfer = self.transfer();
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
