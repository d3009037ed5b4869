//! Debit and credit marks in an amount, as in `6.00 DR`.

/// The side that an amount is marked with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// `DR`, `DB`, `D` or `S` (Soll).
    Debit,
    /// `CR`, `C` or `H` (Haben).
    Credit,
}

impl Side {
    /// Splits a trailing mark off `text`. The mark must be a whole word, so `5 IDR` has none.
    #[must_use]
    pub fn split(text: &str) -> (&str, Option<Self>) {
        let marked = text.strip_suffix('.').unwrap_or(text);
        let number = marked.trim_end_matches(|c: char| c.is_ascii_alphabetic());
        let side = match &marked[number.len()..] {
            "DR" | "Dr" | "dr" | "DB" | "D" | "S" => Self::Debit,
            "CR" | "Cr" | "cr" | "C" | "H" => Self::Credit,
            _ => return (text, None),
        };
        (number.trim_end(), Some(side))
    }
}
