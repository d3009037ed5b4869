//! Nothing stays in transit for ever. Most items become exceptions; this raises an alert for the rest.

use farthing_client::format_id;

use crate::cash::{Cash, Day, Item, Kind, TRANSIT_DAYS, day_of};

/// Enough for a bank that charges its fees a month after the end of each quarter.
const FEE_DAYS: Day = 125;

impl Cash<'_> {
    /// Describes an item that has been in transit for too long, if there is one.
    pub(super) fn overdue(&self) -> Option<String> {
        self.open_items()
            .find_map(|(id, item)| self.overdue_item(id, item))
    }

    fn overdue_item(&self, id: u128, item: &Item) -> Option<String> {
        let stated_until = self.head.statements.day;
        if item.is_moving() {
            // The statement of the last day arrives on the next.
            let is_late = day_of(self.now) > item.ledger_day + TRANSIT_DAYS + 1;
            return is_late
                .then(|| format!("move {} has been in transit for too long", item.reference));
        }
        if item.kind == Kind::Accrual {
            let is_late = item.old_fees() > 0 && stated_until > item.accrued_day + FEE_DAYS;
            return is_late.then(|| {
                format!(
                    "the bank has not charged {} {} of fees that accrued over {FEE_DAYS} days ago: \
                     correct the rail's `fee`, and run `farthing bank resolve {} --fee`",
                    self.amount(item.old_fees()),
                    self.head.currency,
                    format_id(id)
                )
            });
        }
        let is_late = item.slot.is_some()
            && item.difference() != 0
            && item.listed_exception(stated_until) == 0
            && stated_until > item.day().max(day_of(item.since)) + TRANSIT_DAYS;
        is_late.then(|| format!("item {} has been in transit for too long", format_id(id)))
    }
}
