//! The optional columns: status, description and metadata.

use std::collections::BTreeMap;

use farthing_ledger::billing::Notes;
use farthing_table::{Column, Error, Header, Row};

use super::columns::Places;
use super::plan::Settings;
use super::rows::unreadable;
use crate::failure::{Code, Failure};

const STATUS_HEADERS: &[&str] = &["payment_status", "transaction_status", "status", "state"];
const DESCRIPTION_HEADERS: &[&str] = &["description", "memo", "narrative", "note", "notes"];
const REFERENCE_HEADERS: &[&str] = &["reference", "payment_reference", "ref"];
const TYPE_HEADERS: &[&str] = &["type", "transaction_type", "payment_type"];

/// The metadata key of a row's id, whatever its column is called.
const ID_KEY: &str = "payment_id";

/// Where the optional columns are.
#[derive(Debug)]
pub(super) struct Extras {
    pub(super) status: Option<Column>,
    /// It may mark refunds. It never changes what is booked.
    pub(super) payment_type: Option<Column>,
    description: Option<Column>,
    metadata: BTreeMap<String, Column>,
    /// Names of the columns that do not affect what is booked, except those ignored on purpose.
    pub(super) unread: Vec<String>,
}

impl Extras {
    pub(super) fn find(
        header: &Header,
        places: &Places,
        settings: &Settings,
    ) -> Result<Self, Failure> {
        let required = |name: &str| header.column(name).map_err(unreadable);
        let main = [
            &places.id,
            &places.time,
            &places.debit,
            &places.credit,
            &places.amount,
        ];
        let mut used: Vec<usize> = main
            .into_iter()
            .chain(&places.currency)
            .map(|column| column.index)
            .collect();
        for name in &settings.ignored_columns {
            used.push(required(name)?.index);
        }
        let optional = |given: &Option<String>, usual: &[&str]| {
            if let Some(name) = given {
                return required(name).map(Some);
            }
            for name in usual {
                let found = header.find(name).map_err(unreadable)?;
                if found
                    .as_ref()
                    .is_some_and(|column| !used.contains(&column.index))
                {
                    return Ok(found);
                }
            }
            Ok(None)
        };

        let status = optional(&settings.status_column, STATUS_HEADERS)?;
        if status.is_none() && !settings.book_statuses.is_empty() {
            return Err(
                Failure::new(Code::Usage, "--book-status needs a status column")
                    .advise("name it with --status-column"),
            );
        }
        let payment_type = optional(&None, TYPE_HEADERS).unwrap_or_default();
        let (mut description, mut metadata) = (None, BTreeMap::new());
        if settings.keeps_notes() {
            description = optional(&settings.description_column, DESCRIPTION_HEADERS)?;
            metadata.insert(ID_KEY.to_owned(), places.id.clone());
            if let Some(column) = optional(&settings.reference_column, REFERENCE_HEADERS)? {
                metadata.insert("reference".to_owned(), column);
            }
            for name in &settings.metadata_columns {
                let column = required(name)?;
                if metadata
                    .insert(name.clone(), column.clone())
                    .is_some_and(|other| other != column)
                {
                    return Err(Failure::new(
                        Code::Usage,
                        format!("the metadata key {name:?} already holds another column"),
                    ));
                }
            }
        }

        used.extend(
            status
                .iter()
                .chain(&description)
                .chain(metadata.values())
                .map(|column| column.index),
        );
        let unread = header
            .names()
            .iter()
            .enumerate()
            .filter(|(index, name)| !used.contains(index) && !name.is_empty())
            .map(|(_, name)| name.clone())
            .collect();
        Ok(Self {
            status,
            payment_type,
            description,
            metadata,
            unread,
        })
    }

    /// A row's description and metadata, which may exceed their limits. Empty cells are left out.
    pub(super) fn notes<'a>(&'a self, row: Row<'a>) -> Result<Notes<'a>, Error> {
        let mut notes = Notes::default();
        if let Some(column) = &self.description {
            notes.description = row.text(column)?;
        }
        for (key, column) in &self.metadata {
            let value = row.text(column)?;
            if !value.is_empty() {
                notes.metadata.push((key, value));
            }
        }
        Ok(notes)
    }
}
