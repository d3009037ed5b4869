//! Text in other encodings than UTF-8.

use encoding_rs::{Encoding, SHIFT_JIS, WINDOWS_1250, WINDOWS_1251, WINDOWS_1252};
use farthing_table::{Options, Table};

use crate::common::{HEADER, read, refused};

const ROW: &str = "a,2026-03-04,5.00\n";

/// The words as `Row::text` reads them, unless it refuses one, and the note.
fn words(
    encoding: &'static Encoding,
    words: &str,
    options: &Options,
) -> (Option<String>, Option<String>) {
    let rows: String = words
        .split('|')
        .map(|word| format!("{word},1\r\n"))
        .collect();
    let text = format!("payer,amount\r\n{rows}");
    let file = encoding.encode(&text).0;
    let mut table = Table::open(&*file, options, &["payer", "amount"]).unwrap();
    let payer = table.header().column("payer").unwrap();
    let mut texts = Vec::new();
    while let Some(row) = table.next_row().unwrap() {
        texts.push(row.text(&payer).ok().map(str::to_owned));
    }
    let texts: Option<Vec<String>> = texts.into_iter().collect();
    (texts.map(|it| it.join("|")), table.layout().encoding_note)
}

#[test]
fn a_guessed_encoding_is_reported_and_gives_only_western_text() {
    for (encoding, text, is_read) in [
        (WINDOWS_1252, "Müller|Jürgen Weiß|Gebühr", true),
        (WINDOWS_1252, "Hélène|François|Société Générale", true),
        (WINDOWS_1252, "João|Conceição|Muñoz", true),
        (WINDOWS_1252, "René|£5.00|£ 12|€7", true),
        (WINDOWS_1252, "£10k plan|Nestlé|Fee £5pm", true),
        (WINDOWS_1250, "Kovács|Tóth", true),
        (WINDOWS_1250, "Łukasz|Michał|Wiśniewski", false),
        (WINDOWS_1250, "Dvořák|Jiří|Růžička", false),
        (WINDOWS_1251, "Оплата|Петров|Комиссия банка", false),
        (SHIFT_JIS, "山田太郎|手数料|株式会社サンプル", false),
    ] {
        let mut options = Options::default();
        let guessed = words(encoding, text, &options);
        assert_eq!(guessed.0.as_deref(), is_read.then_some(text));
        assert!(guessed.1.unwrap().contains("--encoding"), "{text}");
        options.encoding = encoding.name().parse().ok();
        assert_eq!(
            words(encoding, text, &options),
            (Some(text.to_owned()), None)
        );
    }
}

#[test]
fn a_byte_order_mark_overrides_the_option() {
    let mut options = Options::default();
    options.encoding = "windows-1252".parse().ok();
    let file = "\u{feff}Michał\n".as_bytes();
    let table = Table::open(file, &options, &[]).unwrap();
    assert!(table.header().column("Michał").is_ok());
}

#[test]
fn utf_8_in_a_western_file_is_refused() {
    let rows = b"M\xfcller,2026-03-04,1\nK\xf6ln,2026-03-04,1\nWei\xdf,2026-03-04,1\n";
    let western = [HEADER.as_bytes(), rows, ROW.repeat(10_000).as_bytes()].concat();
    refused(
        [&western[..], "René,2026-03-04,1".as_bytes()].concat(),
        "line 10005",
    );
}

#[test]
fn utf_8_cells_do_not_depend_on_the_rest_of_the_file() {
    let payments = read(b"payment_id,time,amount,note\na,2026-03-04,1,\xfc\nRen\xc3\xa9,2026-03-04,1,\xfc\ne\xcc\x81,2026-03-04,1,\n");
    assert_eq!([&payments[1].0, &payments[2].0], ["Ren\u{e9}", "e\u{301}"]);
}

#[test]
fn an_encoding_may_show_late() {
    let file = |last: &[u8]| {
        [
            HEADER.as_bytes(),
            ROW.repeat(5_000).as_bytes(),
            last,
            b",2026-03-04,1",
        ]
        .concat()
    };
    assert_eq!(read(file(b"Ren\xe9"))[5_000].0, "René");
    refused(file(b"\xc8\xe2\xe0\xed"), "line 5002, `payment_id`");
}

#[test]
fn a_late_name_can_change_the_guess() {
    let late = "Michał Wałęsa opłata,2026-03-04,1";
    let text = format!("{HEADER}Müller,2026-03-04,1\n{}{late}", ROW.repeat(10_000));
    refused(WINDOWS_1250.encode(&text).0, "line 10003");
}

#[test]
fn the_note_has_every_guessed_character() {
    let (_, note) = words(WINDOWS_1252, "Müller2|Fee £5|Nº 5", &Options::default());
    assert!(note.unwrap().contains("\"£ºü\""));
}

#[test]
fn the_mark_of_a_joined_file_does_not_become_part_of_an_id() {
    refused(
        format!("\u{feff}{HEADER}{ROW}\u{feff}b,2026-03-04,1"),
        "line 3",
    );
}
