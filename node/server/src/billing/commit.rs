//! The path of every billing write: resolve the items, authorise each, and commit those that remain.

use std::time::Instant;

use farthing_ledger::billing::wallet::{UpdateWallet, WalletSetting};
use farthing_ledger::billing::{Command, EdgeKind, Intent, Leg, StreamAction};
use farthing_ledger::entry::REQUEST_BYTES_MAX;
use farthing_ledger::{AccountId, ItemResult, SectionKind, Transfer};
use farthing_proto::access::Verb;
use farthing_proto::convert::consistency::Consistency;
use farthing_proto::error::{Reason, Refused};
use farthing_proto::limits::ITEMS_MAX;
use farthing_proto::v1;

use super::super::access::Access;
use super::super::context::{Context, storage_failed};
use super::super::{blocking, level};
use super::booked::Booked;
use super::hashes::{Secret, short};
use super::refunded_quantities::Locked;
use super::{Call, Failure, Views};
use crate::admission::{Admitted, Answer, Priority};

/// The status of an item that never reached the log.
pub(super) const REFUSED: &str = "refused";
/// Bytes of the commands in one request. The rest is for its header.
const PART_BYTES: usize = REQUEST_BYTES_MAX - (256 << 10);

/// The permissions that an item needs.
#[derive(Clone)]
pub(super) struct Needs {
    /// Those of these plain accounts or transfers.
    pub(super) plain: (SectionKind, Vec<u8>),
    pub(super) others: Vec<Permission>,
    /// The caller is known to control every hold that those transfers end.
    pub(super) ends_own_holds: bool,
    /// It takes a share back without refunding its payment, for which `refund` is not enough.
    pub(super) reclaims_share: bool,
}

/// What a plain account or transfer cannot express.
#[derive(Clone)]
pub(super) enum Permission {
    /// What a leg moves may reveal the funds of this account, given with its ledger.
    Read(u32, AccountId),
    RecordDebt(Transfer),
    /// By ledger, wallet and amount.
    ManageWallet(u32, AccountId, u128),
    /// By ledger and payer.
    BackdateUsage(u32, AccountId),
    /// Of the stream that this principal opened between the accounts of this transfer.
    Control(String, Transfer),
}

impl Needs {
    pub(super) fn transfers(items: Vec<u8>) -> Self {
        Self {
            plain: (SectionKind::Transfers, items),
            others: Vec::new(),
            ends_own_holds: false,
            reclaims_share: false,
        }
    }

    pub(super) fn account(account: Option<&farthing_ledger::Account>) -> Self {
        let items = account.iter().flat_map(|account| account.to_bytes());
        Self {
            plain: (SectionKind::Accounts, items.collect()),
            ..Self::transfers(Vec::new())
        }
    }

    pub(super) fn add(&mut self, transfer: &Transfer) {
        transfer.write_to(&mut self.plain.1);
    }

    pub(super) fn section(&self) -> (SectionKind, usize, &[u8]) {
        (self.plain.0, 0, &self.plain.1)
    }
}

/// A resolved item. Authorisation, the log and its result all use this one resolution.
pub(super) struct Prepared<'a> {
    pub(super) command: Command<'a>,
    pub(super) needs: Needs,
    /// The command in the log.
    items: Vec<u8>,
    item_count: usize,
}

impl<'a> Prepared<'a> {
    /// Encodes a command for the log.
    pub(super) fn new(mut command: Command<'a>, needs: Needs) -> Self {
        if let Command::Transaction(transaction) = &mut command
            && EdgeKind::of(transaction.fingerprint).is_none()
        {
            transaction.fingerprint = short(transaction.fingerprint);
        }
        let mut items = Vec::with_capacity(640);
        command.write_to(&mut items);
        Self {
            item_count: command.item_count(),
            command,
            needs,
            items,
        }
    }

    pub(super) fn setup(secret: u128) -> Self {
        Self::new(Command::Setup(secret), Needs::transfers(Vec::new()))
    }

    /// Replaces what is kept of the command. The log gets the command as it was.
    pub(super) fn map<'b>(self, keep: impl FnOnce(Command<'a>) -> Command<'b>) -> Prepared<'b> {
        Prepared {
            command: keep(self.command),
            needs: self.needs,
            items: self.items,
            item_count: self.item_count,
        }
    }

    fn priority(&self) -> Priority {
        let (kind, items) = &self.needs.plain;
        let protects = |leg: &Leg| {
            matches!(
                leg.intent,
                Intent::Revoke(_) | Intent::Freeze | Intent::Close(_)
            )
        };
        match &self.command {
            Command::Transaction(change) if change.legs.iter().any(protects) => {
                Priority::Protective
            }
            Command::Wallet(UpdateWallet {
                setting: WalletSetting::Limit(..),
                ..
            }) => Priority::Protective,
            // An unresolved item needs no permission, but still adds a row.
            _ if items.is_empty() => Priority::New,
            Command::Stream(change)
                if matches!(change.action, StreamAction::Pause | StreamAction::Close) =>
            {
                Priority::Protective
            }
            Command::Update(update) if update.overdraft_limit == Some(0) => Priority::Protective,
            _ => Priority::of(std::iter::once((*kind, items.as_slice()))),
        }
    }
}

/// An item's command and results, or why it was refused.
pub(super) type Done<'a, 'r> = Result<(Command<'a>, &'r [ItemResult]), v1::Refusal>;

/// Stores the cluster's secret if there is none.
pub(crate) async fn set_up(context: &Context, until: Instant) -> Result<(), Refused> {
    let stored = context.storage().reader().and_then(|reader| reader.setup());
    if stored
        .map_err(|error| storage_failed(context.storage(), &error))?
        .is_some()
    {
        return Ok(());
    }
    let mut random = [0; 16];
    getrandom::fill(&mut random)
        .map_err(|error| Refused::new(Reason::Internal, error.to_string()))?;
    let setup = Prepared::setup(u128::from_le_bytes(random));
    let call = Call::new(context, Access::own(context), until).await?;
    call.propose(&[&setup], Priority::Protective, &Locked::default())
        .await
        .map(drop)
}

/// Keeps the errors of one item from failing the others.
pub(super) fn of_item<T>(result: Result<T, Failure>) -> Result<Result<T, v1::Refusal>, Failure> {
    match result {
        Err(Failure::Refused(it))
            if matches!(
                it.reason,
                Some(Reason::InvalidField | Reason::PermissionDenied | Reason::OriginalArchived)
            ) =>
        {
            Ok(Err((*it).into()))
        }
        other => other.map(Ok),
    }
}

impl Call {
    /// Every billing write starts here, and so waits for the feature level before it is planned.
    pub(super) async fn secret(&self) -> Result<Secret, Failure> {
        if let Some(secret) = self.context.secret().get() {
            return Ok(*secret);
        }
        level::wait(&self.context, self.until).await?;
        let secret = Secret::read(&self.context.storage().reader()?)?
            .ok_or_else(|| Refused::new(Reason::Internal, "the cluster's secret is missing"))?;
        Ok(*self.context.secret().get_or_init(|| secret))
    }

    pub(super) async fn propose(
        &self,
        prepared: &[&Prepared<'_>],
        work: Priority,
        locked: &Locked,
    ) -> Result<Answer, Refused> {
        let items = Vec::from_iter(prepared.iter().map(|item| item.items.as_slice())).concat();
        let count = prepared.iter().map(|item| item.item_count).sum();
        let permit = self.context.admit(&self.access, work, items.len())?;
        // A leg or an account counts as one item, as in the plain calls.
        self.access.pay(
            prepared
                .iter()
                .map(|item| (item.item_count - 1).max(1))
                .sum(),
        )?;
        let sections: Vec<_> = prepared.iter().map(|item| item.needs.section()).collect();
        let request = Context::request(&self.principal, &self.rights, &sections)?;
        let request = request.billing(count, &items);
        let admitted = Admitted {
            permit,
            _locks: locked.locks(),
        };
        let answer = self
            .context
            .propose(&self.access, admitted, request, count, work, self.until)
            .await;
        self.context.service_accounts().note_applied(&sections);
        answer
    }

    /// Proposes items in as many requests as they need. Inherited metadata and the transfers of refunds can outgrow one.
    ///
    /// A later part that is refused replaces its items. As the error of the call, it would deny that the earlier parts were applied.
    async fn propose_in_parts(
        &self,
        prepared: &mut [Result<Prepared<'_>, v1::Refusal>],
        locked: Locked,
    ) -> Result<(Vec<ItemResult>, Booked), Refused> {
        let (mut results, mut booked, mut rest) = (Vec::new(), Booked::default(), prepared);
        while !rest.is_empty() {
            let (mut bytes, mut count) = (0, 0);
            let fitting = rest.iter().take_while(|item| {
                bytes += item.as_ref().map_or(0, |item| item.items.len());
                count += item.as_ref().map_or(0, |item| item.item_count);
                bytes <= PART_BYTES && count <= ITEMS_MAX
            });
            let length = fitting.count().max(1);
            let part: Vec<&Prepared<'_>> = rest[..length].iter().flatten().collect();
            if let Some(work) = part.iter().map(|item| item.priority()).min() {
                match self.propose(&part, work, &locked).await {
                    Ok(answer) => {
                        results.extend(answer.results.sections.into_iter().flatten());
                        booked.0.push(answer.outcome);
                    }
                    Err(refused) if refused.nothing_happened() && !results.is_empty() => {
                        let refusal = v1::Refusal::from(refused);
                        rest.fill_with(|| Err(refusal.clone()));
                        break;
                    }
                    Err(refused) => return Err(refused),
                }
            }
            rest = &mut rest[length..];
        }
        Ok((results, booked))
    }

    /// Returns what `finish` makes of each item, in order, and the log index.
    pub(super) async fn commit<'a, I, R>(
        &self,
        items: &'a [I],
        prepare: impl Fn(&mut Views<'_>, &'a I) -> Result<Prepared<'a>, Failure>,
        mut finish: impl FnMut(&mut Views<'_>, Done<'a, '_>) -> Result<R, Failure>,
    ) -> Result<(Vec<R>, u64), Failure> {
        let mut prepared = Vec::with_capacity(items.len());
        // What exists never changes, so a quorum is asked only before something is reported as missing.
        let (mut consistency, mut locked) = (Consistency::Stale, Locked::default());
        loop {
            let (has_missed, refunding) = {
                let reader = self.context.reader(consistency, self.until).await?;
                let mut views = Views::new(self, &reader, Verb::Read);
                views.is_write = true;
                prepared.clear();
                blocking(items.len(), || {
                    items.iter().try_for_each(|it| {
                        of_item(prepare(&mut views, it)).map(|it| prepared.push(it))
                    })
                })?;
                (views.has_missed, views.refunding)
            };
            if !locked.covers(&refunding) {
                Box::pin(locked.extend(self, &refunding)).await?;
            } else if !has_missed || consistency == Consistency::Linearizable {
                break;
            }
            consistency = Consistency::Linearizable;
        }
        if !self.rights.everything {
            self.authorise(&mut prepared).await?;
        }
        let (results, booked) = self.propose_in_parts(&mut prepared, locked).await?;
        let log_index = booked.0.last().map_or(0, |outcome| outcome.log_index);

        // From here on only storage can fail, which clients treat as an unknown outcome.
        let reader = self.context.storage().reader()?;
        let (mut views, mut rest) = (Views::new(self, &reader, Verb::Read), results.as_slice());
        views.booked = Some(&booked);
        let done = prepared.into_iter().map(|item| {
            let done = item.map(|it| {
                let results;
                (results, rest) = rest.split_at(it.item_count);
                (it.command, results)
            });
            finish(&mut views, done)
        });
        let mut finished = Vec::with_capacity(items.len());
        blocking(items.len(), || {
            done.into_iter()
                .try_for_each(|result| result.map(|result| finished.push(result)))
        })?;
        Ok((finished, log_index))
    }
}
