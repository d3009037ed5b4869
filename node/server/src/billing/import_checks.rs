//! `farthing.v1.ImportChecks`: authorises the writes of an import without making them.

use farthing_ledger::{Account, SectionKind, Transfer};
use farthing_proto::access::{BACKDATE_USAGE, Verb};
use farthing_proto::v1;
use farthing_proto::v1::import_checks_server::ImportChecks;
use tonic::{Request, Response, Status};

use super::imports::{is_late, require_times_of_use};
use super::input::{self, invalid};
use super::{Call, Failure, Service};
use crate::access::{AccountEdit, Rights, refusal_of};
use crate::transfers::check_count;

#[tonic::async_trait]
impl ImportChecks for Service {
    async fn check_import(
        &self,
        request: Request<v1::CheckImportRequest>,
    ) -> Result<Response<v1::CheckImportReply>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(check(&call, &request).await)
    }
}

async fn check(
    call: &Call,
    request: &v1::CheckImportRequest,
) -> Result<v1::CheckImportReply, Failure> {
    let count = request.accounts.len() + request.transfers.len();
    check_count("accounts and transfers", count.max(1))?;
    call.access.pay(count)?;
    let (mut accounts, mut sections) = (Vec::new(), Vec::new());
    for planned in &request.accounts {
        if !planned.name.is_empty() {
            input::name(&planned.name)?;
        }
        let bytes = planned.account[..].try_into();
        accounts.push(Account::from_bytes(
            bytes.map_err(|_| invalid("account", "expected 128 bytes"))?,
        ));
        sections.push((SectionKind::Accounts, 0, &planned.account[..]));
    }
    let mut has_late = false;
    for planned in &request.transfers {
        let bytes = planned.transfer[..].try_into();
        let bytes = bytes.map_err(|_| invalid("transfer", "expected 128 bytes"))?;
        has_late |= is_late(&Transfer::from_bytes(bytes));
        sections.push((SectionKind::Transfers, 0, &planned.transfer[..]));
    }
    if has_late {
        require_times_of_use(call)?;
    }
    let rights = call
        .access
        .require(|rights| refusal(rights, request, &accounts))
        .await?;
    call.access
        .check_reservations(&rights, &sections, call.until)
        .await?;
    Ok(v1::CheckImportReply {
        unrestricted: rights.may_anywhere(Verb::OpenAccounts)
            && rights.may_anywhere(Verb::Transfer),
    })
}

fn refusal(
    rights: &Rights,
    request: &v1::CheckImportRequest,
    accounts: &[Account],
) -> Option<String> {
    let ledger = request.new_ledger;
    if ledger != 0 && !rights.may_on(Verb::RegisterLedgers, ledger) {
        return Some(format!("the new ledger {ledger} needs `register_ledgers`"));
    }
    let accounts = accounts.iter().zip(&request.accounts);
    for (account, planned) in accounts.clone() {
        let plain = AccountEdit::plain(account);
        let edit = AccountEdit {
            name: (!planned.exists).then_some(planned.name.as_str()),
            chooses_id: !planned.exists,
            creates_money: plain.creates_money && !planned.exists,
            ..plain
        };
        if let Some(why) = rights.refusal_of_edit(&edit) {
            let name = match planned.name.as_str() {
                "" => "without a name",
                name => name,
            };
            return Some(format!("line {}: the account {name} {why}", planned.line));
        }
    }
    let names = accounts
        .filter(|(_, planned)| !planned.name.is_empty())
        .map(|(account, planned)| (account.id.0, planned.name.as_str().into()));
    let rights = rights.assuming(names.collect());
    request.transfers.iter().find_map(|planned| {
        let transfer = Transfer::from_bytes(planned.transfer.first_chunk()?);
        if is_late(&transfer)
            && !rights.may_backdate_usage(transfer.ledger, transfer.debit_account_id)
        {
            let line = planned.line;
            return Some(format!(
                "line {line}: late usage needs `{BACKDATE_USAGE}` for the payer"
            ));
        }
        let why = refusal_of(
            &rights,
            &[(SectionKind::Transfers, 0, &planned.transfer[..])],
        )?;
        let why = why.replace("transfers[0]", "the transfer");
        Some(format!("line {}: {why}", planned.line))
    })
}
