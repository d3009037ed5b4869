//! Freezes and closes accounts, and undoes that. The other side of each entry is the ledger's closure account.

use farthing_ledger::billing::{
    BillingStatus, CLOSE_CODE, CLOSURE_ACCOUNT_CODE, Close, FREEZE_CODE, Intent, Leg, Route,
    Transaction, closed_accounts,
};
use farthing_ledger::{
    Account, AccountFlags, AccountId, CreateTransferStatus, SectionKind, Transfer,
};
use farthing_proto::v1::{self, AccountAction as Action};

use super::super::commit::{Needs, Prepared};
use super::super::draft::unbooked_leg;
use super::super::hashes::{Fingerprint, Secret};
use super::super::input::{self, invalid};
use super::super::results::{Parts, finish};
use super::super::{Call, Failure, Views};
use super::{replay, response};
use crate::access::{Access, Rights};

#[derive(Clone, Copy)]
pub(in crate::billing) enum State {
    Open,
    Frozen,
    Closed,
}

impl State {
    pub(in crate::billing) fn of(account: &Account, closing_hold: Option<&Transfer>) -> Self {
        match closing_hold {
            Some(hold) if hold.code == FREEZE_CODE => Self::Frozen,
            _ if account.flags.contains(AccountFlags::CLOSED) => Self::Closed,
            _ if account.is_frozen() => Self::Frozen,
            _ => Self::Open,
        }
    }

    pub(in crate::billing) fn name(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Frozen => "frozen",
            Self::Closed => "closed",
        }
    }
}

#[derive(Default)]
struct Plan {
    account: Option<Account>,
    declined: Option<u32>,
    /// The closing hold to void. A new one replaces it, so that a tenant's own freeze cannot pre-empt an operator's.
    lifted: Option<Transfer>,
    /// The author of the freeze that it ends or replaces.
    frozen_by: Option<String>,
    sweep: Option<Transfer>,
    legs: Vec<Leg>,
    /// The ledger's closure account, if it does not exist yet.
    new_account: Option<Account>,
}

pub(super) async fn change(
    call: &Call,
    request: &v1::AccountStateChange,
) -> Result<v1::TransactionResults, Failure> {
    let key = input::key(&request.key)?;
    let notes = input::notes(&request.description, &request.metadata)?;
    if request.action() == Action::Unspecified {
        return Err(invalid("action", "is missing or unknown"));
    }
    if request.action() != Action::Close && !request.sweep_to.is_empty() {
        return Err(invalid("sweep_to", "is only for closing an account"));
    }
    let secret = call.secret().await?;
    let id = call.transaction_id(secret, key)?;
    let fingerprint = Fingerprint::new(&notes)
        .text(Some("account state"))
        .number(request.action.unsigned_abs())
        .reference(&request.account)
        .reference(&request.sweep_to)
        .finish();
    let (replayed, plan) = call
        .read(None, |views| {
            views.is_write = true;
            Ok((
                replay(views, id, fingerprint)?,
                Plan::new(views, secret, request)?,
            ))
        })
        .await?;
    if let Some(reply) = replayed {
        call.access.pay(1)?;
        return Ok(reply);
    }

    let needs = Needs::account(plan.account.as_ref());

    // `open_prepaid` may only lift a closing hold of its own.
    if let (Some(account), Action::Freeze | Action::Close) = (&plan.account, request.action()) {
        let refusal = |rights: &Rights| {
            (!rights.may_close(account.ledger, account.id))
                .then(|| "freezing or closing an account needs `open_accounts` for it".to_owned())
        };
        call.access.require(refusal).await?;
    }
    call.authorise_part(&needs).await?;
    if let Some(hold) = &plan.lifted {
        call.access.check_reopening(hold).await?;
        if closed_accounts(hold).count() > 1 {
            return Err(invalid(
                "account",
                "one hold closed it together with another account; void that hold to reopen both",
            ));
        }
    }
    if let (Some(author), Some(account)) = (&plan.frozen_by, &plan.account) {
        call.access.check_unfreezing(author, account).await?;
    }
    if let Some(sweep) = plan.sweep {
        call.authorise_part(&Needs::transfers(sweep.to_bytes().to_vec()))
            .await?;
    }
    if let Some(account) = plan.new_account {
        let sections = [(SectionKind::Accounts, 1, &account.to_bytes()[..])];
        call.context
            .submit(&Access::own(&call.context), &sections, call.until)
            .await?;
    }

    let transaction = [Transaction {
        id,
        fingerprint,
        key,
        declined: plan.declined.map(|status| (0, status)),
        legs: plan.legs,
        notes,
        ..Transaction::default()
    }];
    let committed = call.commit(
        &transaction,
        |views, transaction| Ok(Prepared::keyed(views, transaction.clone(), needs.clone())?),
        |views, done| Ok(finish(views, done, Parts::ALL)?),
    );
    committed.await.map(response)
}

fn obstacle(action: Action, state: State, has_hold: bool) -> Option<BillingStatus> {
    match (action, state) {
        (Action::Unfreeze, State::Open | State::Closed) => Some(BillingStatus::AccountNotFrozen),
        (Action::Reopen, State::Open | State::Frozen) => Some(BillingStatus::AccountNotClosed),
        (_, State::Closed) if action == Action::Freeze || !has_hold => {
            Some(BillingStatus::AccountClosed)
        }
        _ => None,
    }
}

impl Plan {
    fn new(
        views: &mut Views<'_>,
        secret: Secret,
        request: &v1::AccountStateChange,
    ) -> Result<Self, Failure> {
        let found = views.find_account("account", &request.account)?;
        let recipient = (!request.sweep_to.is_empty())
            .then(|| views.find_id("sweep_to", &request.sweep_to))
            .transpose()?;
        let declined = |status| {
            Ok(Self {
                account: found,
                declined: Some(status),
                legs: vec![unbooked_leg()],
                ..Self::default()
            })
        };
        let Some(account) = found else {
            return declined(BillingStatus::AccountNotFound.code());
        };
        let lifted = views.reader.closing_hold(&account)?;
        if let Some(status) = obstacle(
            request.action(),
            State::of(&account, lifted.as_ref()),
            lifted.is_some(),
        ) {
            return declined(status.code());
        }
        // Debt could hide granted credit in the balance.
        if request.action() == Action::Close && views.reader.wallet(&account)?.restricted() > 0 {
            return declined(BillingStatus::AccountNotEmpty.code());
        }
        // A closed account can be swept again whatever it still waits for.
        if request.action() == Action::Close
            && !matches!(State::of(&account, lifted.as_ref()), State::Closed)
            && views
                .reader
                .has_unfinished_stream(account.id, views.call.until)?
        {
            // Holds and funds take precedence.
            let status = if account.debits_pending == 0
                && recipient.is_none()
                && account.credits_posted > account.debits_posted
            {
                BillingStatus::AccountNotEmpty
            } else if account.debits_pending > 0 {
                BillingStatus::AccountHasHolds
            } else {
                BillingStatus::AccountHasStreams
            };
            return declined(status.code());
        }
        if recipient == Some(None) {
            return declined(CreateTransferStatus::CreditAccountNotFound.code());
        }
        let closure_account = Account {
            id: AccountId(secret.closure_account_id(account.ledger)),
            ledger: account.ledger,
            code: CLOSURE_ACCOUNT_CODE,
            flags: AccountFlags::CLOSED,
            ..Account::default()
        };
        let route = Route {
            payer: closure_account.id,
            payee: account.id,
            ledger: account.ledger,
            code: FREEZE_CODE,
            user_data: None,
        };
        let mut plan = Self {
            account: found,
            lifted,
            ..Self::default()
        };
        let mut add = |route: Route, intent: Intent| plan.legs.push(Leg { route, intent });
        if let Some(hold) = lifted {
            add(Route::of(&hold), Intent::Void(hold.id));
        }
        let action = request.action();
        if account.is_frozen() && matches!(action, Action::Unfreeze | Action::Close) {
            add(route.between(route.payee, route.payer), Intent::Unfreeze);
        }
        if action == Action::Freeze {
            add(route, Intent::Freeze);
        }
        if action == Action::Close {
            let route = Route {
                code: CLOSE_CODE,
                ..route
            };
            let close = Close {
                sweep_to: recipient.flatten(),
                planned_at: views.reader.applied().clock.timestamp,
            };
            add(route, Intent::Close(close));
            plan.sweep = close.sweep_to.map(|recipient| route.sweep(recipient));
        }
        if account.is_frozen() && action != Action::Reopen {
            plan.frozen_by = Some(views.reader.freeze(account.id)?.by);
        }
        if matches!(action, Action::Freeze | Action::Close)
            && views.reader.account(closure_account.id)?.is_none()
        {
            plan.new_account = Some(closure_account);
        }
        Ok(plan)
    }
}
