//! How many users tried and solved a problem, and which of its cases fail most.

use std::cmp::Reverse;

use judge_relay_operations::problems::report::ProblemReport;
use judge_relay_operations::reports::submissions::judgings::case_result;
use judge_relay_store::reports::result_table::activity::{self, Activity};
use maud::{Markup, html};
use url::form_urlencoded::Serializer;

use super::problem_case;
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::panels;
use crate::parts::at_least;

const CASES_SHOWN: usize = 5;

/// A panel, so that the page and its forms do not depend on these statistics.
pub(super) async fn section(context: &PageContext, report: &ProblemReport) -> Markup {
    let tenant = context.caller.tenant.clone();
    let problem_id = report.shown.problem_id.clone();
    let version = report.shown.id;
    let query = Serializer::new(String::new()).append_pair("problem_id", &problem_id).finish();
    let title = html! { a href=(context.to(&format!("results?{query}"))) { (context.label(L::Results)) } };
    let panel = panels::load(context, &version.to_string(), async move |pool| {
        activity::read(pool, &tenant, &problem_id, version).await
    })
    .await;
    html! { section.sheet.stack #activity {
        (panel.heading(context, title))
        @if let Some(activity) = panel.last() { (figures(context, report, activity)) }
    } }
}

fn figures(context: &PageContext, report: &ProblemReport, activity: &Activity) -> Markup {
    let shown = &report.shown;
    let failing = most_failed(&activity.recent_cases, report.cases.len());
    html! {
        dl.facts {
            div { dt { (context.label(L::UsersWhoTried)) } dd { (at_least(activity.users_who_tried)) } }
            div { dt { (context.label(L::UsersWhoSolved)) } dd { (at_least(activity.users_who_solved)) } }
        }
        @if !failing.is_empty() {
            div.scroll { table {
                thead { tr {
                    th { (context.label(L::MostFailedCases)) }
                    th.number { (context.label(L::FailedSubmissions)) }
                } }
                tbody { @for (index, failures) in failing { tr {
                    td { (problem_case::link(context, Some(shown.id), index + 1, Some(&report.cases[index]))) }
                    td.number { (failures) }
                } } }
            } }
            small { (context.named(L::AmongRecent, &activity.recent_cases.len().to_string())) }
        }
    }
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
