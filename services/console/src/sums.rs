//! Exact arithmetic on amounts that have all the decimals of one ledger. A result beyond 38 digits is empty text.

use farthing_views::Decimal;

/// In the smallest unit of its ledger.
pub(super) fn units(amount: &str) -> Option<i128> {
    amount.replace('.', "").parse().ok()
}

fn text(units: Option<i128>, like: &str) -> String {
    let scale = like
        .split_once('.')
        .map_or(0, |(_, decimals)| decimals.len());
    units.map_or_else(String::new, |units| {
        let sign = if units < 0 { "-" } else { "" };
        format!(
            "{sign}{}",
            Decimal::of_units(units.unsigned_abs(), scale as u8)
        )
    })
}

pub(super) fn sum<'a>(amounts: impl IntoIterator<Item = &'a String>) -> String {
    let (mut total, mut like) = (Some(0_i128), "");
    for amount in amounts {
        total = total.and_then(|total| total.checked_add(units(amount)?));
        like = amount;
    }
    text(total, like)
}

pub(super) fn difference(amount: &str, less: &str) -> String {
    text(
        units(amount).and_then(|amount| amount.checked_sub(units(less)?)),
        amount,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sums_are_exact_or_empty() {
        let total = |amounts: [&str; 2]| sum(&amounts.map(str::to_owned));
        assert_eq!(total(["0.100", "-0.205"]), "-0.105");
        assert_eq!(total([&i128::MAX.to_string(), "1"]), "");
        assert_eq!(
            difference("9007199254740993.00", "0.01"),
            "9007199254740992.99"
        );
    }
}
