//! Recognises a currency column by its values, whatever its header.

use std::io::Read;

use farthing_table::{Column, Table, is_currency};

use super::columns::Places;
use super::plan::Plan;

/// ISO 4217 codes. Any three capitals would also match values such as `POS` and `USA`.
const CODES: &str = "AED AFN ALL AMD ANG AOA ARS AUD AWG AZN BAM BBD BDT BGN BHD BIF BMD BND BOB BRL BSD BTN BWP BYN BZD CAD \
    CDF CHF CLP CNY COP CRC CUP CVE CZK DJF DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD GNF GTQ GYD HKD HNL HTG \
    HUF IDR ILS INR IQD IRR ISK JMD JOD JPY KES KGS KHR KMF KPW KRW KWD KYD KZT LAK LBP LKR LRD LSL LYD MAD MDL MGA MKD MMK \
    MNT MOP MRU MUR MVR MWK MXN MYR MZN NAD NGN NIO NOK NPR NZD OMR PAB PEN PGK PHP PKR PLN PYG QAR RON RSD RUB RWF SAR SBD \
    SCR SDG SEK SGD SHP SLE SOS SRD SSP STN SYP SZL THB TJS TMT TND TOP TRY TTD TWD TZS UAH UGX USD UYU UZS VES VND VUV WST \
    XAF XCD XCG XOF XPF YER ZAR ZMW ZWG";

/// An unused column in which most of the first rows name a currency.
///
/// Of several, one with another currency is chosen, so that the file is refused and the user decides.
pub(super) fn column<R: Read>(table: &Table<R>, places: &Places, plan: &Plan) -> Option<Column> {
    let used = [
        &places.id,
        &places.time,
        &places.debit,
        &places.credit,
        &places.amount,
    ];
    let names_currency = |text: &&str| {
        text.eq_ignore_ascii_case(&plan.currency)
            || if text.len() == 3 && text.is_ascii() {
                CODES.split(' ').any(|code| code.eq_ignore_ascii_case(text))
            } else {
                is_currency(text)
            }
    };
    let mut found = None;
    for (index, name) in table.header().names().iter().enumerate() {
        let column = Column {
            index,
            name: name.clone(),
        };
        let currencies: Vec<&str> = table
            .preview()
            .filter_map(|row| row.text(&column).ok())
            .filter(names_currency)
            .collect();
        if used.contains(&&column) || currencies.len() * 2 <= table.preview().count() {
            continue;
        }
        if !currencies.iter().all(|text| plan.has_currency(text)) {
            return Some(column);
        }
        found.get_or_insert(column);
    }
    found
}
