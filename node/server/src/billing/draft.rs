//! Resolves the legs of a request into typed legs, and collects the permissions that they need.

use farthing_ledger::billing::wallet::{
    DrawKind, GRANT_CODE, RETURN_CODE, SUSPENSE_CODE, remainder_account,
};
use farthing_ledger::billing::{
    BillingStatus, Capture, Credit, Hold, Intent, Leg, LegKind as Booked, Pay, Refund, Route,
    Settle, Share, Shortfall, is_closing,
};
use farthing_ledger::{AccountFlags, AccountId, CreateTransferStatus, Transfer, TransferFlags};
use farthing_proto::v1::{self, LegKind};

use super::commit::{Needs, Permission};
use super::hashes::Secret;
use super::input::invalid;
use super::originals::{self, Original};
use super::wallets::terms::{is_limited_spender, other_account};
use super::{Failure, Views, fields, shares};

/// What was found, or the status for something that does not exist.
type Found<T> = Result<T, u32>;

/// A transaction in the making.
pub(super) struct Draft {
    pub(super) legs: Vec<Leg>,
    pub(super) declined: Option<(u8, u32)>,
    pub(super) needs: Needs,
    /// What its captures and refunds follow up on.
    pub(super) originals: Vec<Original>,
}

/// Stands for a leg that is declined before it is booked.
pub(super) fn unbooked_leg() -> Leg {
    Leg {
        route: Route::default(),
        intent: Intent::Pay(Pay::default()),
    }
}

impl Draft {
    pub(super) fn new() -> Self {
        Self {
            legs: Vec::new(),
            declined: None,
            needs: Needs {
                ends_own_holds: true,
                ..Needs::transfers(Vec::with_capacity(3 * Transfer::BYTES))
            },
            originals: Vec::new(),
        }
    }

    /// Declines the next leg, unless an earlier one is declined.
    pub(super) fn decline(&mut self, status: u32) {
        self.declined = self.declined.or(Some((self.legs.len() as u8, status)));
    }

    /// `risk` is the status of a leg that a scorer declined.
    pub(super) fn add(
        &mut self,
        views: &mut Views<'_>,
        secret: Secret,
        sent: &v1::Leg,
        risk: Option<u32>,
    ) -> Result<(), Failure> {
        let (kind, route) = (fields::check(sent)?, fields::labels(sent)?);
        let number = self.legs.len() as u8;
        let found = match kind {
            LegKind::Transfer | LegKind::Hold => self.add_movement(views, sent, route)?,
            LegKind::Capture | LegKind::Void => match originals::hold(views, secret, sent)? {
                Some(hold) => self.add_end(views, sent, route, hold)?,
                None => Err(CreateTransferStatus::PendingTransferNotFound.code()),
            },
            LegKind::Refund => {
                let payment = originals::payment(views, secret, sent)?;
                self.add_refund(views, sent, route, payment)?
            }
        };
        if let Err(status) = found {
            // Only the syntax can be checked without a ledger.
            fields::amount(sent, None)?;
            self.decline(status);
            self.legs.push(unbooked_leg());
        }
        self.declined = self.declined.or(risk.map(|status| (number, status)));
        Ok(())
    }

    fn push(&mut self, sent: &v1::Leg, route: Route, intent: Intent) {
        // The state machine checks a given ledger against the accounts.
        let ledger = if sent.ledger == 0 {
            route.ledger
        } else {
            sent.ledger
        };
        let route = Route { ledger, ..route };
        self.legs.push(Leg { route, intent });
    }

    /// Adds the permissions for a debit under this policy.
    fn debit(&mut self, transfer: &Transfer, shortfall: Shortfall) {
        self.needs.add(transfer);
        let others = &mut self.needs.others;
        if shortfall != Shortfall::Decline {
            others.push(Permission::Read(transfer.ledger, transfer.debit_account_id));
        }
        if matches!(shortfall, Shortfall::Debt | Shortfall::Incurred) {
            others.push(Permission::RecordDebt(*transfer));
        }
    }

    /// Resolves the shares of a leg. Each is a transfer of its payee.
    fn shares(
        &mut self,
        views: &mut Views<'_>,
        sent: &v1::Leg,
        route: &Route,
        most: u128,
    ) -> Result<Found<Vec<Share>>, Failure> {
        let found = shares::resolve(views, &sent.shares, route)?;
        for share in found.iter().flatten() {
            let route = route.between(route.payee, share.recipient);
            self.needs.add(&route.transfer(share.of(most)));
        }
        Ok(found.ok_or(CreateTransferStatus::CreditAccountNotFound.code()))
    }

    fn add_movement(
        &mut self,
        views: &mut Views<'_>,
        sent: &v1::Leg,
        labels: Route,
    ) -> Result<Found<()>, Failure> {
        let payer = find_payer(views, sent, "debit_account", &sent.debit_account)?;
        let payee = match sent.controlling_payee.as_str() {
            "" => views.find_id("credit_account", &sent.credit_account)?,
            payee => views.find_id("controlling_payee", payee)?,
        };
        let Some((payer, ledger)) = payer else {
            return Ok(Err(CreateTransferStatus::DebitAccountNotFound.code()));
        };
        let suspense = other_account(views, "suspense_account", &sent.suspense_account, ledger)?;
        if suspense == Some(payer) {
            return Err(invalid(
                "suspense_account",
                "must differ from the debit account",
            ));
        }
        // Any other obstacle can change, so the state machine finds it.
        let (payee, code) = match (payee, suspense) {
            (Some(payee), _) => (payee, labels.code.max(1)),
            (None, Some(suspense)) => (suspense, SUSPENSE_CODE),
            (None, None) => return Ok(Err(CreateTransferStatus::CreditAccountNotFound.code())),
        };
        let route = Route {
            ledger,
            code,
            ..labels.between(payer, payee)
        };
        let amount = fields::amount(sent, Some(views.scale(ledger)?))?.unwrap_or(0);
        let credit = if sent.cash_only {
            Credit::None
        } else {
            Credit::Any
        };
        let shortfall = fields::shortfall(sent);
        if sent.kind() == LegKind::Hold {
            self.debit(&route.transfer(amount), shortfall);
            let hold = Hold {
                amount,
                credit,
                collects: shortfall == Shortfall::Collect,
                timeout_s: sent.timeout_s,
                payee_controls: !sent.controlling_payee.is_empty(),
            };
            self.push(sent, route, Intent::Hold(hold));
            return Ok(Ok(()));
        }

        let (mut fallbacks, mut last) = (Vec::new(), route);
        for (index, account) in sent.fallback_accounts.iter().enumerate() {
            self.debit(&last.transfer(amount), Shortfall::Collect);
            let field = format!("fallback_accounts[{index}]");
            let Some((payer, ledger)) = find_payer(views, sent, &field, account)? else {
                return Ok(Err(CreateTransferStatus::DebitAccountNotFound.code()));
            };
            fallbacks.push(payer);
            last = Route {
                payer,
                ledger,
                ..route
            };
        }
        self.debit(&last.transfer(amount), shortfall);
        if let Some(suspense) = suspense {
            self.needs
                .add(&route.between(payer, suspense).transfer(amount));
        }
        let shares = self.shares(views, sent, &route, amount)?;
        Ok(shares.map(|shares| {
            let pay = Pay {
                amount,
                credit,
                shortfall,
                fallbacks,
                suspense,
                shares,
            };
            self.push(sent, route, Intent::Pay(pay));
        }))
    }

    fn add_end(
        &mut self,
        views: &mut Views<'_>,
        sent: &v1::Leg,
        labels: Route,
        original: Original,
    ) -> Result<Found<()>, Failure> {
        let (hold, call) = (original.row.transfer, views.call);
        let route = fields::inherited(labels, &hold);
        let amount = fields::amount(sent, Some(views.scale(hold.ledger)?))?.unwrap_or(hold.amount);
        self.needs.ends_own_holds &= call.rights.everything
            || (original.is_controlled_by(call)
                && !is_closing(&hold)
                && !views.reader.is_payee_hold(hold.id)?);
        self.needs.add(&Transfer {
            pending_id: hold.id,
            flags: match sent.kind() {
                LegKind::Void => TransferFlags::VOID_PENDING_TRANSFER,
                _ => TransferFlags::POST_PENDING_TRANSFER,
            },
            ..route.transfer(amount)
        });
        if sent.kind() == LegKind::Void {
            self.push(sent, route, Intent::Void(hold.id));
            return Ok(Ok(()));
        }
        let shares = match self.shares(views, sent, &route, amount)? {
            Ok(shares) => shares,
            Err(status) => return Ok(Err(status)),
        };
        // A plain hold has the credit of a plain transfer, and so has its settlement.
        let credit = if original.is_plain() {
            Credit::Named
        } else {
            Credit::Any
        };
        let intent = if sent.settle {
            // Whoever controls the hold, free funds need the permission for a new transfer.
            let shortfall = match fields::shortfall(sent) {
                Shortfall::Decline | Shortfall::Collect => {
                    self.needs.add(&route.transfer(amount));
                    Shortfall::Collect
                }
                shortfall => {
                    self.debit(&route.transfer(amount), shortfall);
                    shortfall
                }
            };
            Intent::Settle(Settle {
                hold: hold.id,
                cost: amount,
                credit,
                shortfall,
                despite_freeze: !call.rights.pays_itself(&hold),
                shares,
            })
        } else {
            Intent::Capture(Capture {
                hold: hold.id,
                amount,
                credit,
                shares,
            })
        };
        self.push(sent, route, intent);
        self.originals.push(original);
        Ok(Ok(()))
    }

    /// Refunds a payment, which has several transfers if it was settled below feature level 5.
    pub(super) fn add_refund(
        &mut self,
        views: &mut Views<'_>,
        sent: &v1::Leg,
        labels: Route,
        payment: Vec<Original>,
    ) -> Result<Found<()>, Failure> {
        let Some(first) = payment.first().map(|original| original.row.transfer) else {
            return Ok(Err(BillingStatus::OriginalNotFound.code()));
        };
        if originals::moved_bank_money(views, &first)? || originals::is_streamed(views, &first)? {
            return Ok(Err(BillingStatus::NotRefundable.code()));
        }
        let amount = fields::amount(sent, Some(views.scale(first.ledger)?))?;
        for (number, (original, amount)) in originals::spread(views, payment, amount)?
            .into_iter()
            .enumerate()
        {
            let (route, refund) = self.refund(views, sent, labels, &original, amount)?;
            let is_further = number > 0;
            self.push(
                sent,
                route,
                Intent::Refund(Refund {
                    is_further,
                    ..refund
                }),
            );
            self.originals.push(original);
        }
        Ok(Ok(()))
    }

    fn refund(
        &mut self,
        views: &mut Views<'_>,
        sent: &v1::Leg,
        labels: Route,
        original: &Original,
        amount: Option<u128>,
    ) -> Result<(Route, Refund), Failure> {
        let (paid, shortfall) = (original.row.transfer, fields::shortfall(sent));
        self.needs.reclaims_share |= original.kind() == Booked::Share;
        let remainder = match remainder_account(&paid).filter(|_| paid.code == GRANT_CODE) {
            Some(account) if views.draw(&paid)?.kind == DrawKind::Granted => Some(account),
            _ => None,
        };
        let route = Route {
            ledger: paid.ledger,
            code: match labels.code {
                0 if remainder.is_some() => RETURN_CODE,
                0 => paid.code,
                code => code,
            },
            ..labels.between(paid.credit_account_id, paid.debit_account_id)
        };
        // A refund follows its original to any wallet. One of the company's accounts must be among the role's payees.
        let recipient = views.account_by_id(Some(route.payee))?.unwrap_or_default();
        let is_wallet = recipient
            .flags
            .contains(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS);
        let needs = Transfer {
            pending_id: if is_wallet {
                paid.id
            } else {
                Default::default()
            },
            ..route.transfer(amount.unwrap_or(paid.amount))
        };
        self.debit(&needs, shortfall);
        if let Some(debit_account_id) = remainder {
            self.needs.add(&Transfer {
                debit_account_id,
                ..needs
            });
        }

        let shares = if sent.payee_bears {
            Vec::new()
        } else {
            original.shares(views)?
        };
        if shortfall == Shortfall::Collect && !shares.is_empty() {
            let why =
                "collect cannot take shares back; set incurred, or let the payee bear the refund";
            return Err(invalid("on_shortfall", why));
        }
        for share in &shares {
            let route = route.between(share.credit_account_id, route.payer);
            self.debit(&route.transfer(share.amount.min(needs.amount)), shortfall);
        }
        let rights = &views.call.rights;
        let skips_limits = shortfall != Shortfall::Incurred
            && (rights.may_record_debt(&needs)
                || rights.may_manage_wallet(needs.ledger, route.payer, needs.amount))
            && !is_limited_spender(views, route.payer)?;
        let refund = Refund {
            original: paid.id,
            amount,
            shortfall,
            skips_limits,
            shares: shares.iter().map(shares::paid).collect(),
            remainder,
            is_further: false,
        };
        Ok((route, refund))
    }
}

/// A debit account and its ledger. The account need not be read if the leg gives the ledger.
fn find_payer(
    views: &mut Views<'_>,
    sent: &v1::Leg,
    field: &str,
    reference: &str,
) -> Result<Option<(AccountId, u32)>, Failure> {
    Ok(
        match sent.ledger != 0 && views.ledger(sent.ledger)?.is_some() {
            true => views.find_id(field, reference)?.map(|id| (id, sent.ledger)),
            false => views
                .find_with_ledger(field, reference)?
                .map(|account| (account.id, account.ledger)),
        },
    )
}
