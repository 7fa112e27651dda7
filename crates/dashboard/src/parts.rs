//! Small components of pages: times, badges, buttons, empty tables and pagers.

use std::fmt::Display;

use chrono::{DateTime, SecondsFormat, TimeDelta, Timelike, Utc};
use judge_relay_api::query::time_of;
use judge_relay_operations::common::phrase::Phrase;
pub(super) use judge_relay_operations::common::phrase::number;
use judge_relay_operations::problems::report;
use judge_relay_operations::reports::status::StatusText;
use judge_relay_protocol::Verdict;
use judge_relay_protocol::histogram::Percentile;
use judge_relay_store::reports::selection::Count;
use maud::{Markup, html};
use serde_json::Value;

use super::context::PageContext;
use super::labels::{Label as L, fill};
use super::preferences::Preferences;

/// A number, with a plus sign if it is a lower bound.
pub(super) fn at_least(count: Count) -> String {
    number(count.count) + if count.is_exact { "" } else { "+" }
}

/// A time with its zone, and how long ago that was or how far off it is.
pub(super) fn time(context: &PageContext, at: DateTime<Utc>) -> Markup {
    let is_today = context.preferences.local(at).date_naive() == context.preferences.local(context.now).date_naive();
    let clock = context.preferences.time_as(at, if is_today { "%H:%M:%S" } else { "%Y-%m-%d %H:%M" });
    html! {
        time datetime=(at.to_rfc3339_opts(SecondsFormat::Millis, true)) title=(context.preferences.time(at)) {
            (clock) " " small { (relative(context.preferences, context.now, at)) }
        }
    }
}

/// The same, or a dash.
pub(super) fn maybe_time(context: &PageContext, at: Option<DateTime<Utc>>) -> Markup {
    html! { @if let Some(at) = at { (time(context, at)) } @else { "–" } }
}

fn relative(preferences: Preferences, now: DateTime<Utc>, at: DateTime<Utc>) -> String {
    let ahead = at - now;
    let span = span(preferences, ahead.abs());
    match ahead > TimeDelta::zero() {
        true => fill(preferences.label(L::InTime), &[&span]),
        false => fill(preferences.label(L::TimeAgo), &[&span]),
    }
}

/// A length of time in its largest unit.
pub(super) fn span(preferences: Preferences, length: TimeDelta) -> String {
    preferences.phrase(&Phrase::span(length))
}

/// A time that the percentile doesn't exceed: the end of its bin.
pub(super) fn upper_bound(preferences: Preferences, percentile: Percentile) -> String {
    duration(preferences, percentile.to_ms.unwrap_or(percentile.from_ms))
}

/// A measured duration in a suitable unit, rounded up.
pub(super) fn duration(preferences: Preferences, ms: f64) -> String {
    let in_units_of = |unit_ms: f64| format!("{:.1}", (ms / unit_ms * 10.0).ceil() / 10.0);
    let (unit, unit_ms) = match ms {
        ..10.0 => return format!("{} ms", in_units_of(1.0)),
        ..1_000.0 => return format!("{} ms", ms.ceil()),
        ..120_000.0 => (StatusText::Seconds, 1_000.0),
        ..7_200_000.0 => (StatusText::Minutes, 60_000.0),
        _ => (StatusText::Hours, 3_600_000.0),
    };
    fill(preferences.text(unit), &[&in_units_of(unit_ms)])
}

/// A rate. Only a small one has decimals.
pub(super) fn rate(value: f64) -> String {
    match value {
        ..1.0 => ((value * 100.0).round() / 100.0).to_string(),
        ..10.0 => ((value * 10.0).round() / 10.0).to_string(),
        _ => number(value.round() as i64),
    }
}

/// A state or a verdict, in its colour.
pub(super) fn badge(context: &PageContext, word: impl Display) -> Markup {
    let word = &*word.to_string();
    let colour = match word {
        "judged" | "running" | "done" | "applied" | "active" | "delivered" => "good",
        "parked" | "failing" | "stopped" | "disabled" => "bad",
        "paused" | "cancelled" | "backing_off" | "draining" | "ambiguous" | "compared" | "conflicting" | "future"
        | "unknown" | "excluded" => "warn",
        _ => "",
    };
    let text = context.preferences.word(word);
    // The style sheet has a colour for each of these.
    let is_result =
        Verdict::ALL.iter().any(|verdict| verdict.as_str() == word) || matches!(word, "system_error" | "not_run");
    html! { span.badge.(colour) data-result=[is_result.then_some(word)] { (text) } }
}

/// The badge of a verdict, or a dash.
pub(super) fn verdict(context: &PageContext, verdict: Option<impl Display>) -> Markup {
    html! { @if let Some(verdict) = verdict { (badge(context, verdict)) } @else { "–" } }
}

/// A shortened id that links to the submission's page.
pub(super) fn submission_link(context: &PageContext, id: uuid::Uuid) -> Markup {
    let end = judge_relay_store::reports::selection::short_id(id);
    let id = id.to_string();
    html! { span.nowrap { a.code href=(context.to(&format!("submissions/{id}"))) title=(id) { "…" (end) } (copy(context, &id)) } }
}

/// Text of users, which is never translated and cannot change the direction of the text around it.
pub(super) fn verbatim(text: &str) -> Markup {
    html! { bdi translate="no" { (text) } }
}

/// A message, with what it has between backticks as code.
pub(super) fn with_code(text: &str) -> Markup {
    let parts: Vec<&str> = text.split('`').collect();
    let is_paired = parts.len() % 2 == 1;
    html! {
        @if is_paired {
            @for (at, part) in parts.iter().enumerate() { @if at % 2 == 1 { code { (part) } } @else { (part) } }
        } @else { (text) }
    }
}

/// A button that copies a value to the clipboard.
pub(super) fn copy(context: &PageContext, value: &str) -> Markup {
    html! { button.copy type="button" data-copy=(value) title=(context.label(L::CopyText)) aria-label=(context.named(L::CopyValue, value)) {} }
}

/// An id with its copy button.
pub(super) fn copyable(context: &PageContext, value: &str) -> Markup {
    html! { span.copyable { code { (value) } (copy(context, value)) } }
}

/// Keeps the selected tenant when a filter form is sent.
pub(super) fn tenant_field(context: &PageContext) -> Markup {
    html! { @if !context.given("tenant").is_empty() { input type="hidden" name="tenant" value=(context.given("tenant")); } }
}

/// The fields from which the script builds `value` at this path of a request's body.
pub(super) fn hidden_fields(path: &str, value: &Value) -> Markup {
    match value {
        Value::Null => html! {},
        Value::Object(fields) => html! {
            @for (name, field) in fields { (hidden_fields(&format!("{path}.{name}"), field)) }
        },
        Value::String(text) => html! { input type="hidden" name=(path) value=(text) data-kind="verbatim"; },
        other => html! { input type="hidden" name=(path) value=(other) data-kind="json"; },
    }
}

/// A button that calls the API. Only operators see it.
pub(super) struct Button<'a> {
    /// Below `/v1/`.
    pub(super) call: String,
    /// The button's text.
    pub(super) label: L,
    /// The action with its object: the question of the confirmation, and the label of its button.
    pub(super) confirm: String,
    /// The effect.
    pub(super) asks: String,
    /// If set, a dry run comes first; names the field of its response that holds the count.
    pub(super) preview: Option<&'a str>,
    /// `plain`, `danger` or nothing; `with-reason` has the confirmation ask for a reason.
    pub(super) looks: &'a str,
    /// The request body.
    pub(super) sends: &'a [(&'a str, &'a str)],
}

impl Button<'_> {
    /// A button without a request body. `object` is filled into `confirm`.
    pub(super) fn plain(
        context: &PageContext,
        call: String,
        [label, confirm, asks]: [L; 3],
        object: &str,
    ) -> Button<'static> {
        let (confirm, asks) = (context.named(confirm, object), context.label(asks).to_owned());
        Button { call, label, confirm, asks, preview: None, looks: "plain", sends: &[] }
    }

    /// Renders the button.
    pub(super) fn of(&self, context: &PageContext) -> Markup {
        html! {
            @if context.may_operate() {
                form.act data-url=(context.api(&self.call)) data-confirm=(self.confirm) data-ask=(self.asks) data-preview=[self.preview] {
                    @for (name, value) in self.sends { input type="hidden" name=(name) value=(value); }
                    button.(self.looks) { (context.label(self.label)) }
                }
            }
        }
    }
}

/// A page's title and purpose, with its buttons or links.
pub(super) fn header(context: &PageContext, title: L, purpose: L, actions: &Markup) -> Markup {
    html! { div.lead { div { h1 { (context.label(title)) } p.quiet { (context.label(purpose)) } } (actions) } }
}

/// A form that stays out of sight until its [`opener`] is pressed, or the URL's fragment is its ID.
pub(super) fn on_demand(context: &PageContext, id: &str, title: L, form: &Markup) -> Markup {
    html! { @if context.may_operate() { details.sheet.on-demand id=(id) { summary { (context.label(title)) } (form) } } }
}

/// The button that opens such a form. Only operators see either.
pub(super) fn opener(context: &PageContext, id: &str, label: L, looks: &str) -> Markup {
    html! { @if context.may_operate() { button.(looks) type="button" data-opens=(id) { (context.label(label)) } } }
}

/// The less common fields of a filter. They're collapsed unless one of the parameters in `names` is set.
pub(super) fn more_filters(context: &PageContext, names: &[&str], fields: &Markup) -> Markup {
    html! { details.more-filters open[names.iter().any(|name| !context.given(name).is_empty())] {
        summary { (context.label(L::MoreFilters)) } div.bar { (fields) }
    } }
}

/// The placeholder of an empty table.
pub(super) fn empty(context: &PageContext, label: L) -> Markup {
    html! { p.empty { (context.label(label)) } }
}

/// The same for a list with filters: why it has no rows at all, or that none matches.
pub(super) fn empty_list(context: &PageContext, none: L, no_match: L) -> Markup {
    empty(context, if context.is_filtered() { no_match } else { none })
}

/// The same for a list that submissions fill. Operators are told what to do next.
pub(super) async fn no_submissions(context: &PageContext, none: L, no_match: L) -> Markup {
    if context.is_filtered() {
        return empty(context, no_match);
    }
    let (fragment, next_step) = match report::list(context.api.session(&context.caller), "", None, 1).await {
        Ok(problems) if problems.items.is_empty() => ("#upload", L::UploadFirst),
        _ => ("", L::OpenProblemFirst),
    };
    html! { p.empty {
        (context.label(none)) " "
        @if context.may_operate() { a href={ (context.to("problems")) (fragment) } { (context.label(next_step)) } }
    } }
}

/// Links to older rows and back to the newest.
pub(super) fn pager(context: &PageContext, next: Option<&str>) -> Markup {
    pager_with_labels(context, next, L::Newest, L::Older)
}

/// The same for a list in another order, with its own labels for the first page and the next one.
pub(super) fn pager_with_labels(context: &PageContext, next: Option<&str>, first_page: L, next_page: L) -> Markup {
    let is_first = context.given("after").is_empty();
    html! {
        @if !is_first || next.is_some() {
            div.pages {
                @if !is_first { a href=(context.with(&[("after", "")])) { (context.label(first_page)) } }
                @if let Some(next) = next { a rel="next" href=(context.with(&[("after", next)])) { (context.label(next_page)) } }
            }
        }
    }
}

/// A text field of a filter form.
pub(super) fn condition(context: &PageContext, name: &str, label: L) -> Markup {
    html! { label { span { (context.label(label)) } input name=(name) value=(context.given(name)) maxlength="128" autocomplete="off"; } }
}

/// A time field of a filter form, in the reader's zone.
pub(super) fn time_input(context: &PageContext, name: &str, label: L) -> Markup {
    let given = time_of(context.given(name)).map(|at| context.preferences.local(at));
    let has_seconds = given.is_some_and(|at| at.second() != 0);
    let value = given.map(|at| at.format(if has_seconds { "%Y-%m-%dT%H:%M:%S" } else { "%Y-%m-%dT%H:%M" }).to_string());
    html! {
        label.time { (with_zone(context, label)) input type="datetime-local" name=(name) value=[value] step=[has_seconds.then_some(1)]; }
        // Once for each range.
        @if name != "to" { input type="hidden" name="zone" value=(context.preferences.zone.name()); }
    }
}

/// A time field of an action, in the reader's zone. The script converts it.
pub(super) fn time_field(context: &PageContext, name: &str, label: L) -> Markup {
    html! { label.time { (with_zone(context, label)) input type="datetime-local" name=(name) data-kind="time" max="9998-12-31T23:59"; } }
}

/// The label of a time field.
pub(super) fn with_zone(context: &PageContext, label: L) -> Markup {
    html! { span { (context.label(label)) " (" (verbatim(context.preferences.zone.name())) ")" } }
}

/// A drop-down filter whose default is "any".
pub(super) fn choice(context: &PageContext, name: &str, label: L, words: &[&str]) -> Markup {
    one_of(context, name, label, &[&[""], words].concat())
}

/// A drop-down list whose default is its first option.
pub(super) fn one_of(context: &PageContext, name: &str, label: L, words: &[&str]) -> Markup {
    let given = context.given(name);
    let has_names = matches!(name, "lane" | "destination" | "language");
    html! {
        label {
            span { (context.label(label)) }
            select name=(name) translate=[has_names.then_some("no")] {
                @for word in words {
                    option value=(word) selected[!word.is_empty() && *word == given] {
                        @if word.is_empty() { (context.label(L::Any)) } @else {
                            @if has_names { (word) } @else { (context.preferences.word(word)) }
                        }
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOOK: Preferences = Preferences::DEFAULT;

    #[test]
    fn times_are_shown_in_their_largest_unit() {
        let now = DateTime::from_timestamp(1_800_000_000, 0).expect("a time");
        let describe = |seconds| relative(LOOK, now, now + TimeDelta::seconds(seconds));
        assert_eq!(
            [-5, -119, -300, -7_300, -200_000].map(describe),
            ["5 s ago", "119 s ago", "5 min ago", "2 h ago", "2 d ago"]
        );
        assert_eq!(describe(600), "in 10 min");
    }

    #[test]
    fn a_percentile_is_never_rounded_down() {
        let describe = |to: f64| upper_bound(LOOK, Percentile { ms: to * 0.9, from_ms: to * 0.8, to_ms: Some(to) });
        assert_eq!(
            [1.41, 215.3, 1_024.0, 159_000.5, 7_300_000.0].map(describe),
            ["1.5 ms", "216 ms", "1.1 s", "2.7 min", "2.1 h"]
        );
    }

    #[test]
    fn backticks_mark_code_which_stays_text() {
        assert_eq!(with_code("run `a <b>` now").into_string(), "run <code>a &lt;b&gt;</code> now");
        assert_eq!(with_code("it`s <b>").into_string(), "it`s &lt;b&gt;");
    }

    #[test]
    fn large_numbers_are_readable() {
        assert_eq!(
            [0, 999, 1_000, 1_234_567, -1_000].map(number),
            ["0", "999", "1\u{202f}000", "1\u{202f}234\u{202f}567", "−1\u{202f}000"]
        );
    }
}
