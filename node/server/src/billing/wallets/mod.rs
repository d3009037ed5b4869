//! `farthing.v1.Wallets`, and the wallet fields of transactions. The state machine has the rules.

mod changes;
pub(super) mod details;
mod sweep;
pub(super) mod terms;
pub(super) mod view;

use farthing_proto::access::MANAGE_WALLETS;
use farthing_proto::v1;
use farthing_proto::v1::wallets_server::Wallets;
use tonic::{Request, Response, Status};

pub(crate) use self::sweep::keep_sweeping;
use super::Service;
use crate::access::{Access, Rights};
use crate::forward;

#[tonic::async_trait]
impl Wallets for Service {
    async fn change_wallets(
        &self,
        request: Request<v1::ChangeWalletsRequest>,
    ) -> Result<Response<v1::TransactionResults>, Status> {
        let denial = |rights: &Rights| {
            (!rights.manages_wallets()).then(|| format!("it needs `{MANAGE_WALLETS}`"))
        };
        Access::of(&request)?.require(denial).await?;
        if let Some(reply) = forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let (call, request) = self.call(request).await?;
        call.reply(changes::apply(&call, &request.changes).await)
    }

    async fn get_wallet(
        &self,
        request: Request<v1::GetWalletRequest>,
    ) -> Result<Response<v1::GetWalletReply>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(
            call.read(request.consistency, |views| view::get(views, &request))
                .await,
        )
    }
}
