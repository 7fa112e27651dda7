//! The audit log, including refused actions, newest first.

use judge_relay_api::admin::audit::AuditQuery;
use judge_relay_api::error::ApiError;
use judge_relay_api::paging::{Paging, next_cursor};
use judge_relay_api::query::Parameters;
use judge_relay_store::audit::DONE;
use judge_relay_store::reports::audit_log::{self, RecordedAction};
use maud::{Markup, html};
use uuid::Uuid;

use super::json;
use super::submission_names::SubmissionNames;
use super::submission_parts::{active_filter, filtered};
use crate::context::PageContext;
use crate::csv::{self, Sheet};
use crate::labels::{Label as L, fill};
use crate::layout::Page;
use crate::parts::{badge, empty_list, number, pager, tenant_field, time, time_input, verbatim};

/// The filters that a click on a value sets.
const EXACT: [(&str, L); 3] = [("actor", L::Who), ("action", L::What), ("target", L::ToWhat)];

/// The page of the log that the URL names, with the names of its submissions and the cursor of the next page.
async fn read(context: &PageContext) -> Result<(Vec<RecordedAction>, SubmissionNames, Option<String>), ApiError> {
    let parameters = Parameters::of(&context.query).renaming("search", "q");
    let (conditions, Paging { after, limit }) = parameters.read::<(AuditQuery, Paging)>()?;
    let mut filter = conditions.filter(after);
    if let Some(search) = &filter.search {
        filter.labels = context.preferences.wordings_with(search);
        filter.labels.insert(DONE.to_owned(), context.preferences.word(DONE));
        filter.labels.insert("refused".to_owned(), context.label(L::NotDone).to_owned());
    }
    let mut rows =
        context.api.store(audit_log::list(&context.api.pool, &context.caller.tenant, &filter, limit + 1)).await?;
    let next = next_cursor(&mut rows, limit, |row| row.id);
    let names = SubmissionNames::of(context, rows.iter().flat_map(RecordedAction::submissions)).await?;
    Ok((rows, names, next))
}

/// One page of the download. Only an action on one submission names it; the details list those of a bulk action.
pub(super) async fn sheet(context: &PageContext) -> Result<Sheet, ApiError> {
    let (rows, names, next) = read(context).await?;
    let own = ["at", "actor", "action", "target", "outcome", "reason", "details"];
    let cells = |row: RecordedAction| {
        let submission = names.cells(only_submission(&row, &names));
        let mut cells = vec![csv::time(context, row.at), row.actor, row.action, row.target, row.outcome];
        cells.extend([csv::maybe(row.details["reason"].as_str()), row.details.to_string()]);
        cells.extend(submission);
        cells
    };
    let columns = own.into_iter().chain(SubmissionNames::COLUMNS).collect();
    Ok(Sheet { name: "audit-log", columns, rows: rows.into_iter().map(cells).collect(), next })
}

fn only_submission(row: &RecordedAction, names: &SubmissionNames) -> Option<Uuid> {
    match row.submissions()[..] {
        [id] => names.get(id).map(|one| one.id),
        _ => None,
    }
}

/// Renders the page.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let (rows, names, next) = read(context).await?;
    let body = html! {
        div.lead { div { h1 { (context.label(L::Audit)) } p.quiet { (context.label(L::AuditHelp)) } } @if !rows.is_empty() { (csv::link(context)) } }
        (filters(context))
        section.sheet.bare {
            @if rows.is_empty() { (empty_list(context, L::NoAuditYet, L::NoAudit)) } @else { (table(context, &rows, &names)) }
            (pager(context, next.as_deref()))
        }
    };
    Ok(Page::still(context.label(L::Audit), body))
}

pub(super) fn filters(context: &PageContext) -> Markup {
    let active: Vec<_> = EXACT.into_iter().filter(|(name, _)| !context.given(name).is_empty()).collect();
    html! {
        form.sheet.stack method="get" role="search" {
            div.bar {
                label.grow {
                    span { (context.label(L::SearchAuditWords)) }
                    input type="search" name="q" value=(context.given("q")) maxlength="80" autocomplete="off";
                }
                (time_input(context, "from", L::RangeFrom))
                (time_input(context, "to", L::RangeTo))
                (tenant_field(context))
                button { (context.label(L::Search)) }
            }
            @if !active.is_empty() { div.facets { span { (context.label(L::FiltersInEffect)) } @for (name, label) in active {
                input type="hidden" name=(name) value=(context.given(name));
                @let value = context.given(name);
                (active_filter(context, name, label, &if name == "action" { context.message(value) } else { verbatim(value) }))
            } } }
        }
    }
}

fn table(context: &PageContext, rows: &[RecordedAction], names: &SubmissionNames) -> Markup {
    let link = |name, value: &str, text: Markup| {
        html! { @if !value.is_empty() { a href=(filtered(context, name, value)) { (text) } } }
    };
    html! {
        div.scroll { table.cards {
            thead { tr { @for head in [L::When, L::Who, L::What, L::ToWhat, L::Outcome, L::Details] { th { (context.label(head)) } } } }
            tbody { @for row in rows {
                tr data-key=(row.id) {
                    td { (time(context, row.at)) }
                    td { (link("actor", &row.actor, verbatim(&row.actor))) }
                    td.short { (link("action", &row.action, context.message(&row.action))) }
                    td { @if let Some(id) = only_submission(row, names) { (names.show(context, id)) } @else {
                        (link("target", &row.target, verbatim(&target(context, row))))
                        (affected(context, row, names))
                    } }
                    td { @if row.outcome == DONE { (badge(context, DONE)) } @else { span.badge.warn { (context.label(L::NotDone)) } " " (context.message(&row.outcome)) } }
                    td.wide { details {
                        summary { @if let Some(reason) = row.details["reason"].as_str() { (verbatim(reason)) } @else { (context.label(L::Details)) } }
                        (json::shown(row.details.to_string().as_bytes()))
                    } }
                }
            } }
        } }
    }
}

/// The first submissions of a bulk action.
fn affected(context: &PageContext, row: &RecordedAction, names: &SubmissionNames) -> Markup {
    let ids = row.submissions();
    let shown = i64::try_from(ids.len()).unwrap_or(i64::MAX);
    let summary = match row.details["count"].as_i64() {
        Some(count) if count > shown => fill(context.label(L::AffectedFirst), &[&number(shown), &number(count)]),
        _ => context.named(L::AffectedSubmissions, &number(shown)),
    };
    html! { @if shown > 1 {
        // A search may have found the entry by one of them.
        details open[!context.given("q").is_empty()] { summary { (summary) } @for id in ids { (names.show(context, id)) } }
    } }
}

/// The target of a bulk action is a description by the service. Other targets are names, which stay as they are.
fn target(context: &PageContext, row: &RecordedAction) -> String {
    let is_bulk = ["dead_letters.", "submissions.", "outbox."].iter().any(|start| row.action.starts_with(start));
    if is_bulk { context.preferences.message(&row.target) } else { row.target.clone() }
}
