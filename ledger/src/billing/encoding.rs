//! The field encoding of commands and rows: little-endian integers, and lengths and counts as `u16`.

use crate::{Account, AccountId, Transfer, TransferId, packed};

/// A value that is decoded without copying its text.
pub(super) trait Field<'a>: Sized {
    fn put(&self, out: &mut Vec<u8>);
    fn take(bytes: &mut &'a [u8]) -> Option<Self>;

    /// Decodes all of `bytes`.
    fn whole(mut bytes: &'a [u8]) -> Option<Self> {
        Self::take(&mut bytes).filter(|_| bytes.is_empty())
    }
}

macro_rules! fixed {
    ($to:ident, $from:expr, $($kind:ty),+) => {$(
        impl Field<'_> for $kind {
            fn put(&self, out: &mut Vec<u8>) {
                out.extend_from_slice(&self.$to());
            }

            fn take(bytes: &mut &[u8]) -> Option<Self> {
                let (head, rest) = bytes.split_first_chunk()?;
                *bytes = rest;
                Some(*head).map($from)
            }
        }
    )+};
}
fixed!(
    to_le_bytes,
    Self::from_le_bytes,
    u8,
    i16,
    u16,
    u32,
    u64,
    u128
);
fixed!(to_bytes, |it| Self::from_bytes(&it), Account);

macro_rules! ids {
    ($($kind:ident),+) => {$(
        impl Field<'_> for $kind {
            fn put(&self, out: &mut Vec<u8>) {
                self.0.put(out);
            }

            fn take(bytes: &mut &[u8]) -> Option<Self> {
                Field::take(bytes).map(Self)
            }
        }
    )+};
}
ids!(AccountId, TransferId);

impl Field<'_> for Transfer {
    fn put(&self, out: &mut Vec<u8>) {
        packed::pack(&self.to_bytes(), out);
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        let (transfer, length) = packed::unpack(bytes)?;
        *bytes = &bytes[length..];
        Some(Self::from_bytes(&transfer))
    }
}

impl Field<'_> for bool {
    fn put(&self, out: &mut Vec<u8>) {
        out.push((*self).into());
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        u8::take(bytes)
            .filter(|byte| *byte <= 1)
            .map(|byte| byte == 1)
    }
}

/// A length that does not fit is far above every limit, so the decoded value is refused.
fn put_length(length: usize, out: &mut Vec<u8>) {
    u16::try_from(length).unwrap_or(u16::MAX).put(out);
}

impl<'a> Field<'a> for &'a str {
    fn put(&self, out: &mut Vec<u8>) {
        put_length(self.len(), out);
        out.extend_from_slice(self.as_bytes());
    }

    fn take(bytes: &mut &'a [u8]) -> Option<Self> {
        let length = usize::from(u16::take(bytes)?);
        str::from_utf8(bytes.split_off(..length)?).ok()
    }
}

impl Field<'_> for String {
    fn put(&self, out: &mut Vec<u8>) {
        self.as_str().put(out);
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        <&str>::take(bytes).map(Self::from)
    }
}

impl<'a, T: Field<'a>> Field<'a> for Vec<T> {
    fn put(&self, out: &mut Vec<u8>) {
        put_length(self.len(), out);
        self.iter().for_each(|it| it.put(out));
    }

    fn take(bytes: &mut &'a [u8]) -> Option<Self> {
        // No list is longer than the legs of a transaction.
        let count = u16::take(bytes).filter(|it| usize::from(*it) <= super::LEGS_MAX)?;
        let mut items = Vec::with_capacity(count.into());
        for _ in 0..count {
            items.push(T::take(bytes)?);
        }
        Some(items)
    }
}

impl<'a, T: Field<'a>> Field<'a> for Option<T> {
    fn put(&self, out: &mut Vec<u8>) {
        out.push(self.is_some().into());
        if let Some(value) = self {
            value.put(out);
        }
    }

    fn take(bytes: &mut &'a [u8]) -> Option<Self> {
        match u8::take(bytes)? {
            0 => Some(None),
            1 => T::take(bytes).map(Some),
            _ => None,
        }
    }
}

impl<'a, A: Field<'a>, B: Field<'a>> Field<'a> for (A, B) {
    fn put(&self, out: &mut Vec<u8>) {
        self.0.put(out);
        self.1.put(out);
    }

    fn take(bytes: &mut &'a [u8]) -> Option<Self> {
        Some((A::take(bytes)?, B::take(bytes)?))
    }
}

/// Encodes a struct as the listed fields. Their order is part of the disk format. `usually` is the size of the first allocation.
/// `then` names what later feature levels append. That is left out at its default, so earlier rows keep their bytes.
/// Fields after `;` are appended in the same way. One may be set only if those before it are.
macro_rules! layout {
    (@fields $kind:ty: $($field:ident),+ $(; $($last:ident),+)?) => {
        impl<'a> $crate::billing::encoding::Field<'a> for $kind {
            fn put(&self, out: &mut Vec<u8>) {
                $($crate::billing::encoding::Field::put(&self.$field, out);)+
                $($($crate::billing::encoding::put_last(&self.$last, out);)+)?
            }

            fn take(bytes: &mut &'a [u8]) -> Option<Self> {
                Some(Self {
                    $($field: $crate::billing::encoding::Field::take(bytes)?,)+
                    $($($last: $crate::billing::encoding::take_last(bytes)?,)+)?
                })
            }
        }
    };
    ($kind:ty, then $tail:ty: $($field:ident),+) => {
        layout!(@fields $kind: $($field),+);

        impl $kind {
            /// The stored form.
            pub fn to_bytes(&self) -> Vec<u8> {
                self.encode_with(&<$tail>::default())
            }

#[doc(hidden)]
            pub fn encode_with(&self, tail: &$tail) -> Vec<u8> {
                let mut out = Vec::with_capacity(384);
                $crate::billing::encoding::Field::put(self, &mut out);
                if *tail != <$tail>::default() {
                    $crate::billing::encoding::Field::put(tail, &mut out);
                }
                out
            }

            /// Decodes the stored form; `None` if it is malformed.
            pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
                Self::split(bytes).map(|(head, _)| head)
            }

            /// The same, with what later feature levels append.
            pub fn split(mut bytes: &[u8]) -> Option<(Self, $tail)> {
                let head = $crate::billing::encoding::Field::take(&mut bytes)?;
                if bytes.is_empty() {
                    return Some((head, <$tail>::default()));
                }
                let tail: $tail = $crate::billing::encoding::Field::whole(bytes)?;
                (tail != <$tail>::default()).then_some((head, tail))
            }
        }
    };
    ($kind:ty: $($field:ident),+ $(; $($last:ident),+)?) => {
        layout!($kind, usually 384: $($field),+ $(; $($last),+)?);
    };
    ($kind:ty, usually $bytes:literal: $($field:ident),+ $(; $($last:ident),+)?) => {
        layout!(@fields $kind: $($field),+ $(; $($last),+)?);

        #[allow(unreachable_pub)] // Some rows are private to this crate.
        impl<'a> $kind {
            /// The stored form.
            pub fn to_bytes(&self) -> Vec<u8> {
                let mut out = Vec::with_capacity($bytes);
                $crate::billing::encoding::Field::put(self, &mut out);
                out
            }

            /// Decodes the stored form; `None` if it is malformed.
            pub fn from_bytes(bytes: &'a [u8]) -> Option<Self> {
                $crate::billing::encoding::Field::whole(bytes)
            }
        }
    };
}
pub(super) use layout;

pub(super) fn put_last<'a, T: Field<'a> + Default + PartialEq>(value: &T, out: &mut Vec<u8>) {
    if *value != T::default() {
        value.put(out);
    }
}

pub(super) fn take_last<'a, T: Field<'a> + Default + PartialEq>(bytes: &mut &'a [u8]) -> Option<T> {
    match bytes.is_empty() {
        true => Some(T::default()),
        false => T::take(bytes).filter(|value| *value != T::default()),
    }
}

/// Encodes an enum as a tag of one byte, and the fields of that variant. Tags are part of the disk format.
macro_rules! variants {
    ($kind:ty: $($tag:literal => $variant:ident $(($($field:ident),+))?),+) => {
        impl<'a> $crate::billing::encoding::Field<'a> for $kind {
            fn put(&self, out: &mut Vec<u8>) {
                match self {
                    $(Self::$variant $(($($field),+))? => {
                        out.push($tag);
                        $($($crate::billing::encoding::Field::put($field, out);)+)?
                    })+
                }
            }

            fn take(bytes: &mut &'a [u8]) -> Option<Self> {
                match *bytes.split_off_first()? {
                    $($tag => {
                        $($(let $field = $crate::billing::encoding::Field::take(bytes)?;)+)?
                        Some(Self::$variant $(($($field),+))?)
                    })+
                    _ => None,
                }
            }
        }
    };
}
pub(super) use variants;

/// Encodes an enum as its discriminant, in one byte.
macro_rules! numbered {
    ($kind:ty: $($variant:ident),+) => {
        impl $crate::billing::encoding::Field<'_> for $kind {
            fn put(&self, out: &mut Vec<u8>) {
                out.push(*self as u8);
            }

            fn take(bytes: &mut &[u8]) -> Option<Self> {
                let number = *bytes.split_off_first()?;
                [$(Self::$variant),+].into_iter().find(|variant| *variant as u8 == number)
            }
        }
    };
}
pub(super) use numbered;

impl<'a, T: Field<'a>> Field<'a> for Box<T> {
    fn put(&self, out: &mut Vec<u8>) {
        T::put(self, out);
    }

    fn take(bytes: &mut &'a [u8]) -> Option<Self> {
        T::take(bytes).map(Self::new)
    }
}
