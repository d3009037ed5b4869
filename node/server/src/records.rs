//! `farthing.v1.Records` in typed form.

use farthing_ledger::SectionKind;
use farthing_proto::convert;
use farthing_proto::convert::consistency::Consistency;
use farthing_proto::error::{Reason, Refused};
use farthing_proto::limits::REQUEST_BYTES_MAX;
use farthing_proto::v1;
use farthing_proto::v1::records_server::Records;
use prost::Message as _;
use tonic::{Request, Response, Status};

use super::access::{Access, may_read_payee_record, refusal_of_listing, refusal_of_record};
use super::context::{Context, deadline, storage_failed};
use super::only_section;
use super::transfers::check_count;

/// Rows that one page of a list examines. Their values take at most half of a response.
const PAGE_ROWS: usize = 512;

/// The service.
#[derive(Clone)]
pub(super) struct Service(pub(super) Context);

#[tonic::async_trait]
impl Records for Service {
    async fn write_records(
        &self,
        request: Request<v1::WriteRecordsRequest>,
    ) -> Result<Response<v1::WriteRecordsReply>, Status> {
        if let Some(reply) = super::forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let until = deadline(request.metadata());
        let access = Access::of(&request)?;
        let messages = request.into_inner().records;
        check_count("records", messages.len())?;
        let records = convert::record::from_wire(&messages).map_err(Refused::invalid)?;
        let mut items = Vec::new();
        records
            .iter()
            .for_each(|record| record.write_to(&mut items));
        let answer = self
            .0
            .submit(
                &access,
                &[(SectionKind::Records, records.len(), &items)],
                until,
            )
            .await?;
        let (results, log_index) = only_section(answer);
        let results = convert::status::records_to_wire(&results, log_index);
        Ok(self.0.reply(v1::WriteRecordsReply { results }))
    }

    async fn lookup_records(
        &self,
        request: Request<v1::LookupRecordsRequest>,
    ) -> Result<Response<v1::LookupRecordsReply>, Status> {
        let until = deadline(request.metadata());
        let access = Access::of(&request)?;
        let request = request.into_inner();
        check_count("keys", request.keys.len())?;
        let keys = convert::record::keys_from_wire(&request.keys).map_err(Refused::invalid)?;
        let rights = access
            .require(|rights| keys.iter().find_map(|key| refusal_of_record(rights, key)))
            .await?;
        access.pay(keys.len())?;
        let reader = self.0.reader(request.consistency.into(), until).await?;
        let records = tokio::task::block_in_place(|| {
            // A key takes ten bytes and its record 4 KiB: what no answer holds is not gathered first.
            let (mut records, mut left) = (Vec::with_capacity(keys.len()), REQUEST_BYTES_MAX);
            for key in &keys {
                let found = reader.record(key);
                let found = found.map_err(|error| storage_failed(self.0.storage(), &error))?;
                // Billing rows include the cluster's secret, and have their own calls and permissions.
                let found =
                    found.filter(|_| key.namespace() != farthing_ledger::billing::NAMESPACE);
                let found = match rights.only_requests_payouts()
                    && !may_read_payee_record(&rights, key)
                {
                    true => found
                        .and_then(|record| super::payouts::requests::visible(&rights, key, record)),
                    false => found,
                };
                let record = convert::record::to_wire(key, found.as_ref());
                let rest = left.checked_sub(record.encoded_len());
                left = rest.ok_or_else(too_large)?;
                records.push(record);
            }
            Ok::<_, Refused>(records)
        })?;
        Ok(self.0.reply(v1::LookupRecordsReply {
            records,
            applied_index: reader.applied_index(),
        }))
    }

    async fn list_records(
        &self,
        request: Request<v1::ListRecordsRequest>,
    ) -> Result<Response<v1::RecordPage>, Status> {
        let until = deadline(request.metadata());
        let access = Access::of(&request)?;
        let v1::ListRecordsRequest {
            namespace,
            prefix,
            after,
        } = request.into_inner();
        // Billing rows include the cluster's secret, and have their own calls and permissions.
        if namespace == farthing_ledger::billing::NAMESPACE {
            return Err(Refused::new(Reason::InvalidField, "namespace must not be 0").into());
        }
        let rights = access
            .require(|rights| refusal_of_listing(rights, namespace))
            .await?;
        let reader = self.0.reader(Consistency::Linearizable, until).await?;
        let rows: Result<Vec<_>, _> = tokio::task::block_in_place(|| {
            let rows = reader.records_after(namespace, &prefix, &after)?;
            rows.take(PAGE_ROWS).collect()
        });
        let rows = rows.map_err(|error| storage_failed(self.0.storage(), &error))?;
        access.pay(rows.len().max(1))?;
        let last = rows.get(PAGE_ROWS - 1).map(|(key, _)| key.key().to_vec());
        let records = rows
            .iter()
            .filter(|(key, _)| refusal_of_record(&rights, key).is_none())
            .filter_map(|(key, record)| convert::record::to_wire(key, Some(record)).record)
            .collect();
        rights.check_complete()?;
        Ok(self.0.reply(v1::RecordPage {
            records,
            next_after: last.unwrap_or_default().into(),
        }))
    }
}

/// An answer holds no more than a request.
fn too_large() -> Refused {
    let message = format!("the records exceed {REQUEST_BYTES_MAX} bytes: request fewer");
    Refused::new(Reason::TooLarge, message)
}
