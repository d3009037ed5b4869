//! The parameters of a page's address, and the forms and links that keep them.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::str::FromStr;

use axum::extract::FromRequestParts;
use axum::http::Uri;
use axum::http::request::Parts;
use maud::{Markup, html};

use super::Failed;

/// These describe one response, so links do not inherit them.
const POSITIONS: [&str; 3] = ["page", "before", "format"];

/// Any query is accepted, so that a page can show an invalid value in its form.
#[derive(Clone, Default)]
pub(super) struct Filter(BTreeMap<String, String>);

impl<S: Sync> FromRequestParts<S> for Filter {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        Ok(Self::of(&parts.uri))
    }
}

impl Filter {
    pub(super) fn of(address: &Uri) -> Self {
        Self(serde_urlencoded::from_str(address.query().unwrap_or_default()).unwrap_or_default())
    }

    fn raw(&self, name: &str) -> &str {
        self.0.get(name).map_or("", String::as_str)
    }

    /// Empty if it is absent.
    pub(super) fn get(&self, name: &str) -> &str {
        self.raw(name).trim()
    }

    pub(super) fn has(&self, name: &str) -> bool {
        !self.get(name).is_empty()
    }

    /// Zero if it is absent.
    pub(super) fn number<T: FromStr + Default>(
        &self,
        name: &str,
        problem: &'static str,
    ) -> Result<T, Failed> {
        match self.get(name) {
            "" => Ok(T::default()),
            text => text.parse().map_err(|_| Failed::Invalid(problem)),
        }
    }

    pub(super) fn ledger(&self) -> Result<u32, Failed> {
        self.number("ledger", "The ledger must be a number.")
    }

    pub(super) fn code(&self) -> Result<u32, Failed> {
        self.number("code", "The code must be a number.")
    }

    /// The pair to search for. Its key is not called `key`, which is the console's access key.
    pub(super) fn metadata(&self) -> BTreeMap<String, String> {
        let pair = (self.raw("field").to_owned(), self.raw("value").to_owned());
        self.has("field").then_some(pair).into_iter().collect()
    }

    /// Only the time range, the zone and the choice of revenue accounts.
    pub(super) fn only_range(&self) -> Self {
        let mut range = self.clone();
        range
            .0
            .retain(|name, _| ["since", "until", "zone", "revenue"].contains(&name.as_str()));
        range
    }

    /// The address of a page with these filters and `changes`. An empty path is the current page.
    pub(super) fn link(&self, path: &str, changes: &[(&str, &str)]) -> String {
        let kept = self
            .0
            .iter()
            .map(|(name, value)| (name.as_str(), value.as_str()));
        let mut query: BTreeMap<&str, &str> =
            kept.filter(|(name, _)| !POSITIONS.contains(name)).collect();
        query.extend(changes.iter().copied());
        query.retain(|_, value| !value.is_empty());
        match serde_urlencoded::to_string(query).unwrap_or_default() {
            query if query.is_empty() && !path.is_empty() => path.to_owned(),
            query => format!("{path}?{query}"),
        }
    }

    /// The link to the next page of a list.
    pub(super) fn more(&self, token: Option<String>) -> Markup {
        html! { @if let Some(token) = token { p { a rel="next" href=(self.link("", &[("page", &token)])) { "Next page" } } } }
    }

    pub(super) fn export(&self, format: &str, label: &str) -> Markup {
        html! { a href=(self.link("", &[("format", format)])) { (label) } }
    }

    pub(super) fn input(&self, label: &str, name: &str, example: &str) -> Markup {
        html! { label { (label) input name=(name) placeholder=(example) value=(self.raw(name)); } }
    }

    /// The first option is the default.
    pub(super) fn select(&self, label: &str, name: &str, options: &[&str]) -> Markup {
        html! { label { (label) select name=(name) { @for text in options { option selected[*text == self.get(name)] { (text) } } } } }
    }

    pub(super) fn checkbox(&self, label: &str, name: &str) -> Markup {
        html! { label.check { input type="checkbox" name=(name) checked[self.has(name)]; (label) } }
    }

    pub(super) fn metadata_fields(&self) -> Markup {
        html! { (self.input("Metadata key", "field", "")) (self.input("Exact value", "value", "")) }
    }

    /// A form. Its `rare` fields are folded away until one of them has a value.
    pub(super) fn form(&self, fields: &Markup, rare: &[(&str, Markup)]) -> Markup {
        html! { form.filter {
            div.fields { (fields) button { "Show" } }
            @if !rare.is_empty() {
                details open[rare.iter().any(|(name, _)| self.has(name))] {
                    summary { "More filters" }
                    div.fields { @for (_, field) in rare { (field) } }
                }
            }
        } }
    }

    /// A text field for the rare ones of [`Self::form`].
    pub(super) fn rare<'a>(&self, label: &str, name: &'a str, example: &str) -> (&'a str, Markup) {
        (name, self.input(label, name, example))
    }
}
