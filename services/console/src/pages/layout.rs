//! The frame of every page, with its tabs grouped by job.

use axum::extract::Request;
use axum::http::Uri;
use axum::middleware::Next;
use axum::response::Response;
use maud::{DOCTYPE, Markup, html};

use super::filter::Filter;
use super::parts::badge;
use crate::viewer::Viewer;

tokio::task_local! {
    /// The address of the current request.
    static ADDRESS: Uri;
}

/// A tab's name and path, and whether a viewer can open it.
type Tab = (&'static str, &'static str, fn(&Viewer) -> bool);

const JOBS: [(&str, &[Tab]); 3] = [
    (
        "Support",
        &[
            ("Payments", "/payments", |viewer| viewer.may_read),
            ("Accounts", "/accounts", |viewer| viewer.may_read),
            ("Payouts", "/payouts", |viewer| viewer.may_see_payouts),
            ("Streams", "/streams", |viewer| viewer.may_read),
        ],
    ),
    (
        "Finance",
        &[
            ("Overview", "/finance", |viewer| viewer.may_read),
            ("Reports", "/reports", |viewer| viewer.may_read),
            ("Payout runs", "/runs", |viewer| viewer.may_see_runs),
            ("Transfers", "/transfers", |viewer| viewer.may_read),
            ("Treasury", "/treasury", |viewer| viewer.may_settle),
            ("Rails", "/rails", |viewer| viewer.may_settle),
        ],
    ),
    (
        "Operations",
        &[
            ("Cluster", "/cluster", |viewer| viewer.may_operate),
            ("Events", "/events", |viewer| viewer.may_follow),
            ("Edges", "/edges", |viewer| viewer.may_operate),
            ("Backups", "/backups", |viewer| viewer.may_operate),
        ],
    ),
];
/// A time range follows the reader to these tabs.
const RANGED: [&str; 5] = ["/payments", "/finance", "/reports", "/runs", "/transfers"];

pub(super) async fn remember_address(request: Request, next: Next) -> Response {
    ADDRESS
        .scope(request.uri().clone(), next.run(request))
        .await
}

fn address() -> Uri {
    ADDRESS.try_with(Uri::clone).unwrap_or_default()
}

pub(super) fn document(title: &str, contents: &Markup) -> Markup {
    app(title, &html! { h1 { (title) } (contents) })
}

/// A page that the script refreshes.
pub(super) fn live_document(title: &str, contents: &Markup) -> Markup {
    document(
        title,
        &html! { p #stale .banner.bad role="status" {} div #live { (contents) } },
    )
}

/// The page of one payment, account or the like. Its status may be empty.
pub(super) fn entity_document(kind: &str, name: &str, status: &str, contents: &Markup) -> Markup {
    let contents = html! { p.kind { (kind) } h1 { (name) " " (badge(status)) } (contents) };
    app(&format!("{kind} {name}"), &contents)
}

/// A page without tabs, for a visitor who has no access yet.
pub(crate) fn bare_document(title: &str, contents: &Markup) -> Markup {
    frame(title, "bare", &html! { main { h1 { (title) } (contents) } })
}

/// The tabs within a page, by name and path. Their links keep the filter.
pub(super) fn tabs(label: &str, tabs: &[(&str, &str)], current: &str, filter: &Filter) -> Markup {
    html! { nav.tabs aria-label=(label) { @for (name, path) in tabs {
        a href=(filter.link(path, &[])) aria-current=[(*name == current).then_some("page")] { (name) }
    } } }
}

fn navigation() -> Markup {
    let address = address();
    let range = Filter::of(&address).only_range();
    html! { nav aria-label="Pages" {
        strong { "Farthing" }
        @for (job, tabs) in JOBS {
            @let tabs = Vec::from_iter(tabs.iter().filter(|(_, _, may_open)| Viewer::has(*may_open)));
            @if !tabs.is_empty() {
                div role="group" aria-label=(job) {
                    small aria-hidden="true" { (job) }
                    @for (name, path, _) in tabs {
                        @let link = if RANGED.contains(path) { range.link(path, &[]) } else { (*path).to_owned() };
                        a href=(link) aria-current=[address.path().starts_with(path).then_some("page")] { (name) }
                    }
                }
            }
        }
    } }
}

fn app(title: &str, contents: &Markup) -> Markup {
    let member = Viewer::current().filter(|viewer| !viewer.principal.is_empty());
    let body = html! {
        a.skip href="#contents" { "Skip to content" }
        (navigation())
        header {
            form action="/find" role="search" {
                input type="search" name="id" value=(Filter::of(&address()).get("id")) placeholder="Name, key, id or order=7"
                    aria-label="Part of an account name, an idempotency key, an id or a metadata pair" required;
                button { "Find" }
            }
            @if let Some(viewer) = member {
                form method="post" action="/sign-out" { span #viewer { (viewer.principal) } " " button { "Sign out" } }
            }
        }
        main #contents { (contents) }
    };
    frame(title, "app", &body)
}

fn frame(title: &str, class: &str, body: &Markup) -> Markup {
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { (title) " - Farthing" }
                link rel="icon" href="/assets/icon.svg";
                link rel="stylesheet" href="/assets/console.css";
                script src="/assets/console.js" defer {}
            }
            body class=(class) { (body) }
        }
    }
}
