//! Renders JSON as a collapsible tree. Numbers keep all their digits.

use judge_relay_api::admin::submission_texts;
use judge_relay_api::error::ApiError;
use judge_relay_api::report::{TEXT_BYTES_MAX, WHOLE_BYTES_MAX, beginning};
use judge_relay_protocol::heng::json::{Value, parse, stringify};
use maud::{Markup, html};
use uuid::Uuid;

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;

/// Small lists and objects are open at first, and large ones near the top.
const SMALL: usize = 8;
const NEAR_THE_TOP: usize = 2;

/// The page of the stored request.
pub(super) async fn request(context: &PageContext, id: &str) -> Result<Page, ApiError> {
    let text = submission_texts::request_text(&context.api, &context.caller, id).await?;
    Ok(page(context, id, L::Request, "request", &text))
}

/// The page of the report behind the current verdict.
pub(super) async fn report(context: &PageContext, id: &str) -> Result<Page, ApiError> {
    let text = submission_texts::report_text(&context.api, &context.caller, id).await?;
    Ok(page(context, id, L::Report, "report", &text))
}

fn page(context: &PageContext, id: &str, title: L, name: &str, text: &str) -> Page {
    let route = Uuid::parse_str(id).map(|id| format!("admin/submissions/{id}/{name}")).unwrap_or_default();
    let raw = context.api(&route);
    let body = html! {
        div.lead { div { h1 { (context.label(title)) }
            p { a href=(context.to(&format!("submissions/{id}"))) { (context.label(L::Submission)) } " · " a href=(raw) { (context.label(L::AsText)) } } } }
        section.sheet { (bounded(context, text, &route)) }
    };
    Page::still(context.label(title), body)
}

/// Renders a text. A large one is truncated, with a link to the API's `route` for the full text.
pub(super) fn bounded(context: &PageContext, text: &str, route: &str) -> Markup {
    if text.len() <= WHOLE_BYTES_MAX {
        return shown(text.as_bytes());
    }
    html! { (truncation_notice(context, route)) pre.code { (beginning(text, TEXT_BYTES_MAX)) } }
}

/// Says that only a part is shown, and offers the answer of the API's `route` as a file.
pub(super) fn truncation_notice(context: &PageContext, route: &str) -> Markup {
    html! { p { (context.label(L::Truncated)) " " a href=(context.api(route)) download { (context.label(L::DownloadAll)) } } }
}

/// Renders JSON as a tree, and anything else verbatim.
pub(super) fn shown(bytes: &[u8]) -> Markup {
    match parse(bytes) {
        Ok(value) => html! { div.json { (node(None, &value, 0)) } },
        Err(_) => html! { pre.code { (String::from_utf8_lossy(bytes)) } },
    }
}

fn node(key: Option<&str>, value: &Value, depth: usize) -> Markup {
    let name = html! { @if let Some(key) = key { span.key { (key) } ": " } };
    let folded = |brackets: [&str; 2], count: usize, inner: Markup| {
        html! { details open[count <= SMALL || depth < NEAR_THE_TOP] { summary { (name) (brackets[0]) small { " " (count) " " } (brackets[1]) } (inner) } }
    };
    match value {
        Value::Object(object) if !object.is_empty() => folded(
            ["{", "}"],
            object.len(),
            html! { @for (key, value) in object.iter() { (node(Some(&key.to_lossy()), value, depth + 1)) } },
        ),
        Value::Array(items) if !items.is_empty() => folded(
            ["[", "]"],
            items.len(),
            html! { @for (at, value) in items.iter().enumerate() { (node(Some(&at.to_string()), value, depth + 1)) } },
        ),
        Value::String(text) => html! { div.field { (name) span.text { (text.to_lossy()) } } },
        Value::Number(number) => html! { div.field { (name) span.plain-value { (number.literal()) } } },
        other => html! { div.field { (name) span.plain-value { (stringify(other)) } } },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_keeps_all_its_digits_and_a_text_cannot_become_markup() {
        let shown = shown(br#"{"big":123456789012345678901234567890,"text":"<script>"}"#).into_string();
        assert!(shown.contains("123456789012345678901234567890"), "{shown}");
        assert!(shown.contains("&lt;script&gt;") && !shown.contains("<script>"), "{shown}");
    }

    #[test]
    fn other_text_is_shown_verbatim() {
        assert!(super::shown(b"not json <").into_string().contains("not json &lt;"));
    }
}
