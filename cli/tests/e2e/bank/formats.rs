//! Fragments of bank reports, for cases that the test bank does not write: batches, odd references and malformed entries.

use farthing_test_bank::files::formats::{ACCOUNT as IBAN, Order};

fn document(version: &str, root: &str, body: &str) -> String {
    format!(
        "<?xml version=\"1.0\"?><Document xmlns=\"urn:iso:std:iso:20022:tech:xsd:{version}\"><{root}><GrpHdr><MsgId>M</MsgId>\
         <CreDtTm>2026-10-05T09:00:00Z</CreDtTm></GrpHdr>{body}</{root}></Document>"
    )
}

pub(super) fn pain002(file: &str, rejected: &[&Order], code: &str) -> String {
    let mut body = format!(
        "<OrgnlGrpInfAndSts><OrgnlMsgId>{file}</OrgnlMsgId><OrgnlMsgNmId>pain.001.001.09</OrgnlMsgNmId><GrpSts>PART</GrpSts>\
         </OrgnlGrpInfAndSts><OrgnlPmtInfAndSts><OrgnlPmtInfId>{file}</OrgnlPmtInfId>"
    );
    for item in rejected {
        body += &format!(
            "<TxInfAndSts><OrgnlEndToEndId>{}</OrgnlEndToEndId><TxSts>RJCT</TxSts><StsRsnInf><Rsn><Cd>{code}</Cd></Rsn></StsRsnInf></TxInfAndSts>",
            item.id
        );
    }
    document(
        "pain.002.001.10",
        "CstmrPmtStsRpt",
        &(body + "</OrgnlPmtInfAndSts>"),
    )
}

fn amount(cents: i64) -> String {
    format!("<Amt Ccy=\"EUR\">{}.{:02}</Amt>", cents / 100, cents % 100)
}

pub(super) fn detail(id: &str, cents: i64, more: &str) -> String {
    format!(
        "<TxDtls><Refs><EndToEndId>{id}</EndToEndId></Refs>{}{more}</TxDtls>",
        amount(cents)
    )
}

pub(super) fn remitted(cents: i64, text: &str) -> String {
    detail(
        "NOTPROVIDED",
        cents,
        &format!("<RmtInf><Ustrd>{text}</Ustrd></RmtInf>"),
    )
}

pub(super) fn entry(side: &str, reference: &str, cents: i64, details: &str) -> String {
    format!(
        "<Ntry>{}<CdtDbtInd>{side}</CdtDbtInd><Sts><Cd>BOOK</Cd></Sts><BookgDt><Dt>2026-10-05</Dt></BookgDt>\
         <AcctSvcrRef>{reference}</AcctSvcrRef><BkTxCd/><NtryDtls>{details}</NtryDtls></Ntry>",
        amount(cents)
    )
}

pub(super) fn credit(reference: &str, cents: i64, text: &str) -> String {
    entry("CRDT", reference, cents, &remitted(cents, text))
}

/// Its remittance names the wallet, which must not be credited a second time.
pub(super) fn returned(item: &Order) -> String {
    let more = "<RmtInf><Ustrd>978</Ustrd></RmtInf><RtrInf><Rsn><Cd>MD07</Cd></Rsn></RtrInf>";
    entry(
        "CRDT",
        &format!("R{}", item.id),
        item.cents,
        &detail(&item.id, item.cents, more),
    )
}

pub(super) fn camt054(entries: &str) -> String {
    let body =
        format!("<Ntfctn><Id>N</Id><Acct><Id><IBAN>{IBAN}</IBAN></Id></Acct>{entries}</Ntfctn>");
    document("camt.054.001.08", "BkToCstmrDbtCdtNtfctn", &body)
}

pub(super) fn camt053(entries: &str) -> String {
    camt054(entries)
        .replace("camt.054", "camt.053")
        .replace("DbtCdtNtfctn", "Stmt")
        .replace("Ntfctn", "Stmt")
}

/// A report with one transaction.
pub(super) fn bai2(code: u16, cents: i64, reference: &str, text: &str) -> String {
    format!(
        "01,BANK,US,261005,0900,1,,,2/\n02,US,BANK,1,261005,,USD,2/\n03,555,USD/\n16,{code},{cents},Z,{reference},,{text}\n\
         49,{cents},3/\n98,{cents},1,5/\n99,{cents},1,7/\n"
    )
}
