//! The columns in which an export holds the features that the scorer computed.

use farthing_table::{Column, Error, Header, Row, short};

use super::ReadError;
use crate::inputs::Inputs;
use crate::{FEATURES_V2, SPEND_FEATURES};

/// The names of the columns that hold [`FEATURES_V2`] and then [`SPEND_FEATURES`]. A file has all of the features or none.
pub fn served_columns() -> impl Iterator<Item = String> {
    let features = FEATURES_V2.map(|name| format!("feature.{name}"));
    features
        .into_iter()
        .chain(SPEND_FEATURES.map(str::to_owned))
}

pub(super) fn find(header: &Header) -> Result<Option<Vec<Column>>, Error> {
    let is_absent = |name: &str| matches!(header.find(name), Ok(None));
    if served_columns()
        .take(FEATURES_V2.len())
        .all(|name| is_absent(&name))
    {
        return Ok(None);
    }
    let spend = if SPEND_FEATURES.into_iter().all(is_absent) {
        0
    } else {
        SPEND_FEATURES.len()
    };
    served_columns()
        .take(FEATURES_V2.len() + spend)
        .map(|name| header.column(&name).map(Some))
        .collect()
}

pub(super) fn read(row: Row<'_>, columns: &[Column], amount: u128) -> Result<Inputs, ReadError> {
    let mut inputs = Inputs::new([0.0; FEATURES_V2.len()], amount);
    let values = inputs.values.iter_mut().chain(&mut inputs.spend);
    for (value, column) in values.zip(columns) {
        let text = row.text(column)?;
        *value = text.parse().ok().filter(|value: &f32| value.is_finite()).ok_or_else(|| {
            let (line, name, text) = (row.line(), &column.name, short(text));
            ReadError(format!("line {line}, `{name}`: {text:?} is not a number like -1.5; use the export unchanged"))
        })?;
    }
    Ok(inputs)
}
