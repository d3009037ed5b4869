//! A payment as one object. It is a view over the transfers of a charge or a hold, and of all that followed it.

use farthing_ledger::billing::wallet::DrawKind;
use farthing_ledger::billing::{LegKind, is_closing};
use farthing_ledger::{PendingStatus, Transfer, TransferRow};
use farthing_proto::convert::id::{format_id, parse_id};
use farthing_proto::v1;

use super::super::originals::{Original, is_streamed};
use super::super::wallets::details::WalletDetails;
use super::super::wallets::view::fixed;
use super::super::{Failure, Views, payments, usage};
use super::lookups;
use crate::access::visible_transfer;
use crate::billing::dated_keys::sent_key;
use crate::storage::Error;

/// Refunds in one timeline.
const REFUNDS_MAX: usize = 1_000;

pub(super) fn find(
    views: &mut Views<'_>,
    request: &v1::FindTransactionsRequest,
) -> Result<v1::FoundPayments, Failure> {
    let found = lookups::find(views, request)?;
    let named = match request.id.as_str() {
        "" => None,
        id => views.find_transfer("id", id)?.map(|row| row.transfer.id.0),
    };
    let (mut payments, mut roots) = (Vec::new(), Vec::new());
    for transaction in found.transactions {
        payments.extend(transaction.decline.map(declined));
        let legs = transaction.legs.iter().flat_map(|leg| &leg.transfer);
        let ids = legs.filter_map(|transfer| parse_id(&transfer.id).ok());
        for id in ids.filter(|id| named.is_none_or(|named| named == *id)) {
            if let Some(root) = root(views, id)?
                && !roots.contains(&root.row.sequence)
                && visible_transfer(&views.call.rights, &root.row.transfer)
            {
                roots.push(root.row.sequence);
                payments.push(view(views, root)?);
            }
        }
    }
    Ok(v1::FoundPayments {
        payments,
        searched: found.searched,
    })
}

/// The charge or hold that a transfer belongs to; `None` if it is no part of a payment.
fn root(views: &mut Views<'_>, mut id: u128) -> Result<Option<Original>, Error> {
    loop {
        let original = Original::with_id(views, id)?;
        let (transfer, details) = (&original.row.transfer, original.details());
        let earlier = match original.kind() {
            LegKind::Return | LegKind::Freeze | LegKind::Unfreeze => return Ok(None),
            _ if is_closing(transfer) || is_streamed(views, transfer)? => return Ok(None),
            LegKind::Refund | LegKind::ShareRefund => details.refunds[original.position],
            LegKind::Share => details
                .collector(original.position)
                .map(|position| original.transaction_id() + position as u128),
            _ if transfer.flags.resolves_pending() => Some(transfer.pending_id.0),
            _ => {
                let draw = views.draw(transfer)?;
                draw.settlement.filter(|_| draw.kind == DrawKind::Spent)
            }
        };
        match earlier {
            Some(earlier) => id = earlier,
            None => return Ok(Some(original)),
        }
    }
}

fn view(views: &mut Views<'_>, root: Original) -> Result<v1::PaymentView, Error> {
    let (first, reader) = (root.row.transfer, views.reader);
    let scale = views.scale(first.ledger)?;
    let hold = reader.pending(first.id)?;
    let mut timeline = Vec::new();
    let mut described = root.details().notes.to_bytes();
    let charges = match &hold {
        Some(hold) => {
            timeline.push(step(views, "held", &root, scale));
            payments::settlement(views, hold)?
        }
        None => vec![root],
    };
    let mut status = "paid";
    if let Some(hold) = &hold {
        match hold.status {
            PendingStatus::Pending => status = "held",
            PendingStatus::Posted => {}
            PendingStatus::Voided => {
                status = "voided";
                if let Some(void) = reader.resolver(hold, views.call.until)? {
                    timeline.push(step(
                        views,
                        status,
                        &Original::with_id(views, void.id.0)?,
                        scale,
                    ));
                }
            }
            PendingStatus::Expired => {
                status = "expired";
                timeline.push(v1::PaymentStep {
                    kind: status.to_owned(),
                    timestamp: first.expires_at().unwrap_or(0),
                    amount: fixed(first.amount, scale),
                    ..Default::default()
                });
            }
        }
    }

    let mut sums = Sums::default();
    let mut shares = Vec::new();
    for charge in &charges {
        let (transfer, draw) = (&charge.row.transfer, views.draw(&charge.row.transfer)?);
        sums.charged += transfer.amount;
        sums.refunded += reader.refunded(transfer.id)?;
        sums.shortfall += draw.shortfall.unwrap_or(0);
        sums.debt += draw.debt.unwrap_or(0);
        sums.credit += if draw.kind == DrawKind::Spent {
            draw.credit()
        } else {
            0
        };
        for share in charge.shares(views)? {
            if visible_transfer(&views.call.rights, &share) {
                sums.shared += share.amount;
                shares.push(v1::PaymentShare {
                    account_id: format_id(share.credit_account_id.0),
                    account_name: views.name(share.ledger, share.credit_account_id)?,
                    amount: fixed(share.amount, scale),
                    refunded: fixed(reader.refunded(share.id)?, scale),
                });
            }
        }
        timeline.push(step(views, "charged", charge, scale));
        for row in refunds(views, transfer)? {
            timeline.push(step(views, "refunded", &Original::of(views, row)?, scale));
        }
    }
    if let Some(charge) = charges.first() {
        if !charge.is_plain() {
            described = charge.details().notes.to_bytes();
        }
        status = match sums.refunded {
            0 => "paid",
            refunded if refunded < sums.charged => "partly_refunded",
            _ => "refunded",
        };
    }
    timeline.sort_by_key(|step| step.timestamp);
    views.call.access.charge(timeline.len());

    let notes = farthing_ledger::billing::Notes::from_bytes(&described).unwrap_or_default();
    let charged = charges.first().map(Original::details).unwrap_or_default();
    let labelled = charges.first().map_or(first, |charge| charge.row.transfer);
    let opening = timeline.first().cloned().unwrap_or_default();
    Ok(v1::PaymentView {
        id: format_id(first.id.0),
        status: status.to_owned(),
        key: opening.key,
        client: opening.client,
        description: notes.description.to_owned(),
        metadata: super::super::views::metadata(&notes),
        payer_id: format_id(first.debit_account_id.0),
        payer_name: views.name(first.ledger, first.debit_account_id)?,
        payee_id: format_id(first.credit_account_id.0),
        payee_name: views.name(first.ledger, first.credit_account_id)?,
        currency: views.currency(first.ledger)?,
        held: fixed(hold.map_or(0, |hold| hold.transfer.amount), scale),
        charged: fixed(sums.charged, scale),
        paid_by_credit: fixed(sums.credit, scale),
        shared: fixed(sums.shared, scale),
        refunded: fixed(sums.refunded, scale),
        shortfall: fixed(sums.shortfall, scale),
        debt: fixed(sums.debt, scale),
        shares,
        timeline,
        decline: None,
        quantities: usage::quantities(&charged.usage),
        used_at: charged.usage.used_at,
        spenders: WalletDetails::of(views, &labelled, None)?.spenders,
    })
}

/// In minor units.
#[derive(Default)]
struct Sums {
    charged: u128,
    credit: u128,
    shared: u128,
    refunded: u128,
    shortfall: u128,
    debt: u128,
}

fn step(views: &Views<'_>, kind: &str, original: &Original, scale: u8) -> v1::PaymentStep {
    let (transfer, details) = (&original.row.transfer, original.details());
    let shows_key = views.owns_key(original.transaction_id(), &details)
        || lookups::supports(&views.call.rights, transfer);
    let shown = |text: &str| if shows_key { text } else { "" }.to_owned();
    v1::PaymentStep {
        kind: kind.to_owned(),
        timestamp: transfer.timestamp,
        amount: fixed(transfer.amount, scale),
        transfer_id: format_id(transfer.id.0),
        key: shown(&sent_key(original.transaction_id(), details.key)),
        client: shown(details.principal),
        description: details.notes.description.to_owned(),
    }
}

/// Those that moved money, oldest first.
fn refunds(views: &Views<'_>, charge: &Transfer) -> Result<Vec<TransferRow>, Error> {
    if views.reader.refunded(charge.id)? == 0 {
        return Ok(Vec::new());
    }
    let is_shown = |row: &TransferRow| {
        row.transfer.amount > 0 && visible_transfer(&views.call.rights, &row.transfer)
    };
    // The limit counts hidden refunds too, or enough of them would make the search time out.
    let mut refunds = (views.reader).refunds_of(charge.id, REFUNDS_MAX, views.call.until)?;
    refunds.retain(is_shown);
    Ok(refunds)
}

fn declined(decline: v1::DeclineView) -> v1::PaymentView {
    let decimals = decline
        .amount
        .split_once('.')
        .map_or(0, |(_, decimals)| decimals.len());
    let zero = || fixed(0, decimals as u8);
    v1::PaymentView {
        id: decline.transaction_id.clone(),
        status: "declined".to_owned(),
        key: decline.key.clone(),
        client: decline.client.clone(),
        description: decline.description.clone(),
        metadata: Default::default(),
        payer_id: decline.debit_account_id.clone(),
        payer_name: decline.debit_account_name.clone(),
        payee_id: decline.credit_account_id.clone(),
        payee_name: decline.credit_account_name.clone(),
        currency: decline.currency.clone(),
        held: zero(),
        charged: zero(),
        paid_by_credit: zero(),
        shared: zero(),
        refunded: zero(),
        shortfall: zero(),
        debt: zero(),
        shares: Vec::new(),
        timeline: vec![v1::PaymentStep {
            kind: "declined".to_owned(),
            timestamp: decline.timestamp,
            amount: decline.amount.clone(),
            transfer_id: String::new(),
            key: decline.key.clone(),
            client: decline.client.clone(),
            description: decline.description.clone(),
        }],
        quantities: Default::default(),
        used_at: 0,
        spenders: Vec::from_iter((!decline.spender.is_empty()).then(|| decline.spender.clone())),
        decline: Some(decline),
    }
}
