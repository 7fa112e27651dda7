//! Parked work, which the API calls dead letters: by cause and problem, and individually, with its actions.

use std::collections::HashSet;

use judge_relay_api::admin::dead_letter_reads::{DeadLetterQuery, whole, whose};
use judge_relay_api::error::ApiError;
use judge_relay_api::paging::{Paging, next_cursor};
use judge_relay_operations::operator::dead_letters::Payload;
use judge_relay_store::operator::dead_letters::{self, DeadLetter, Group};
use judge_relay_store::reports::names::{self, NameKind, Names};
use maud::{Markup, html};
use url::form_urlencoded::Serializer;

use super::json;
use super::submission::explanations;
use super::submission_names::{SubmissionNames, search_field};
use super::submission_parts::{active_filter, name_and_id};
use crate::chooser;
use crate::context::PageContext;
use crate::csv::{self, Sheet, maybe};
use crate::labels::Label as L;
use crate::layout::Page;
use crate::parts::{badge, copyable, empty_list, maybe_time, number, pager, tenant_field, time, verbatim};

/// The field of a dismissal that selects the group without a problem.
const WITHOUT_PROBLEM: &str = "without_problem";

/// The page of the list that the URL names, with the names of its submissions and the cursor of the next page.
async fn read(context: &PageContext) -> Result<(Vec<DeadLetter>, SubmissionNames, Option<String>), ApiError> {
    let (conditions, Paging { after, limit }) = context.query.read::<(DeadLetterQuery, Paging)>()?;
    let filter = conditions.filter(after);
    let (api, whose) = (&context.api, whose(&context.caller));
    let mut rows = context.caller.view(api.store(dead_letters::list(&api.pool, whose, &filter, limit + 1)).await?);
    let next = next_cursor(&mut rows, limit, |dead_letter| dead_letter.id);
    let names = SubmissionNames::of(context, rows.iter().filter_map(|row| row.submission_id)).await?;
    Ok((rows, names, next))
}

/// Renders the page.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let (rows, names, next) = read(context).await?;
    let (conditions, _) = context.query.read::<(DeadLetterQuery, Paging)>()?;
    let all_pages = conditions.filter(None);
    let api = &context.api;
    let groups = api.store(dead_letters::groups_by_problem(&api.pool, whose(&context.caller), &all_pages)).await?;
    let groups = context.caller.view(groups);
    let problems = groups.iter().filter_map(|group| Some((NameKind::Problem, group.example.problem_id.as_deref()?)));
    let problems = api.store(names::look_up(&api.pool, &context.caller.tenant, problems)).await?;
    let has_boxes = context.may_operate() && rows.iter().any(|row| row.resolved_at.is_none());
    let body = html! {
        div.lead {
            div { h1 { (context.label(L::DeadLetters)) } p.quiet { (context.label(L::DeadLettersHelp)) } }
            @if !rows.is_empty() { (csv::link(context)) }
        }
        (filters(context))
        @if rows.is_empty() { section.sheet.bare { (empty_list(context, L::NoDeadLettersAtAll, L::NoDeadLetters)) (pager(context, None)) } } @else {
            section.sheet.bare { h2 { (context.label(L::ByCause)) } (by_cause(context, &groups, &problems))
                @if has_boxes && shows_some(context) { p.table-notice { (context.label(L::GroupsNeedNoFilter)) } }
                @if acts_on_groups(context) { (all_problems(context, &groups)) } }
            section.sheet.bare { h2 { (context.label(L::OneByOne)) } (one_by_one(context, &rows, &names, has_boxes)) (pager(context, next.as_deref())) }
            @if has_boxes { (chosen(context, &rows)) }
        }
    };
    Ok(Page::still(context.label(L::DeadLetters), body))
}

/// One page of the download.
pub(super) async fn sheet(context: &PageContext) -> Result<Sheet, ApiError> {
    let (rows, names, next) = read(context).await?;
    let own = ["id", "created_at", "cause_class", "boundary", "message", "resolved_at", "resolved_by", "resolution"];
    let cells = |row: DeadLetter| {
        let mut cells =
            vec![row.id.to_string(), csv::time(context, row.created_at), row.cause_class, row.boundary, row.message];
        cells.extend([csv::time(context, row.resolved_at), maybe(row.resolved_by), maybe(row.resolution)]);
        cells.extend(names.cells(row.submission_id));
        cells
    };
    let columns = own.into_iter().chain(SubmissionNames::COLUMNS).collect();
    Ok(Sheet { name: "parked", columns, rows: rows.into_iter().map(cells).collect(), next })
}

/// A click on a group's cause sets the filters by cause and actor.
pub(super) fn filters(context: &PageContext) -> Markup {
    let (cause, actor) = (context.given("cause_class"), context.given("boundary"));
    html! { form.sheet.stack method="get" role="search" {
        div.bar {
            (search_field(context))
            (chooser::field(context, "problem_id", NameKind::Problem))
            (states(context))
            (tenant_field(context))
            button { (context.label(L::Search)) }
        }
        @if !cause.is_empty() || !actor.is_empty() { div.facets {
            span { (context.label(L::FiltersInEffect)) }
            input type="hidden" name="cause_class" value=(cause);
            input type="hidden" name="boundary" value=(actor);
            @if !cause.is_empty() { (active_filter(context, "cause_class", L::Cause, &html! { (context.preferences.word(cause)) })) }
            @if !actor.is_empty() { (active_filter(context, "boundary", L::Actor, &verbatim(actor))) }
        } }
    } }
}

/// The default here is "open", so there is no "any" beside "all".
fn states(context: &PageContext) -> Markup {
    let given = context.given("state");
    let states = [("open", L::Open), ("resolved", L::Resolved), ("all", L::All)];
    html! { label { span { (context.label(L::State)) } select name="state" {
        @for (word, label) in states { option value=(word) selected[word == given] { (context.label(label)) } }
    } } }
}

/// A group action affects the open dead letters of a cause, an actor and a problem. Beside a list with other filters,
/// it would affect more than the page shows.
fn acts_on_groups(context: &PageContext) -> bool {
    context.may_operate() && context.given("state") != "resolved" && !shows_some(context)
}

fn shows_some(context: &PageContext) -> bool {
    ["search", "since"].iter().any(|name| !context.given(name).is_empty())
}

fn by_cause(context: &PageContext, groups: &[Group], problems: &Names) -> Markup {
    html! {
        div.scroll { table.cards #parked-groups {
            thead { tr {
                th { (context.label(L::Problem)) } th { (context.label(L::Cause)) }
                th.number { (context.label(L::Count)) } th { (context.label(L::FirstSeen)) }
                th { (context.label(L::LastSeen)) } th { (context.label(L::Example)) }
                @if acts_on_groups(context) { th { span.skip { (context.label(L::Actions)) } } }
            } }
            tbody { @for group in groups { (group_row(context, group, problems)) } }
        } }
    }
}

/// The buttons for a cause that has hit several problems, such as an outage. They appear once that cause is chosen.
fn all_problems(context: &PageContext, groups: &[Group]) -> Markup {
    let sends = ["cause_class", "boundary"].map(|name| (name, context.given(name)));
    let sends: Vec<_> = sends.into_iter().filter(|(_, value)| !value.is_empty()).collect();
    let causes: HashSet<_> = groups.iter().map(|group| (&group.cause_class, &group.boundary)).collect();
    html! {
        @if causes.len() < groups.len() {
            @if context.given("cause_class").is_empty() {
                p.table-notice { (context.label(L::ChooseCauseForAll)) }
            } @else {
                div.table-notice #all-problems {
                    @if groups.iter().any(|group| group.redrivable > 0) {
                        (redrive(context, &sends, context.label(L::RedriveAllProblems)))
                    }
                    @if groups.iter().any(|group| group.dismissable > 0) {
                        (dismissal(context, &sends, L::DismissAllProblems))
                    }
                }
            }
        }
    }
}

fn group_row(context: &PageContext, group: &Group, problems: &Names) -> Markup {
    let cause = ("cause_class", group.cause_class.as_str());
    let actor = ("boundary", group.boundary.as_str());
    let problem_id = group.example.problem_id.as_deref();
    let problem = problem_id.map_or((WITHOUT_PROBLEM, "true"), |id| ("problem_id", id));
    let sends = [cause, actor, problem];
    html! {
        tr data-key={ (group.cause_class) " " (group.boundary) " " (problem_id.unwrap_or_default()) } {
            td {
                @if let Some(id) = problem_id {
                    a href=(context.with(&[cause, actor, problem, ("after", "")])) {
                        (name_and_id(id, problems.get(NameKind::Problem, id)))
                    }
                } @else { "–" }
            }
            td {
                a href=(context.with(&[cause, actor, ("after", "")])) { (context.preferences.word(&group.cause_class)) }
                small.below { (verbatim(&group.boundary)) }
            }
            td.number { (number(group.count)) }
            td { (time(context, group.first_seen)) }
            td { (time(context, group.last_seen)) }
            td.wide { a href=(context.to(&format!("dead-letters/{}", group.example.id))) { (context.message(&group.example.message)) } }
            @if acts_on_groups(context) { td { div.stack {
                @if group.redrivable > 0 { (redrive(context, &sends, &context.named(L::RedriveThese, &number(group.redrivable)))) }
                @if group.dismissable > 0 { details {
                    summary { (context.named(L::DismissThese, &number(group.dismissable))) }
                    (dismissal(context, &sends, L::Dismiss))
                } }
            } } }
        }
    }
}

/// Redrives a group, or the selected rows if it `sends` nothing.
fn redrive(context: &PageContext, sends: &[(&str, &str)], label: &str) -> Markup {
    html! {
        form.act data-with-chosen[sends.is_empty()] data-url=(context.api("admin/dead-letters:redrive")) data-preview
            data-confirm=(context.label(L::RedriveDeadLetters)) data-ask=(context.label(L::RedriveAsks)) {
            @for (name, value) in sends { input type="hidden" name=(name) value=(value); }
            button { (label) }
        }
    }
}

/// The same for a dismissal, which needs a reason.
fn dismissal(context: &PageContext, sends: &[(&str, &str)], label: L) -> Markup {
    html! {
        form.act.bar data-with-chosen[sends.is_empty()] data-url=(context.api("admin/dead-letters:dismiss")) data-preview
                    data-confirm=(context.label(L::DismissDeadLetters)) data-ask=(context.label(L::DismissAsks)) {
            @for (name, value) in sends {
                input type="hidden" name=(name) value=(value) data-kind=[(*name == WITHOUT_PROBLEM).then_some("json")];
            }
            label { span { (context.label(L::Reason)) } input name="reason" required maxlength="128"; }
            button.plain { (context.label(label)) }
        }
    }
}

fn one_by_one(context: &PageContext, rows: &[DeadLetter], names: &SubmissionNames, has_boxes: bool) -> Markup {
    let has_resolved = rows.iter().any(|row| row.resolved_at.is_some());
    html! {
        div.scroll { table.cards {
            thead { tr {
                @if has_boxes { th.tick { input type="checkbox" data-all aria-label=(context.label(L::ChooseAll)); } }
                @for head in [L::Submission, L::Cause, L::Message, L::Written] { th { (context.label(head)) } }
                @if has_resolved { th { (context.label(L::Resolved)) } }
            } }
            tbody { @for row in rows { tr data-key=(row.id) {
                @if has_boxes { td.tick { @if row.resolved_at.is_none() {
                    input type="checkbox" name="ids" data-kind="item" data-chosen value=(row.id) aria-label=(name_of(context, row, names));
                } } }
                td { @if let Some(id) = row.submission_id { (names.show(context, id)) } @else { "–" } }
                td { (context.preferences.word(&row.cause_class)) small.below { (verbatim(&row.boundary)) } }
                td.wide { a href=(context.to(&format!("dead-letters/{}", row.id))) { (context.message(&row.message)) } }
                td { (time(context, row.created_at)) }
                @if has_resolved { td { (maybe_time(context, row.resolved_at)) @if let Some(how) = &row.resolution { " " small { (context.message(how)) } } } }
            } } }
        } }
    }
}

/// The external id or id of its submission, or else its cause.
fn name_of(context: &PageContext, dead_letter: &DeadLetter, names: &SubmissionNames) -> String {
    let Some(id) = dead_letter.submission_id else { return context.preferences.word(&dead_letter.cause_class) };
    names.get(id).and_then(|one| one.external_id.clone()).unwrap_or_else(|| id.to_string())
}

/// The buttons for the selected rows, as far as a row of this page allows them.
fn chosen(context: &PageContext, rows: &[DeadLetter]) -> Markup {
    html! { section.sheet.bar {
        @if rows.iter().any(|row| row.is_waited_for) {
            (redrive(context, &[], context.label(L::RedriveChosen)))
            a href=(parked_submissions(context)) { (context.label(L::ChooseParkedToCancel)) }
        }
        @if rows.iter().any(|row| row.resolved_at.is_none() && !row.is_waited_for) { (dismissal(context, &[], L::DismissChosen)) }
    } }
}

/// The address of the parked submissions that have this page's search and problem.
fn parked_submissions(context: &PageContext) -> String {
    let filters = [("state", "parked"), ("q", context.given("search")), ("problem_id", context.given("problem_id"))];
    let given = filters.iter().filter(|(_, value)| !value.is_empty());
    context.to(&format!("submissions?{}", Serializer::new(String::new()).extend_pairs(given).finish()))
}

/// The page of one dead letter.
pub(super) async fn dead_letter(context: &PageContext, id: &str) -> Result<Page, ApiError> {
    let found = whole(&context.api, &context.caller, id).await?;
    let dead_letter = &found.dead_letter;
    let id = dead_letter.id.to_string();
    let ids = [("ids", id.as_str())];
    let names = SubmissionNames::of(context, dead_letter.submission_id).await?;
    let cause = context.preferences.word(&dead_letter.cause_class);
    let body = html! {
        div.lead { div { h1 { (cause) " " @if dead_letter.resolved_at.is_none() { span.badge.bad { (context.label(L::Open)) } } }
            p { (context.message(&dead_letter.message)) } }
            @if context.may_operate() && dead_letter.resolved_at.is_none() { div.bar { (dead_letter_actions(context, dead_letter, &names, &ids)) } } }
        section.sheet { dl.facts {
            div { dt { (context.label(L::BatchId)) } dd { (copyable(context, &id)) } }
            div { dt { (context.label(L::Actor)) } dd { (verbatim(&dead_letter.boundary)) } }
            div { dt { (context.label(L::Written)) } dd { (time(context, dead_letter.created_at)) } }
            @if let Some(id) = dead_letter.submission_id {
                div { dt { (context.label(L::Submission)) } dd { (names.show(context, id)) } }
            }
            @if let Some(state) = &dead_letter.submission_state { div { dt { (context.label(L::State)) } dd { (badge(context, state)) } } }
            @if let Some(at) = dead_letter.resolved_at {
                div { dt { (context.label(L::Resolved)) } dd { (time(context, at)) " " (verbatim(dead_letter.resolved_by.as_deref().unwrap_or_default())) ": "
                    (context.message(dead_letter.resolution.as_deref().unwrap_or_default())) } }
            }
        } }
        (explanations::checker_failure(context, found.checker_failure.as_ref()))
        @if let Some(payload) = &found.payload {
            section.sheet { h2 { (context.label(L::KeptWithIt)) }
                @match payload { Payload::Text(text) | Payload::Base64(text) => (json::bounded(context, text, &format!("admin/dead-letters/{id}"))) } }
        }
        @if found.payload_redacted { p.quiet { (context.label(L::NotForViewers)) } }
    };
    Ok(Page::still(cause, body))
}

/// A dead letter that blocks a submission can be redriven; others can only be dismissed.
fn dead_letter_actions(
    context: &PageContext,
    dead_letter: &DeadLetter,
    names: &SubmissionNames,
    ids: &[(&str, &str)],
) -> Markup {
    let submission = name_of(context, dead_letter, names);
    let form = |verb: &str| context.api(&format!("admin/dead-letters:{verb}"));
    html! {
        @if dead_letter.is_waited_for {
            form.act data-url=(form("redrive")) data-confirm=(context.named(L::RedriveOne, &submission)) data-ask=(context.label(L::RedriveAsks)) {
                @for (name, value) in ids { input type="hidden" name=(name) value=(value) data-kind="item"; }
                button { (context.label(L::Redrive)) }
            }
        } @else {
            form.act.bar data-url=(form("dismiss")) data-confirm=(context.named(L::DismissDeadLetter, &dead_letter.id.to_string()))
                data-ask=(context.label(L::DismissAsks)) {
                @for (name, value) in ids { input type="hidden" name=(name) value=(value) data-kind="item"; }
                label { span { (context.label(L::Reason)) } input name="reason" required maxlength="128"; }
                button.plain { (context.label(L::Dismiss)) }
            }
        }
    }
}
