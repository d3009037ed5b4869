//! Why a page or a section cannot be shown, and how it says so.

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use farthing_client::{Error, Reason};
use maud::{Markup, html};

use super::layout::document;

pub(crate) enum Failed {
    NotFound(&'static str),
    /// A form has a value that cannot be used.
    Invalid(&'static str),
    /// An export would be incomplete.
    TooLarge,
    /// The cluster did not respond, or refused.
    Client(Error),
}

impl From<Error> for Failed {
    fn from(error: Error) -> Self {
        Self::Client(error)
    }
}

impl Failed {
    fn status(&self) -> (StatusCode, &'static str) {
        const INVALID: (StatusCode, &str) = (StatusCode::BAD_REQUEST, "Invalid request");
        match self {
            Self::NotFound(_) => (StatusCode::NOT_FOUND, "Not found"),
            Self::Invalid(_) | Self::Client(Error::InvalidRequest { .. }) => INVALID,
            Self::TooLarge => (StatusCode::UNPROCESSABLE_ENTITY, "Export too large"),
            Self::Client(error) if error.is_archived() => (StatusCode::GONE, "Archived"),
            Self::Client(error) => match error.reason() {
                Some(Reason::PermissionDenied) => (StatusCode::FORBIDDEN, "Permission denied"),
                Some(Reason::InvalidField) => INVALID,
                _ => (StatusCode::BAD_GATEWAY, "Unavailable"),
            },
        }
    }

    pub(super) fn message(&self) -> Markup {
        match (self, self.status().0) {
            (Self::NotFound(why) | Self::Invalid(why), _) => {
                html! { p.banner.bad role="alert" { (why) } }
            }
            (Self::TooLarge, _) => html! { p.banner.bad role="alert" {
                "The export has too many rows or takes too long, so no file was made. Choose fewer days, or use the command line, which has no such limit."
            } },
            (Self::Client(error), StatusCode::GONE) => {
                archived("This needs archived history.", error)
            }
            (Self::Client(error), StatusCode::FORBIDDEN) => {
                html! { p.note { "Your role may not read this. " small { (error) } } }
            }
            (Self::Client(error), _) => html! { p.banner.bad role="alert" { (error) } },
        }
    }
}

impl IntoResponse for Failed {
    fn into_response(self) -> Response {
        let (status, title) = self.status();
        let contents = html! {
            (self.message())
            @if status == StatusCode::BAD_GATEWAY { p #unavailable { "This page reloads when the cluster responds." } }
            @else { p { a href="/" { "Go to the first page" } } }
        };
        (status, document(title, &contents)).into_response()
    }
}

/// A page whose `frame` has its form. An error takes the place of the results, so the reader can correct the form.
pub(super) fn with_form(
    results: Result<Markup, Failed>,
    frame: impl FnOnce(Markup) -> Markup,
) -> Response {
    match results {
        Ok(results) => frame(results).into_response(),
        Err(failed) => (failed.status().0, frame(failed.message())).into_response(),
    }
}

/// A part of a page, or why it is missing.
pub(super) fn section(contents: Result<Markup, impl Into<Failed>>) -> Markup {
    contents.unwrap_or_else(|error| error.into().message())
}

/// Says what is missing. The node's message names the archive, and where the retained history starts.
pub(super) fn archived(what: &str, error: &Error) -> Markup {
    let what = match error {
        Error::Archived(refused)
            if refused
                .violations
                .iter()
                .any(|violation| violation.field == "until") =>
        {
            "This needs history after the end of this archive."
        }
        _ => what,
    };
    html! { p.banner.pending role="status" { (what) " " small { (error) } } }
}
