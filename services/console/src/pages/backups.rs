//! What is kept elsewhere: bases, and how far a restore from each reaches.

use axum::Extension;
use farthing_backup::{Catalog, Place};
use farthing_support::time::Zone;
use maud::{Markup, html};

use super::layout::document;
use super::parts::head;
use super::{Console, Failed};
use crate::text::{bytes, count, moment};

const COLUMNS: [&str; 6] = [
    "Created",
    "Accounts",
    "Transfers",
    "Size",
    "From change",
    "To change",
];

/// The page.
pub(super) async fn page(Extension(shared): Console) -> Result<Markup, Failed> {
    let contents = match &shared.operations().await?.beside.backups {
        None => html! {
            p { "No destination is configured: " code { "farthing console --backups PLACE" } " lists its backups." }
        },
        Some(place) => list(place).await,
    };
    Ok(document("Backups", &contents))
}

async fn list(place: &Place) -> Markup {
    let catalog = match Catalog::read(place).await {
        Ok(catalog) => catalog,
        Err(error) => return html! { p.alarm role="alert" { (error) } },
    };
    let newest = catalog
        .bases
        .last()
        .map(|base| catalog.reaches(base.log_index));
    html! {
        p { "Stored in " code { (place.name()) } "." }
        @match newest {
            None => p.alarm role="alert" { "There is nothing to restore." },
            Some(part) if part.timestamp != 0 => p {
                "Everything up to " (moment(part.timestamp)) " can be restored."
            },
            Some(_) => {},
        }
        div.wide tabindex="0" { table {
            (head(&COLUMNS, &COLUMNS[1..]))
            tbody #backups {
                @for base in catalog.bases.iter().rev() {
                    tr {
                        td { (Zone::UTC.span(&base.made_at).map_or_else(|_| base.made_at.clone(), |time| moment(time.start))) }
                        td.number { (count(base.account_count)) }
                        td.number { (count(base.transfer_count)) }
                        td.number { (bytes(base.length())) }
                        td.number { (count(base.sequence)) }
                        td.number { (count(catalog.reaches(base.log_index).sequence.max(base.sequence))) }
                    }
                }
            }
        } }
    }
}
