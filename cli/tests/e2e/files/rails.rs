//! Holidays in a rails file.

use std::process::{Command, Output};

use super::{assert_says, case};

fn quote(name: &str) -> Output {
    Command::new(env!("CARGO_BIN_EXE_farthing"))
        .args("rails quote 250 EUR --within 168h --at 2026-03-03T10:00:00Z --rails".split(' '))
        .arg(case(name))
        .output()
        .unwrap()
}

#[test]
fn a_two_digit_year_is_refused() {
    assert_says(
        &quote("rails-short-year.toml"),
        2,
        &["line 7", "04-03-26", "YYYY-MM-DD"],
    );
}

#[test]
fn an_unquoted_holiday_delays_the_payment() {
    assert_says(&quote("rails-toml-date.toml"), 0, &["2026-03-05T07:30:00"]);
}
