//! The table of the cases behind the current verdict, with their limits.

use judge_relay_api::report::ReportedCase;
use judge_relay_judging::job::result::ExceededLimit;
use judge_relay_operations::reports::submissions::details::adds_to_verdict;
use judge_relay_operations::reports::submissions::judgings::Judging;
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::pages::problem_case;
use crate::pages::submission_parts::result_strip;
use crate::parts::{number, verbatim};

const MEBIBYTE: u64 = 1 << 20;

pub(super) fn milliseconds(value: Option<i64>) -> String {
    value.map_or_else(|| "–".to_owned(), |value| format!("{} ms", number(value)))
}

/// Rounded up to a tenth, so that a use above a limit never looks equal to it.
pub(super) fn mebibytes(bytes: Option<i64>) -> String {
    let Some(bytes) = bytes.and_then(|bytes| u64::try_from(bytes).ok()) else { return "–".to_owned() };
    if bytes.is_multiple_of(MEBIBYTE) {
        return format!("{} MiB", number(bytes / MEBIBYTE));
    }
    let tenths = bytes.saturating_mul(10).div_ceil(MEBIBYTE);
    format!("{}.{} MiB", number(tenths / 10), tenths % 10)
}

/// `judging` is the one that gave the verdict.
pub(super) fn section(context: &PageContext, cases: &[ReportedCase], judging: Option<&Judging>) -> Markup {
    // Rounded up, like the submission's own figures.
    let whole = |value: &Option<serde_json::Number>| Some(value.as_ref()?.as_f64()?.ceil() as i64);
    let has_messages = cases.iter().any(|case| message(case).is_some());
    let has_team_messages = cases.iter().any(|case| case.team_message.is_some());
    let version = judging.and_then(|judging| judging.problem_version_id);
    let has_wall_times = cases.iter().any(|case| case.wall_time.is_some());
    let head = |label, limit: Option<i64>, unit: fn(Option<i64>) -> String| {
        html! { th.number { (context.label(label)) @if limit.is_some() { " " small.below { (context.named(L::LimitOfCase, &unit(limit))) } } } }
    };
    html! {
        section.sheet.bare #cases data-key="cases" {
            div.section-head {
                h2 { (context.label(L::Cases)) }
                @if let Some(judging) = judging { (result_strip(context, &judging.cases)) }
            }
            div.scroll.capped { table {
                thead { tr {
                    th { "#" } th { (context.label(L::Verdict)) }
                    (head(L::CaseTime, judging.and_then(|judging| judging.time_limit_ms), milliseconds))
                    (head(L::Memory, judging.and_then(|judging| judging.memory_limit_bytes), mebibytes))
                    @if has_wall_times { th.number { (context.label(L::CaseWallTime)) } }
                    @if has_messages { th { (context.label(L::Message)) } }
                    @if has_team_messages { th { (context.label(L::TeamMessage)) } }
                } }
                tbody { @for (at, case) in cases.iter().enumerate() {
                    @let result = case.verdict;
                    // There can be a thousand rows, so the style sheet finds the cells by their place.
                    tr data-result=(result) {
                        td { (problem_case::link(context, version, at + 1, case.name.as_deref())) }
                        td {
                            span.badge { (context.preferences.word(result)) }
                            @if result == "system_error" { " " code { (case.kind.as_deref().unwrap_or_default()) } }
                            @if let Some(clock) = exceeded_clock(case) { " " small { (context.label(clock)) } }
                        }
                        td { (milliseconds(whole(&case.time).filter(|_| result != "not_run"))) }
                        td { (mebibytes(whole(&case.memory).filter(|_| result != "not_run"))) }
                        @if has_wall_times {
                            @let wall_time = case.wall_time.filter(|_| result != "not_run");
                            td.number { (milliseconds(wall_time.map(u64::cast_signed))) }
                        }
                        @if has_messages { td.code { (message(case).unwrap_or_default()) } }
                        @if has_team_messages { td.code { (team_message(context, case)) } }
                    }
                } }
            } }
        }
    }
}

fn team_message(context: &PageContext, case: &ReportedCase) -> Markup {
    html! { @if let Some(text) = &case.team_message {
        (verbatim(text))
        @if case.is_team_message_secret() { small.below { (context.label(L::SecretCase)) } }
    } }
}

pub(super) fn message(case: &ReportedCase) -> Option<&str> {
    case.extra_message.as_deref().filter(|text| adds_to_verdict(text))
}

/// The verdict already names any other limit.
fn exceeded_clock(case: &ReportedCase) -> Option<L> {
    match case.limit? {
        ExceededLimit::CpuTime => Some(L::EndedByCpuTime),
        ExceededLimit::WallTime => Some(L::CaseWallTime),
        ExceededLimit::Memory | ExceededLimit::Output => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_above_a_limit_never_looks_equal_to_it() {
        let shown = [2_048, 256 << 20, (256 << 20) + 1, -1].map(|bytes| mebibytes(Some(bytes)));
        assert_eq!(shown, ["0.1 MiB", "256 MiB", "256.1 MiB", "–"]);
    }
}
