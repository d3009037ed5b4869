//! Serialises the enum fields of generated messages by name. A value from a newer server stays a number.

use serde::{Serialize, Serializer};

#[derive(Serialize)]
#[serde(untagged)]
enum Value<E> {
    Known(E),
    Unknown(i32),
}

fn value<E: TryFrom<i32>>(number: i32) -> Value<E> {
    E::try_from(number).map_or(Value::Unknown(number), Value::Known)
}

pub(crate) fn name<E: TryFrom<i32> + Serialize, S: Serializer>(
    number: &i32,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    value::<E>(*number).serialize(serializer)
}

pub(crate) fn names<E: TryFrom<i32> + Serialize, S: Serializer>(
    numbers: &[i32],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(numbers.iter().copied().map(value::<E>))
}
