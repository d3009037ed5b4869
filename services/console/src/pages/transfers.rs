//! The journal: transfers, newest first.

use axum::Extension;
use axum::response::Response;
use farthing_client::billing::{
    Billing, HoldState, LegKind, ListTransfersRequest, PageRequest, TransferFilter, TransferView,
};
use farthing_client::{Error, Transfer, convert};
use farthing_support::time::Zone;
use farthing_views::Decimal;
use maud::{Markup, html};

use super::dates::{Dates, Unset, range_fields, ranges};
use super::failed::{archived, with_form};
use super::filter::Filter;
use super::layout::document;
use super::links::{account_link, first_of};
use super::parts::{head, no_results};
use super::{Console, Failed, ROWS, next_page};
use crate::text::{amount, id, moment_in};

/// A transfer with its details.
#[derive(Clone)]
pub(super) struct Leg {
    pub(super) transfer: Transfer,
    pub(super) view: TransferView,
}

impl Leg {
    pub(super) fn of(view: TransferView) -> Option<Self> {
        let transfer =
            convert::transfer::stored_from_wire(view.transfer.as_ref()?, view.scale as u8).ok()?;
        Some(Self { transfer, view })
    }

    pub(super) fn id(&self) -> String {
        id(self.transfer.id.0)
    }

    pub(super) fn amount(&self) -> String {
        let text = Decimal::of_units(self.transfer.amount, self.view.scale as u8);
        amount(&text.0, &self.view.currency)
    }

    pub(super) fn debit_link(&self) -> Markup {
        let name = first_of(&[
            &self.view.debit_account_name,
            &self.view.debit_account_label,
        ]);
        account_link(&id(self.transfer.debit_account_id.0), name)
    }

    pub(super) fn credit_link(&self) -> Markup {
        let name = first_of(&[
            &self.view.credit_account_name,
            &self.view.credit_account_label,
        ]);
        account_link(&id(self.transfer.credit_account_id.0), name)
    }

    /// What Farthing booked it for, and which part of a payment it is.
    pub(super) fn kind(&self) -> String {
        let hold = self.view.hold.as_ref().map(|hold| hold.state());
        let part = match (hold, self.view.kind()) {
            (Some(HoldState::Posted), _) => "Hold, captured",
            (Some(HoldState::Voided), _) => "Hold, voided",
            (Some(HoldState::Expired), _) => "Hold, expired",
            (_, LegKind::Hold) => "Hold, open",
            (_, LegKind::Capture) => "Capture",
            (_, LegKind::Void) => "Void",
            (_, LegKind::Refund) => "Refund",
            _ if !self.view.share_of.is_empty() => "Share",
            _ => "",
        };
        match (self.view.label.as_str(), part) {
            (label, "") | ("", label) => first_of(&[label, "Transfer"]).to_owned(),
            (label, part) => format!("{label}: {}", part.to_lowercase()),
        }
    }
}

/// One page of transfers, newest first.
#[derive(Default)]
pub(super) struct Newest {
    pub(super) legs: Vec<Leg>,
    pub(super) next: Option<String>,
    /// Set if the list continues in an archive.
    pub(super) archived: Option<Error>,
}

impl Newest {
    pub(super) async fn read(
        billing: &Billing,
        request: &ListTransfersRequest,
        size: u32,
        token: &str,
    ) -> Result<Self, Error> {
        let request = |token: &str| ListTransfersRequest {
            page: Some(PageRequest {
                size,
                token: token.to_owned(),
                reversed: true,
            }),
            ..request.clone()
        };
        let page = match billing.page(request(token)).await {
            Err(error) if error.is_archived() => {
                return Ok(Self {
                    archived: Some(error),
                    ..Self::default()
                });
            }
            page => page?,
        };
        let next = next_page(page.next_page_token);
        // A page ends early where the retained history does.
        let archived = match &next {
            Some(next) if page.transfers.len() < size as usize => billing
                .page(request(next))
                .await
                .err()
                .filter(Error::is_archived),
            _ => None,
        };
        Ok(Self {
            legs: page.transfers.into_iter().filter_map(Leg::of).collect(),
            next: next.filter(|_| archived.is_none()),
            archived,
        })
    }

    pub(super) fn table(&self, zone: Zone) -> Markup {
        html! {
            @if !self.legs.is_empty() { div.wide tabindex="0" { table #transfers {
                (head(&["Time", "Amount", "Type", "From", "To", "Description", "Code"], &["Amount", "Code"]))
                tbody { @for leg in &self.legs { tr {
                    td { a href={ "/transfers/" (leg.id()) } { (moment_in(leg.transfer.timestamp, zone)) } }
                    td.number { (leg.amount()) }
                    td { (leg.kind()) }
                    td.text { (leg.debit_link()) }
                    td.text { (leg.credit_link()) }
                    td.text { (leg.view.description) }
                    td.number { (leg.transfer.code) }
                } } }
            } } }
            (ending(self.legs.is_empty(), self.next.is_some(), self.archived.as_ref()))
        }
    }
}

/// What follows the rows of a newest-first list.
pub(super) fn ending(is_empty: bool, has_more: bool, archive: Option<&Error>) -> Markup {
    match archive {
        Some(error) => archived("Any older rows are archived.", error),
        None if is_empty => no_results(has_more),
        None => html! {},
    }
}

pub(super) async fn page(Extension(shared): Console, filter: Filter) -> Response {
    let results = list(&shared.client().billing(), "", &filter).await;
    with_form(results, |results| {
        document(
            "Transfers",
            &html! { (form(&filter, shared.now())) (results) },
        )
    })
}

pub(super) fn form(filter: &Filter, now: u64) -> Markup {
    let rare = [
        filter.rare("Ledger", "ledger", ""),
        filter.rare("Code", "code", ""),
    ];
    html! { (ranges(filter, now, Unset::AllTime)) (filter.form(&range_fields(filter), &rare)) }
}

/// An empty account is any.
pub(super) async fn list(
    billing: &Billing,
    account: &str,
    filter: &Filter,
) -> Result<Markup, Failed> {
    let dates = Dates::of(filter)?;
    let request = ListTransfersRequest {
        filter: Some(TransferFilter {
            ledger: filter.ledger()?,
            code: filter.code()?,
            ..dates.transfers(account)
        }),
        ..Default::default()
    };
    let found = Newest::read(billing, &request, ROWS, filter.get("page")).await?;
    Ok(html! { (found.table(dates.zone)) (filter.more(found.next)) })
}
