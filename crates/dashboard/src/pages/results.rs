//! The table of users by problems. A cell links to its submission.

use std::ops::Range;

use chrono::{DateTime, Utc};
use judge_relay_api::auth::Permission;
use judge_relay_api::error::ApiError;
use judge_relay_api::query::{FromQuery, Parameters, Query};
use judge_relay_api::results::{self, PAGE_DEFAULT, ResultsQuery, UserPaging};
use judge_relay_operations::reports::results::{
    ResultCell, ResultFilter, ResultProblem, ResultRow, ResultTable, RowOrder,
};
use judge_relay_store::operator::rejudge_batches::undecided::{self, OpenComparison};
use judge_relay_store::reports::names::NameKind;
use judge_relay_store::reports::search::choices::Choice;
use maud::{Markup, html};
use url::form_urlencoded::Serializer;

use crate::chooser;
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;
use crate::pages::scores::rounded;
use crate::pages::{disqualifications, erasure, rejudge_form};
use crate::parts::{header, more_filters, no_submissions, number, opener, tenant_field, time_input, verbatim};

/// A whole tenant can have thousands of problems.
const COLUMNS_MAX: usize = 60;
/// So many contests, and as many courses, are offered as links. The fields suggest the others.
const LINKED_MAX: usize = 8;
const TRUST: &str = "trust_submitted_at";
/// Only this page has these parameters: the order of the rows, and how many of them precede the first one shown.
const SORT: &str = "sort";
const SKIP: &str = "skip";

pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let (conditions, paging): (ResultsQuery, UserPaging) =
        Query::parse(&context.query_text).without(SORT).without(SKIP).read()?;
    let mut parameters = Parameters::lenient(&context.query);
    let order = match parameters.word(SORT, &["solved", "points"]).as_deref() {
        Some("solved") => RowOrder::Solved,
        Some(_) => RowOrder::Points,
        None => RowOrder::Name,
    };
    let skip = parameters.number(SKIP, 0, u16::MAX).unwrap_or(0);
    parameters.check()?;
    let results = results::for_sorting(&context.api, &context.caller, conditions, paging.after).await?;
    let start = usize::from(skip).min(results.items.len());
    let rows = start..results.items.len().min(start + usize::from(paging.limit.unwrap_or(PAGE_DEFAULT)));
    let comparisons = open_comparisons(context, &results).await?;
    let filters = filters(context).await;
    let may_erase = context.caller.may(Permission::ManageTokens);
    let actions = html! {
        div.bar {
            (disqualifications::form_opener(context))
            @if may_erase { (opener(context, "erase", L::EraseUser, "plain")) }
        }
    };
    let body = html! {
        (header(context, L::Results, L::ResultsHelp, &actions))
        (disqualifications::form(context))
        @if may_erase { (erasure::form(context)) }
        (filters)
        (outdated(context, &results, &comparisons))
        section.sheet.bare {
            (downloads(context, &results))
            @if results.items.is_empty() { (no_submissions(context, L::NoResultsYet, L::NoResults).await) }
            @else { (table(context, &results, rows.clone(), order)) }
            (deadline(context, &results))
            @if results.has_expired_submissions() { p.table-notice { (context.label(L::ResultsHaveExpired)) } }
            @if results.problems.len() > COLUMNS_MAX {
                p.table-notice { (context.named(L::ResultsAreCut, &COLUMNS_MAX.to_string())) }
            }
            @if !is_whole(context, &results) {
                p.table-notice { (context.named(L::ResultsAreInParts, &number(results.items.len()))) }
            }
            (pager(context, &results, &rows))
        }
    };
    Ok(Page::still(context.label(L::Results), body))
}

/// Exporting the sources takes an operator, and a problem, a contest or a course. The page says which is missing.
fn downloads(context: &PageContext, results: &ResultTable) -> Markup {
    let has_scope = ["problem_id", "contest_id", "course_id"].iter().any(|name| !context.given(name).is_empty());
    let link = |file, more: &[(&str, &str)], label| {
        html! { a.csv href=(context.api(&format!("{file}?{}", query_with(context, more, &[])))) { (context.label(label)) } }
    };
    html! { div.downloads {
        @if !results.items.is_empty() {
            (link("results.csv", &[], L::DownloadCsv))
            (link("results.csv", &[("decimal_comma", "true")], L::WithDecimalCommas))
        }
        @if !context.may_operate() { span.quiet { (context.label(L::SourcesNeedOperator)) } }
        @else if !has_scope { span.quiet { (context.label(L::SourcesNeedScope)) } }
        @else {
            (link("admin/sources.zip", &[], L::DownloadSources))
            (link("admin/sources.zip", &[("all", "true")], L::DownloadAllSources))
        }
    } }
}

fn is_whole(context: &PageContext, results: &ResultTable) -> bool {
    results.next.is_none() && context.given("after").is_empty()
}

/// Leads through the sorted rows, and then to the users that did not fit into `results`.
fn pager(context: &PageContext, results: &ResultTable, rows: &Range<usize>) -> Markup {
    let is_first = rows.start == 0 && context.given("after").is_empty();
    let next = if rows.end < results.items.len() {
        Some(context.with(&[(SKIP, &rows.end.to_string())]))
    } else {
        results.next.as_ref().map(|after| context.with(&[("after", after), (SKIP, "")]))
    };
    html! { @if !is_first || next.is_some() { div.pages {
        @if !is_first { a href=(context.with(&[("after", ""), (SKIP, "")])) { (context.label(L::FirstPage)) } }
        @if let Some(next) = next { a rel="next" href=(next) { (context.label(L::NextPage)) } }
    } } }
}

async fn open_comparisons(context: &PageContext, results: &ResultTable) -> Result<Vec<OpenComparison>, ApiError> {
    if results.problems.iter().all(|problem| problem.rejudge_command.is_none()) {
        return Ok(Vec::new());
    }
    let given = |name| Some(context.given(name)).filter(|id| !id.is_empty()).map(str::to_owned);
    let table = ResultFilter { contest_id: given("contest_id"), course_id: given("course_id"), ..Default::default() };
    context.api.store(undecided::for_results(&context.api.pool, &context.caller.tenant, &table)).await
}

pub(super) async fn filters(context: &PageContext) -> Markup {
    let scopes = chooser::scopes(context).await;
    html! { form.sheet.stack method="get" role="search" aria-label=(context.label(L::Results)) {
        (scope_links(context, L::Contest, "contest_id", &scopes.contests))
        (scope_links(context, L::Course, "course_id", &scopes.courses))
        (fields(context, &scopes.courses))
    } }
}

/// A table has either a contest or a course, so each link removes the other. That of the current one removes both.
fn scope_links(context: &PageContext, label: L, filter: &str, scopes: &[Choice]) -> Markup {
    html! { @if !scopes.is_empty() { div.facets data-key=(filter) {
        span { (context.label(label)) }
        @for Choice { id, name, .. } in scopes.iter().take(LINKED_MAX) {
            @let is_current = context.given(filter) == id;
            @let chosen = (filter, if is_current { "" } else { id.as_str() });
            @let name = name.as_ref().filter(|name| !name.trim().is_empty()).unwrap_or(id);
            a.facet href=(context.with(&[("contest_id", ""), ("course_id", ""), ("after", ""), (SKIP, ""), chosen]))
                title=(id) aria-current=[is_current.then_some("true")] { span.clip { (verbatim(name)) } }
        }
    } } }
}

fn fields(context: &PageContext, courses: &[Choice]) -> Markup {
    html! { div.bar {
        label {
            span { (context.label(L::Course)) }
            input name="course_id" value=(context.given("course_id")) maxlength="128" autocomplete="off" list="courses";
        }
        datalist #courses { @for course in courses { option value=(course.id) {} } }
        (chooser::field(context, "contest_id", NameKind::Contest))
        (chooser::field(context, "problem_id", NameKind::Problem))
        @if !context.given(SORT).is_empty() { input type="hidden" name=(SORT) value=(context.given(SORT)); }
        input type="hidden" name="zone" value=(context.preferences.zone.name());
        (tenant_field(context))
        button { (context.label(L::ShowResults)) }
        (more_filters(context, &["user_id", "to", TRUST], &html! {
            (chooser::field(context, "user_id", NameKind::User))
            (time_input(context, "to", L::SubmittedBefore))
            label {
                span { (context.label(L::DeadlineBy)) }
                select name=(TRUST) {
                    option value="" { (context.label(L::DeadlineBySite)) }
                    option value="false" selected[is_by_arrival(context)] { (context.label(L::DeadlineByArrival)) }
                }
            }
        }))
    } }
}

/// Whether the table ignores the `submitted_at` that the site has sent.
fn is_by_arrival(context: &PageContext) -> bool {
    context.given(TRUST) == "false"
}

/// Names each problem that has results from older versions. Its button and its command start the same comparison.
fn outdated(context: &PageContext, results: &ResultTable, comparisons: &[OpenComparison]) -> Markup {
    let outdated = results.problems.iter().filter_map(|problem| Some((problem, problem.rejudge_command.as_ref()?)));
    html! { @for (problem, command) in outdated.take(COLUMNS_MAX) {
        @let id = &problem.problem_id;
        @let open = comparisons.iter().find(|open| open.problem_id.as_ref().is_none_or(|compared| compared == id));
        section.sheet.lead.outdated-results {
            div {
                p {
                    b { (verbatim(problem.problem_name.as_ref().unwrap_or(id))) } " · "
                    (context.named(L::ResultsAreOutdated, &results.outdated_users(id).to_string()))
                }
                @if let Some(open) = open {
                    @let address = context.to(&format!("rejudges/{}", open.id));
                    p { a href=(address) { b { (context.label(L::ComparisonIsOpen)) } } }
                } @else {
                    p { (context.label(L::CompareToUpdate)) }
                    code translate="no" { (command) " --shadow" }
                }
            }
            @if context.may_operate() { (rejudge_form::compare_outdated(context, id)) }
        }
    } }
}

fn deadline(context: &PageContext, results: &ResultTable) -> Markup {
    let late_label = if is_whole(context, results) { L::LeftOutAsLate } else { L::LeftOutOfPageAsLate };
    html! { @if let Ok(cut) = context.given("to").parse::<DateTime<Utc>>() {
        @let time = context.preferences.local(cut).naive_local();
        @let offset = context.preferences.offset(cut);
        p.table-notice {
            (context.named(L::OnlyBeforeDeadline, &format!("{time} {offset}"))) " "
            (context.named(late_label, &number(results.late_submissions)))
        }
    } }
}

/// The filters of this page with some more and without others, for the download and the list of submissions.
fn query_with(context: &PageContext, more: &[(&str, &str)], without: &[&str]) -> String {
    let filters = ResultsQuery::documented();
    let names = filters.iter().map(|filter| filter.name.as_str());
    let kept = names.filter(|name| !without.contains(name) && more.iter().all(|(other, _)| other != name));
    let given = kept.map(|name| (name, context.given(name))).filter(|(_, value)| !value.is_empty());
    Serializer::new(String::new()).extend_pairs(given).extend_pairs(more).finish()
}

/// The name of a user or problem, as a link to the submissions behind its row or column.
fn heading(context: &PageContext, filter: &str, id: &str, name: Option<&str>) -> Markup {
    // The list filters only by arrival, so its deadline would hide submissions that count by the site's time.
    let without: &[&str] = if is_by_arrival(context) { &[TRUST] } else { &[TRUST, "to"] };
    let list = context.to(&format!("submissions?{}", query_with(context, &[(filter, id)], without)));
    html! {
        a.wrapped.name href=(list) translate="no" { (verbatim(name.unwrap_or(id))) }
        @if name.is_some() { small.below { span.wrapped { (verbatim(id)) } } }
    }
}

fn table(context: &PageContext, results: &ResultTable, rows: Range<usize>, order: RowOrder) -> Markup {
    let problems = &results.problems[..results.problems.len().min(COLUMNS_MAX)];
    let has_scores = results.has_scores();
    let sorting = |own: RowOrder, value: &str, label: L| {
        let direction = if own == RowOrder::Name { "ascending" } else { "descending" };
        html! { th.number[own != RowOrder::Name] aria-sort=[(own == order).then_some(direction)] {
            a.sort href=(context.with(&[(SORT, value), (SKIP, "")])) { (context.label(label)) }
        } }
    };
    html! { div.scroll { table.results {
        thead { tr {
            (sorting(RowOrder::Name, "", L::User))
            (sorting(RowOrder::Solved, "solved", L::ResultSolved))
            @if has_scores { (sorting(RowOrder::Points, "points", L::ScorePoints)) }
            @for problem in problems {
                th {
                    (heading(context, "problem_id", &problem.problem_id, problem.problem_name.as_deref()))
                    small.below.solvers { (context.named(L::SolvedBy, &number(results.solvers(&problem.problem_id)))) }
                }
            }
        } }
        tbody { @for row in &results.sorted_rows(order)[rows] { (line(context, row, problems, has_scores)) } }
    } } }
}

fn line(context: &PageContext, row: &ResultRow, problems: &[ResultProblem], has_scores: bool) -> Markup {
    html! { tr data-key=(row.user_id) {
        th scope="row" {
            (heading(context, "user_id", &row.user_id, row.user_name.as_deref()))
            @if row.expired_submissions > 0 {
                small.below { (context.named(L::ExpiredOfUser, &number(row.expired_submissions))) }
            }
        }
        td.number { b { (row.solved) } }
        @if has_scores { td.number { b { (rounded(row.score.unwrap_or_default())) } } }
        @for problem in problems {
            td { @if let Some(own) = row.cells.get(&problem.problem_id) { (cell(context, own)) } @else { "–" } }
        }
    } }
}

fn cell(context: &PageContext, cell: &ResultCell) -> Markup {
    let attempts_label = if cell.submitted_at.is_some() { L::AttemptsBefore } else { L::AttemptsInAll };
    html! {
        @if let Some(id) = cell.shown_submission() {
            a href=(context.to(&format!("submissions/{id}"))) { (badges(context, cell)) }
        } @else {
            (badges(context, cell))
        }
        @if let Some(at) = cell.submitted_at {
            small.below title=(context.preferences.time(at)) { (context.preferences.time_as(at, "%m-%d %H:%M")) }
        }
        @if cell.combined { small.below { (context.label(L::ResultCombined)) } }
        @if cell.outdated { small.below { (context.label(L::ResultOutdated)) } }
        @if let Some(grade) = &cell.teacher_grade { small.below { (context.named(L::ResultByHand, grade)) } }
        @match cell.attempts {
            Some(0) => {}
            Some(attempts) => { small.below { (context.named(attempts_label, &number(attempts))) } }
            None => { small.below { (context.label(L::AttemptsUnknown)) } }
        }
    }
}

fn badges(context: &PageContext, cell: &ResultCell) -> Markup {
    let colour = match cell.score {
        _ if cell.solved => "good",
        Some(score) if score.millionths > 0 => "warn",
        _ => "bad",
    };
    html! {
        @if let Some((score, max_score)) = cell.score.zip(cell.max_score) {
            span.badge.(colour) { (rounded(score)) " / " (rounded(max_score)) }
        } @else if cell.solved {
            span.badge.good { (context.label(L::ResultSolved)) }
        } @else if cell.withheld {
            span.badge.warn { (context.label(L::ResultWithheld)) }
        } @else if !cell.unjudged {
            span.badge.bad { (context.label(L::ResultUnsolved)) }
        }
        @if cell.unjudged { " " span.badge { (context.label(L::ResultUnjudged)) } }
    }
}
