//! What a list needs for its download as CSV: the link, the rows and their cells.

use chrono::{DateTime, SecondsFormat, Utc};
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;

/// One page of a list: the one that the context's query names.
pub(crate) struct Sheet {
    /// The file's name without `.csv`.
    pub(crate) name: &'static str,
    /// The names of the fields in the API.
    pub(crate) columns: Vec<&'static str>,
    pub(crate) rows: Vec<Vec<String>>,
    /// The value of `after` for the next page.
    pub(crate) next: Option<String>,
}

/// The link that downloads all pages of this list, with its filters.
pub(crate) fn link(context: &PageContext) -> Markup {
    html! { a.csv href=(context.with(&[("format", "csv"), ("after", "")])) { (context.label(L::DownloadCsv)) } }
}

/// A cell that may be empty.
pub(crate) fn maybe(value: Option<impl ToString>) -> String {
    value.map(|value| value.to_string()).unwrap_or_default()
}

/// A cell with a time in the reader's zone.
pub(crate) fn time(context: &PageContext, at: impl Into<Option<DateTime<Utc>>>) -> String {
    maybe(at.into().map(|at| context.preferences.local(at).to_rfc3339_opts(SecondsFormat::Millis, true)))
}
