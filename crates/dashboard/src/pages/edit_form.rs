//! Parts of the forms that edit stored settings. Such a form has `data-only-changes`, and `edits.js` does the rest.

use chrono::{DateTime, Timelike, Utc};
use maud::{Markup, html};
use serde_json::json;

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::parts::with_zone;

/// The Save button. While a setting is edited, a notice and a button that discards the edits appear next to it.
pub(super) fn save(context: &PageContext, looks: &str) -> Markup {
    html! { div.save {
        button.(looks) { (context.label(L::Save)) }
        span.when-edited.badge.warn { (context.label(L::NotSaved)) }
        button.when-edited.plain type="reset" { (context.label(L::DiscardEdits)) }
    } }
}

/// A stored time, in the reader's zone. Clearing the field removes it.
pub(super) fn time(context: &PageContext, name: &str, label: L, stored: Option<DateTime<Utc>>) -> Markup {
    let value = stored.map(|at| {
        let local = context.preferences.local(at);
        // A browser leaves zero seconds out of the field's value, which would then look like an edit.
        local.format(if local.second() == 0 { "%Y-%m-%dT%H:%M" } else { "%Y-%m-%dT%H:%M:%S" }).to_string()
    });
    html! { label.time data-stored=(json!(stored)) {
        (with_zone(context, label))
        input type="datetime-local" step="1" name=(name) value=[value] data-kind="time" data-empty="null";
    } }
}
