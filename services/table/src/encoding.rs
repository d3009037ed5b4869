//! Turns the bytes of a file into UTF-8, for tables and bank statements alike.
//!
//! `encoding_rs` decodes, and `chardetng` guesses the code page of a file that names none. A guess from a few words can be
//! wrong, so callers show [`Decoded::note`], and [`Row::text`](crate::Row::text) refuses a cell that depends on it.

use std::collections::BTreeSet;
use std::io::{self, Cursor, Read};
use std::str::FromStr;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use encoding_rs_io::{DecodeReaderBytes, DecodeReaderBytesBuilder};

use crate::delimited::Peeked;
use crate::short;

/// Bytes that are examined after the first one that is not ASCII.
const SAMPLE_BYTES: u64 = 4 << 20;

/// A text encoding, parsed from its WHATWG label.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Encoding(pub &'static encoding_rs::Encoding);

impl Encoding {
    /// UTF-8.
    pub const UTF_8: Self = Self(UTF_8);
}

impl FromStr for Encoding {
    type Err = &'static str;

    fn from_str(label: &str) -> Result<Self, Self::Err> {
        let find = |label: &str| encoding_rs::Encoding::for_label_no_replacement(label.as_bytes());
        find(label)
            .or_else(|| find(&label.replace('-', "")))
            .map(Self)
            .ok_or("expected an encoding such as utf-8, utf-16 or windows-1252")
    }
}

/// A file's text as UTF-8. Invalid UTF-8 passes through, and other invalid bytes become U+FFFD.
pub struct Decoded<R> {
    /// The input, until it is known to need `decoder`. ASCII reads the same in every candidate.
    ascii: Option<Peeked<R>>,
    decoder: Option<DecodeReaderBytes<Peeked<Peeked<R>>, Vec<u8>>>,
    declared: Option<Encoding>,
    pub(crate) source: Source,
    /// The characters that depend on a guess.
    guessed: BTreeSet<char>,
}

impl<R: Read> Decoded<R> {
    /// Decodes by the byte order mark, else as `chosen`, else as UTF-8 if the text is that, else as `declared`, else by a
    /// guess. UTF-8 comes before the declaration because converted files often keep their old one.
    ///
    /// # Errors
    /// When the input cannot be read.
    pub fn new(
        mut input: R,
        chosen: Option<Encoding>,
        declared: Option<Encoding>,
    ) -> io::Result<Self> {
        let mut start = Vec::new();
        input.by_ref().take(4).read_to_end(&mut start)?;
        let marked = encoding_rs::Encoding::for_bom(&start).map(|(marked, _)| Encoding(marked));
        let known = marked.or(chosen).or(match start[..] {
            [1..=255, 0, 1..=255, 0] => Some(Encoding(UTF_16LE)),
            [0, 1..=255, 0, 1..=255] => Some(Encoding(UTF_16BE)),
            _ => declared.filter(|declared| !declared.0.is_ascii_compatible()),
        });
        let mut text = Self {
            ascii: Some(Cursor::new(start).chain(input)),
            decoder: None,
            declared,
            source: Source::default(),
            guessed: BTreeSet::new(),
        };
        if let Some(Encoding(encoding)) = known {
            text.start_decoder(encoding, Vec::new());
        }
        Ok(text)
    }

    /// What to tell the user if the encoding was guessed. It is final at the end of the input.
    pub fn note(&self) -> Option<String> {
        self.source.is_guess.then(|| {
            let (name, text) = (
                self.source.encoding.name(),
                String::from_iter(&self.guessed),
            );
            let characters = format!("the characters {:?}", short(&text));
            format!("the encoding is guessed to be {name}, which gives {characters} (--encoding)")
        })
    }

    fn start_decoder(&mut self, encoding: &'static encoding_rs::Encoding, sample: Vec<u8>) {
        self.source.encoding = encoding;
        self.decoder = self.ascii.take().map(|rest| {
            DecodeReaderBytesBuilder::new()
                .bom_sniffing(false)
                .encoding(Some(encoding).filter(|encoding| *encoding != UTF_8))
                .build(Cursor::new(sample).chain(rest))
        });
    }

    fn choose(&mut self, sample: &[u8]) -> &'static encoding_rs::Encoding {
        // The sample may end inside a character.
        if str::from_utf8(sample).map_or_else(|error| error.error_len().is_none(), |_| true) {
            return UTF_8;
        }
        if let Some(Encoding(declared)) = self.declared {
            return declared;
        }
        // No multi-byte character contains these separators.
        let (utf8, mut words): (BTreeSet<&[u8]>, BTreeSet<&[u8]>) = sample
            .split(|byte| *byte < b'0' || matches!(byte, b':' | b';'))
            .filter(|word| !word.is_ascii())
            .partition(|word| str::from_utf8(word).is_ok());
        // A memo that a database cut inside a character must not change how the names are read.
        if utf8.len() >= words.len() {
            return UTF_8;
        }
        // The detector takes the `£` of an amount for the Polish `Ł`.
        let is_word = |cell: &str| {
            !cell.is_ascii()
                && cell.contains(char::is_alphabetic)
                && !cell.contains(|character: char| character.is_ascii_digit())
        };
        words.retain(|word| western(word).split('|').any(is_word));
        let words = Vec::from_iter(words).join(&b' ');
        let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
        detector.feed(&words, false);
        detector.feed(b" ", true);
        let guess = detector.guess(None, Utf8Detection::Deny);
        self.source.is_guess = true;
        if guess.decode_without_bom_handling(&words).0 == western(&words) {
            return WINDOWS_1252;
        }
        guess
    }
}

impl<R: Read> Read for Decoded<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if let Some(input) = &mut self.ascii {
            let length = input.read(out)?;
            if out[..length].is_ascii() {
                return Ok(length);
            }
            let mut sample = out[..length].to_vec();
            input.take(SAMPLE_BYTES).read_to_end(&mut sample)?;
            let encoding = self.choose(&sample);
            self.start_decoder(encoding, sample);
        }
        let decoder = self.decoder.as_mut();
        let length = decoder.map_or(Ok(0), |decoder| decoder.read(out))?;
        if self.source.is_guess {
            let text = out[..length]
                .utf8_chunks()
                .flat_map(|chunk| chunk.valid().chars());
            self.guessed
                .extend(text.filter(|character| !character.is_ascii()));
        }
        Ok(length)
    }
}

/// The encoding that a row was decoded from.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Source {
    pub(crate) encoding: &'static encoding_rs::Encoding,
    is_guess: bool,
}

impl Default for Source {
    fn default() -> Self {
        Self {
            encoding: UTF_8,
            is_guess: false,
        }
    }
}

impl Source {
    /// Whether a cell is text in this encoding.
    pub(crate) fn fits(self, text: &str) -> bool {
        self.encoding == UTF_8 || !text.contains('\u{fffd}')
    }

    /// Whether a cell needed no guess, or the guess agrees with Windows-1252 and nothing in the cell contradicts it.
    pub(crate) fn is_sure(self, text: &str) -> bool {
        if !self.is_guess || text.is_ascii() {
            return true;
        }
        let bytes = self.encoding.encode(text).0;
        is_western(&bytes) && western(&bytes) == text
    }
}

fn western(bytes: &[u8]) -> std::borrow::Cow<'_, str> {
    WINDOWS_1252.decode_without_bom_handling(bytes).0
}

/// Other scripts show as UTF-8, as runs of non-ASCII bytes, or as bytes that Windows-1252 leaves undefined.
fn is_western(cell: &[u8]) -> bool {
    str::from_utf8(cell).is_err()
        && cell
            .split(|byte| byte.is_ascii() || *byte == 0xa0)
            .all(|run| run.len() < 4)
        && !cell
            .iter()
            .any(|byte| matches!(byte, 0x81 | 0x8d | 0x8f | 0x90 | 0x9d))
}

/// What `text` becomes when a file in another code page is taken for Windows-1252, such as `Micha³` for `Michał`.
/// A ledger may hold ids that were derived from these.
#[must_use]
pub fn misreadings(text: &str) -> BTreeSet<String> {
    use encoding_rs::{
        ISO_8859_2, MACINTOSH, SHIFT_JIS, WINDOWS_1250, WINDOWS_1251, WINDOWS_1253, WINDOWS_1254,
        WINDOWS_1257,
    };
    if text.is_ascii() {
        return BTreeSet::new();
    }
    let pages = [
        WINDOWS_1250,
        WINDOWS_1251,
        WINDOWS_1253,
        WINDOWS_1254,
        WINDOWS_1257,
        ISO_8859_2,
        MACINTOSH,
        SHIFT_JIS,
    ];
    pages
        .into_iter()
        .map(|page| page.encode(text))
        .filter(|(bytes, _, is_lossy)| !is_lossy && is_western(bytes))
        .map(|(bytes, ..)| western(&bytes).trim().to_owned())
        .filter(|misread| misread != text)
        .collect()
}
