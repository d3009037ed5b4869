//! The frame of every page, with its tabs grouped by job.

use maud::{DOCTYPE, Markup, html};

use crate::viewer::Viewer;

/// A tab's name and path, and whether a viewer can open it.
type Tab = (&'static str, &'static str, fn(&Viewer) -> bool);

const JOBS: [(&str, &[Tab]); 3] = [
    (
        "Support",
        &[
            ("Search", "/search", |_| true),
            ("Accounts", "/accounts", |_| true),
            ("Transactions", "/transactions", |_| true),
            ("Transfers", "/transfers", |_| true),
            ("Streams", "/streams", |_| true),
        ],
    ),
    (
        "Finance",
        &[
            ("Reports", "/reports", |_| true),
            ("Payouts", "/payments", |_| true),
            ("Treasury", "/treasury", |viewer| viewer.may_settle),
            ("Rails", "/rails", |viewer| viewer.may_settle),
        ],
    ),
    (
        "Operations",
        &[
            ("Cluster", "/", |viewer| viewer.may_operate),
            ("Events", "/events", |viewer| viewer.may_follow),
            ("Edges", "/edges", |viewer| viewer.may_operate),
            ("Backups", "/backups", |viewer| viewer.may_operate),
        ],
    ),
];

/// A page around its contents.
pub(crate) fn document(title: &str, contents: &Markup) -> Markup {
    let viewer = Viewer::current();
    let is_shown = |(_, _, may_open): &&Tab| viewer.as_deref().is_none_or(may_open);
    let header = html! {
        a.skip href="#contents" { "Skip to content" }
        header {
            nav aria-label="Pages" {
                @for (job, tabs) in JOBS {
                    @let tabs: Vec<&Tab> = tabs.iter().filter(is_shown).collect();
                    @if !tabs.is_empty() {
                        div role="group" aria-label=(job) {
                            small aria-hidden="true" { (job) }
                            @for (name, path, _) in tabs { a href=(path) { (name) } }
                        }
                    }
                }
            }
            form action="/find" role="search" {
                input type="search" name="id" placeholder="name, id or key"
                    aria-label="Part of an account name, an id, an idempotency key or a metadata pair" required;
                button { "Find" }
            }
            @if let Some(viewer) = &viewer {
                form method="post" action="/sign-out" { span #viewer { (viewer.principal) } " " button { "Sign out" } }
            }
        }
    };
    frame(title, &header, contents)
}

/// A page without tabs, for a visitor who has no access yet.
pub(crate) fn bare_document(title: &str, contents: &Markup) -> Markup {
    frame(title, &html! {}, contents)
}

fn frame(title: &str, header: &Markup, contents: &Markup) -> Markup {
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { (title) " - Farthing" }
                link rel="icon" href="/assets/icon.svg";
                link rel="stylesheet" href="/assets/uPlot.min.css";
                link rel="stylesheet" href="/assets/console.css";
                script src="/assets/uPlot.iife.min.js" defer {}
                script src="/assets/console.js" defer {}
            }
            body {
                (header)
                main #contents { h1 { (title) } (contents) }
            }
        }
    }
}
