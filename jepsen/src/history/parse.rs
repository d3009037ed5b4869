//! Reading one line, in one pass.
//!
//! What `value` holds depends on `type`, `process` and `f`. A run writes those first, so the value is read where it stands;
//! in a line that another tool has put in another order it is set aside and read last.

use std::borrow::Cow;
use std::fmt;

use serde::Deserialize;
use serde::de::{self, DeserializeSeed, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

use super::event::{Event, Facts, Kind, Process};
use super::function::Function;
use super::lines::ValueOf;
use super::number::Hex;
use super::values::Value;

impl Event {
    /// Reads one line.
    ///
    /// # Errors
    /// When the line is not an event of this format.
    pub fn parse(line: &str) -> serde_json::Result<Self> {
        let mut deserializer = serde_json::Deserializer::from_str(line);
        let event = deserializer.deserialize_map(Line)?;
        deserializer.end()?;
        Ok(event)
    }
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(field_identifier, rename_all = "snake_case")]
enum Field {
    Index,
    Type,
    Process,
    F,
    Value,
    Time,
    Node,
    Term,
    LogIndex,
    Position,
    Timestamp,
    Digest,
    DeadlineMs,
    Retried,
    Error,
}

/// The text of `f`, not copied unless it has escapes.
#[derive(Deserialize)]
struct Name<'a>(#[serde(borrow)] Cow<'a, str>);

impl Name<'_> {
    fn function<E: de::Error>(&self, process: Process) -> Result<Function, E> {
        Function::of(process, &self.0)
            .ok_or_else(|| E::custom(format_args!("unknown f {:?}", self.0)))
    }
}

struct Line;

impl<'de> Visitor<'de> for Line {
    type Value = Event;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an event")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Event, A::Error> {
        let (mut index, mut time, mut kind, mut process) = (None, None, None, None);
        let (mut name, mut function) = (None::<Name<'de>>, None);
        let (mut value, mut set_aside) = (Value::None, None::<&RawValue>);
        let (mut facts, mut seen) = (Facts::default(), 0_u32);
        while let Some(field) = map.next_key::<Field>()? {
            if seen & 1 << field as u32 != 0 {
                return Err(de::Error::custom(format_args!("{field:?} stands twice")));
            }
            seen |= 1 << field as u32;
            match field {
                Field::Index => index = Some(map.next_value()?),
                Field::Type => kind = Some(map.next_value::<Kind>()?),
                Field::Process => process = Some(map.next_value()?),
                Field::F => name = Some(map.next_value()?),
                Field::Value => match (kind, process, &name) {
                    (Some(kind), Some(process), Some(name)) => {
                        let function = function.insert(name.function(process)?);
                        value = map.next_value_seed(ValueOf(function, kind))?;
                    }
                    _ => set_aside = Some(map.next_value()?),
                },
                Field::Time => time = Some(map.next_value()?),
                Field::Node => facts.node = map.next_value()?,
                Field::Term => facts.term = map.next_value()?,
                Field::LogIndex => facts.log_index = map.next_value()?,
                Field::Position => facts.position = map.next_value()?,
                Field::Timestamp => facts.timestamp = map.next_value()?,
                Field::Digest => facts.digest = map.next_value::<Option<Hex>>()?.map(|it| it.0),
                Field::DeadlineMs => facts.deadline_ms = map.next_value()?,
                Field::Retried => facts.retried = map.next_value()?,
                Field::Error => facts.error = map.next_value()?,
            }
        }
        let missing = <A::Error as de::Error>::missing_field;
        let kind = kind.ok_or_else(|| missing("type"))?;
        let process = process.ok_or_else(|| missing("process"))?;
        let function = match function {
            Some(function) => function,
            None => name.ok_or_else(|| missing("f"))?.function(process)?,
        };
        if let Some(text) = set_aside {
            let mut deserializer = serde_json::Deserializer::from_str(text.get());
            let read = ValueOf(&function, kind).deserialize(&mut deserializer);
            value = read.map_err(de::Error::custom)?;
        }
        Ok(Event {
            index: index.ok_or_else(|| missing("index"))?,
            kind,
            process,
            function,
            value,
            time: time.ok_or_else(|| missing("time"))?,
            facts,
        })
    }
}
