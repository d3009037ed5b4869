//! A bank's own format.

use std::io::Write as _;

use super::{bank, items, reconcile, report, rows, write};

fn camt(entries: &str, closing: &str, day: &str) -> String {
    let balance = |code: &str, amount: &str| {
        format!(
            "<Bal><Tp><CdOrPrtry><Cd>{code}</Cd></CdOrPrtry></Tp><Amt Ccy=\"EUR\">{amount}</Amt>\
             <CdtDbtInd>CRDT</CdtDbtInd><Dt><Dt>{day}</Dt></Dt></Bal>\n"
        )
    };
    format!(
        "<?xml version=\"1.0\"?>\n<Document xmlns=\"urn:iso:std:iso:20022:tech:xsd:camt.053.001.08\"><BkToCstmrStmt>\n\
         <Stmt><Id>2026-7</Id><Acct><Id><IBAN>DE89370400440532013000</IBAN></Id></Acct>\n{}{}{entries}</Stmt>\n\
         </BkToCstmrStmt></Document>\n",
        balance("OPBD", "0.00"),
        balance("CLBD", closing),
    )
}

fn entry(amount: &str, side: &str, day: &str, references: &[&str]) -> String {
    let details: String = references
        .iter()
        .map(|id| format!("<TxDtls><Refs><EndToEndId>{id}</EndToEndId></Refs></TxDtls>"))
        .collect();
    format!(
        "<Ntry><Amt Ccy=\"EUR\">{amount}</Amt><CdtDbtInd>{side}</CdtDbtInd><Sts><Cd>BOOK</Cd></Sts>\
         <BookgDt><Dt>{day}</Dt></BookgDt><NtryDtls>{details}</NtryDtls></Ntry>\n"
    )
}

#[test]
fn a_banks_own_format_compressed_or_not() {
    let cluster = bank();
    let first = rows(&cluster)[0][2].clone();
    let day = &first[..10];
    let entries = [
        entry("12.50", "CRDT", day, &["11"]),
        // A batch of four deposits, and what came of a hold.
        entry("10.65", "CRDT", day, &["12", "13", "14", "15"]),
        entry("4.00", "CRDT", day, &["NOTPROVIDED"]),
        entry("3.00", "DBIT", day, &["20"]),
    ]
    .concat();
    let good = camt(&entries, "24.15", day);
    // The day may have ended since; both are told.
    let window = ["--window", "48h", "--items", "all"];
    let file = write(&cluster, "statement.xml", &good);
    let (whole, status) = report(&cluster, &file, &window);
    assert_eq!(status, 0, "{whole:#}");
    assert_eq!(
        items(&whole),
        [
            "matched id: 6 = 11",
            "matched group_by_id: 7 = 12 13 14 15",
            "matched amount_and_time: 8 = 32",
            "matched id: 9 = 20",
        ]
    );
    assert_eq!(whole["period"]["source"], "statement");
    assert_eq!(whole["format"], "camt");
    assert_eq!(whole["summary"]["checks"][0]["passed"], true);

    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(good.as_bytes()).unwrap();
    for (name, bytes) in [
        ("statement.gz", gzip.finish().unwrap()),
        (
            "statement.zst",
            zstd::encode_all(good.as_bytes(), 1).unwrap(),
        ),
    ] {
        let file = cluster.path().join(name);
        std::fs::write(&file, bytes).unwrap();
        let (compressed, status) = report(&cluster, &file, &window);
        assert_eq!((status, &compressed["summary"]), (0, &whole["summary"]));
    }

    // Everything is matched, and yet the file is not whole.
    let file = write(&cluster, "cut.xml", &camt(&entries, "25.15", day));
    let output = reconcile(&cluster, &file, &window);
    assert_eq!(output.status.code(), Some(1));
    let errors = String::from_utf8(output.stderr).unwrap();
    assert!(errors.contains("closing balance is 25.15"), "{errors}");
    // One of the batch went elsewhere.
    let less = entries.replace(
        "<TxDtls><Refs><EndToEndId>13</EndToEndId></Refs></TxDtls>",
        "",
    );
    let file = write(&cluster, "less.xml", &camt(&less, "24.15", day));
    let (less, status) = report(&cluster, &file, &window);
    assert_eq!(status, 1);
    assert_eq!(
        items(&less)[..2],
        ["different id: 7 = 12 14 15", "extra :  = 13"]
    );
}
