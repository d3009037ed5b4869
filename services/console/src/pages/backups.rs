//! What is kept elsewhere: bases, and how far a restore from each reaches.

use axum::Extension;
use farthing_backup::{Catalog, Place};
use maud::{Markup, html};

use super::super::text::{bytes, count, moment};
use super::{Console, Failed, document};

/// The page.
pub(in super::super) async fn page(Extension(shared): Console) -> Result<Markup, Failed> {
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
                "Everything up to " time datetime=(moment(part.timestamp)) { (moment(part.timestamp)) } " can be restored."
            },
            Some(_) => {},
        }
        div.wide { table {
            thead { tr {
                @for name in ["Created", "Accounts", "Transfers", "Size", "From change", "To change"] {
                    th scope="col" { (name) }
                }
            } }
            tbody #backups {
                @for base in catalog.bases.iter().rev() {
                    tr {
                        td { (base.made_at) }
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
