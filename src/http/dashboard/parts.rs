//! The small things that pages are made of: times, states, buttons, tables without rows, ways to the next page.

use chrono::{DateTime, SecondsFormat, TimeDelta, Utc};
use maud::{Markup, html};

use super::context::PageContext;
use super::labels::{Label as L, fill, state_label};
use super::preferences::Preferences;

/// A time with its zone, and how long ago that was or how far off it is.
pub(super) fn time(context: &PageContext, at: DateTime<Utc>) -> Markup {
    let is_today = at.date_naive() == context.now.date_naive();
    let clock = at.format(if is_today { "%H:%M:%S UTC" } else { "%Y-%m-%d %H:%M UTC" });
    html! {
        time datetime=(at.to_rfc3339_opts(SecondsFormat::Millis, true)) {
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
    let (number, unit) = match length.num_seconds() {
        seconds @ ..120 => (seconds, L::Seconds),
        seconds @ ..7_200 => (seconds / 60, L::Minutes),
        seconds @ ..172_800 => (seconds / 3_600, L::Hours),
        seconds => (seconds / 86_400, L::Days),
    };
    fill(preferences.label(unit), &[&number.to_string()])
}

/// A number with its thousands apart.
pub(super) fn number(value: impl TryInto<i64>) -> String {
    let Ok(value) = value.try_into() else { return "–".to_owned() };
    let digits = value.unsigned_abs().to_string();
    let mut text = String::with_capacity(digits.len() + digits.len() / 3 + 1);
    if value < 0 {
        text.push('−');
    }
    for (at, digit) in digits.char_indices() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            // A narrow space that does not break.
            text.push('\u{202f}');
        }
        text.push(digit);
    }
    text
}

/// A state or a verdict, in its colour.
pub(super) fn badge(context: &PageContext, word: &str) -> Markup {
    let colour = match word {
        "judged" | "accepted" | "running" | "done" | "applied" => "good",
        "parked" | "failing" | "stopped" | "system_error" => "bad",
        "paused" | "cancelled" | "backing_off" | "draining" | "ambiguous" | "compared" | "conflicting" | "future"
        | "unknown" | "excluded" => "warn",
        _ => "",
    };
    let text = state_label(word).map_or_else(|| word.replace('_', " "), |label| context.label(label).to_owned());
    html! { span.badge.(colour) { (text) } }
}

/// The verdict that stands: only *accepted* is good, and none other is anybody's fault here.
pub(super) fn verdict(context: &PageContext, verdict: Option<&str>) -> Markup {
    html! { @if let Some(verdict) = verdict { (badge(context, verdict)) } @else { "–" } }
}

/// The beginning of an id, which leads to its page.
pub(super) fn submission_link(context: &PageContext, id: uuid::Uuid) -> Markup {
    html! { a.code href=(context.to(&format!("submissions/{id}"))) { (id) } }
}

/// A button that calls the API. Whoever may not act gets none.
pub(super) struct Button<'a> {
    /// Below `/v1/`.
    pub(super) call: String,
    /// What it says.
    pub(super) label: L,
    /// The action with its object: the question of the confirmation, and the label of its button.
    pub(super) confirm: String,
    /// The effect.
    pub(super) asks: String,
    /// First shows what it would do; the answer's member that says to how many.
    pub(super) preview: Option<&'a str>,
    /// `plain`, `danger` or nothing; `with-reason` has the confirmation ask for a reason.
    pub(super) looks: &'a str,
    /// What is sent.
    pub(super) sends: &'a [(&'a str, &'a str)],
}

impl Button<'_> {
    /// One that sends nothing. `object` is filled into `confirm`.
    pub(super) fn plain(
        context: &PageContext,
        call: String,
        [label, confirm, asks]: [L; 3],
        object: &str,
    ) -> Button<'static> {
        let (confirm, asks) = (context.named(confirm, object), context.label(asks).to_owned());
        Button { call, label, confirm, asks, preview: None, looks: "plain", sends: &[] }
    }

    /// As it stands in the page.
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

/// What a table without rows says.
pub(super) fn empty(context: &PageContext, label: L) -> Markup {
    html! { p.empty { (context.label(label)) } }
}

/// The way to older rows, and back to the newest.
pub(super) fn pager(context: &PageContext, next: Option<&str>) -> Markup {
    pager_with_labels(context, next, L::Newest, L::Older)
}

/// The same for a list in another order, with its own words for the first page and the next one.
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

/// A field of a form of conditions.
pub(super) fn condition(context: &PageContext, name: &str, label: L) -> Markup {
    html! { label { span { (context.label(label)) } input name=(name) value=(context.given(name)) maxlength="128" autocomplete="off"; } }
}

/// A condition that is a time, in UTC.
pub(super) fn time_input(context: &PageContext, name: &str, label: L) -> Markup {
    let given = context.given(name).trim_end_matches('Z');
    html! { label { span { (context.label(label)) } input type="datetime-local" name=(name) value=(given); } }
}

/// A condition that is one of some words; nothing chosen means any.
pub(super) fn choice(context: &PageContext, name: &str, label: L, words: &[&str]) -> Markup {
    one_of(context, name, label, &[&[""], words].concat())
}

/// A choice of one of some words; nothing chosen means the first.
pub(super) fn one_of(context: &PageContext, name: &str, label: L, words: &[&str]) -> Markup {
    let given = context.given(name);
    html! {
        label {
            span { (context.label(label)) }
            select name=(name) {
                @for word in words {
                    option value=(word) selected[!word.is_empty() && *word == given] {
                        @if word.is_empty() { (context.label(L::Any)) } @else {
                            @if let Some(label) = state_label(word) { (context.label(label)) } @else { (word.replace('_', " ")) }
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
    use crate::http::dashboard::labels::Language;

    const LOOK: Preferences = Preferences { language: Language::English, colours: None };

    #[test]
    fn times_are_told_in_their_largest_unit() {
        let now = DateTime::from_timestamp(1_800_000_000, 0).expect("a time");
        let told = |seconds| relative(LOOK, now, now + TimeDelta::seconds(seconds));
        assert_eq!(
            [-5, -119, -300, -7_300, -200_000].map(told),
            ["5 s ago", "119 s ago", "5 min ago", "2 h ago", "2 d ago"]
        );
        assert_eq!(told(600), "in 10 min");
    }

    #[test]
    fn large_numbers_are_readable() {
        assert_eq!(
            [0, 999, 1_000, 1_234_567, -1_000].map(number),
            ["0", "999", "1\u{202f}000", "1\u{202f}234\u{202f}567", "−1\u{202f}000"]
        );
    }
}
