//! How many users tried and solved a problem, and which of its cases fail most.

use std::cmp::Reverse;

use judge_relay_api::error::ApiError;
use judge_relay_operations::problems::report::ProblemReport;
use judge_relay_operations::submissions::judgings::case_result;
use judge_relay_store::result_table::activity;
use maud::{Markup, html};
use url::form_urlencoded::Serializer;

use super::problem_case;
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::parts::{number, verbatim};

const CASES_SHOWN: usize = 5;

pub(super) async fn section(context: &PageContext, report: &ProblemReport) -> Result<Markup, ApiError> {
    let api = &context.api;
    let shown = &report.shown;
    let activity = api.store(activity::read(&api.pool, &context.caller.tenant, &shown.problem_id, shown.id)).await?;
    let failing = most_failed(&activity.recent_cases, report.cases.len());
    let query = Serializer::new(String::new()).append_pair("problem_id", &shown.problem_id).finish();
    Ok(html! { section.sheet.stack #activity {
        h2 { a href=(context.to(&format!("results?{query}"))) { (context.label(L::Results)) } }
        dl.facts {
            div { dt { (context.label(L::UsersWhoTried)) } dd { (number(activity.users_who_tried)) } }
            div { dt { (context.label(L::UsersWhoSolved)) } dd { (number(activity.users_who_solved)) } }
        }
        @if !failing.is_empty() {
            div.scroll { table {
                thead { tr {
                    th { (context.label(L::MostFailedCases)) }
                    th.number { (context.label(L::FailedSubmissions)) }
                } }
                tbody { @for (index, failures) in failing { tr {
                    td { (problem_case::link(context, Some(shown.id), index + 1, &verbatim(&report.cases[index]))) }
                    td.number { (failures) }
                } } }
            } }
            small { (context.named(L::AmongRecent, &activity.recent_cases.len().to_string())) }
        }
    } })
}

/// The indexes of the cases that fail most, each with its number of failures. A skipped case has not failed.
fn most_failed(submissions: &[Vec<String>], case_count: usize) -> Vec<(usize, usize)> {
    let has_failed = |kind: &&String| !matches!(case_result(kind), "accepted" | "not_run" | "system_error");
    let failures = |index: usize| submissions.iter().filter_map(|cases| cases.get(index)).filter(has_failed).count();
    let mut cases: Vec<(usize, usize)> = (0..case_count).map(failures).enumerate().collect();
    cases.retain(|(_, failures)| *failures > 0);
    cases.sort_by_key(|(_, failures)| Reverse(*failures));
    cases.truncate(CASES_SHOWN);
    cases
}
