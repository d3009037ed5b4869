//! Currency signs and the ISO 4217 codes they can stand for.

use crate::{Column, Row};

/// ISO 4217 codes. Any three capitals would also match values such as `POS` and `USA`.
const CODES: &str = "AED AFN ALL AMD ANG AOA ARS AUD AWG AZN BAM BBD BDT BGN BHD BIF BMD BND BOB BRL BSD BTN BWP BYN BZD CAD \
    CDF CHF CLP CNY COP CRC CUP CVE CZK DJF DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD GNF GTQ GYD HKD HNL HTG \
    HUF IDR ILS INR IQD IRR ISK JMD JOD JPY KES KGS KHR KMF KPW KRW KWD KYD KZT LAK LBP LKR LRD LSL LYD MAD MDL MGA MKD MMK \
    MNT MOP MRU MUR MVR MWK MXN MYR MZN NAD NGN NIO NOK NPR NZD OMR PAB PEN PGK PHP PKR PLN PYG QAR RON RSD RUB RWF SAR SBD \
    SCR SDG SEK SGD SHP SLE SOS SRD SSP STN SYP SZL THB TJS TMT TND TOP TRY TTD TWD TZS UAH UGX USD UYU UZS VES VND VUV WST \
    XAF XCD XCG XOF XPF YER ZAR ZMW ZWG";

const SIGNS: &[(&str, &str)] = &[
    ("€", "EUR"),
    ("$", "USD CAD AUD NZD SGD HKD TWD MXN ARS CLP COP UYU"),
    ("£", "GBP EGP GIP"),
    ("¥", "JPY CNY"),
    ("￥", "JPY CNY"),
    ("円", "JPY"),
    ("US$", "USD"),
    ("C$", "CAD"),
    ("CA$", "CAD"),
    ("A$", "AUD"),
    ("AU$", "AUD"),
    ("NZ$", "NZD"),
    ("HK$", "HKD"),
    ("S$", "SGD"),
    ("R$", "BRL"),
    ("₹", "INR"),
    ("Rs.", "INR PKR LKR NPR"),
    ("₩", "KRW"),
    ("₽", "RUB"),
    ("₺", "TRY"),
    ("₪", "ILS"),
    ("₴", "UAH"),
    ("₦", "NGN"),
    ("₱", "PHP"),
    ("₫", "VND"),
    ("฿", "THB"),
    ("zł", "PLN"),
    ("Kč", "CZK"),
    ("Ft", "HUF"),
    ("Fr.", "CHF"),
    ("kr.", "DKK ISK NOK SEK"),
    ("kr", "DKK ISK NOK SEK"),
];

/// Whether a currency sign or code can mean the currency `iso_code`.
#[must_use]
pub fn currency_matches(sign_or_code: &str, iso_code: &str) -> bool {
    let is_code = |code: &str| code.eq_ignore_ascii_case(iso_code);
    is_code(sign_or_code)
        || SIGNS
            .iter()
            .any(|(sign, codes)| *sign == sign_or_code && codes.split(' ').any(is_code))
}

/// Whether `text` is a known currency sign or three capital letters.
#[must_use]
pub fn is_currency(text: &str) -> bool {
    (text.len() == 3 && text.bytes().all(|byte| byte.is_ascii_uppercase()))
        || SIGNS.iter().any(|(sign, _)| *sign == text)
}

/// The currencies in a column if most of `rows` name one, whatever its header. `own` counts even if it is no ISO code.
#[must_use]
pub fn currencies_in<'a>(column: &Column, rows: &[Row<'a>], own: &str) -> Option<Vec<&'a str>> {
    let names_currency = |text: &&str| {
        text.eq_ignore_ascii_case(own)
            || if text.len() == 3 && text.is_ascii() {
                CODES.split(' ').any(|code| code.eq_ignore_ascii_case(text))
            } else {
                is_currency(text)
            }
    };
    let cells = rows.iter().filter_map(|row| row.text(column).ok());
    let currencies: Vec<&str> = cells.filter(names_currency).collect();
    (currencies.len() * 2 > rows.len()).then_some(currencies)
}

/// Splits a currency off either end of `text`, and returns it with the rest.
pub(crate) fn split(text: &str) -> Option<(&str, &str)> {
    (1..=3).rev().find_map(|bytes| {
        let prefix = text.split_at_checked(bytes);
        let suffix = text
            .split_at_checked(text.len().checked_sub(bytes)?)
            .map(|(rest, sign)| (sign, rest));
        prefix
            .into_iter()
            .chain(suffix)
            .find(|(sign, _)| is_currency(sign))
    })
}

/// The currency that a spreadsheet number format shows: `[$¥-411]#,##0`, `0.00 "USD"` or `£0.00`.
pub(crate) fn of_format(code: &str) -> Option<&str> {
    // `[$-409]` names only a locale.
    let mut tagged = code
        .split("[$")
        .skip(1)
        .filter_map(|tag| tag.split(['-', ']']).next());
    // `_€` is a space as wide as the sign, and is not split here.
    let mut literals = code
        .split("[$")
        .flat_map(|part| part.split(|c: char| c.is_whitespace() || "\"\\#0?,.;()-+*]".contains(c)));
    tagged
        .find(|sign| !sign.is_empty())
        .or_else(|| literals.find(|text| is_currency(text)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn number_formats_name_their_currency() {
        for (code, sign) in [
            ("[$¥-411]#,##0", "¥"),
            ("0.00\\ \"USD\"", "USD"),
            ("_($* #,##0_)", "$"),
            ("0 [$CHF]", "CHF"),
        ] {
            assert_eq!(of_format(code), Some(sign), "{code}");
        }
        for code in ["General", "[$-409]0.00", "0;[RED]-0", "0.00\\ _€"] {
            assert_eq!(of_format(code), None, "{code}");
        }
    }
}
