//! The audit log, including refused actions, newest first.

use judge_relay_api::admin::audit::asked;
use judge_relay_api::error::ApiError;
use judge_relay_api::paging::next_cursor;
use judge_relay_store::operator::audit as store;
use judge_relay_store::operator::audit::{DONE, RecordedAction};
use maud::{Markup, html};

use super::json;
use super::submission_parts::{active_filter, filtered};
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;
use crate::parts::{badge, empty, pager, tenant_field, time, time_input, verbatim};

/// The filters that a click on a value sets.
const EXACT: [(&str, L); 3] = [("actor", L::Who), ("action", L::What), ("target", L::ToWhat)];

/// Renders the page.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let (mut filter, limit) = asked(&context.query, "q").map_err(ApiError::Invalid)?;
    filter.also_actions = context.preferences.originals_of(filter.search.as_deref().unwrap_or_default());
    let mut rows =
        context.api.store(store::list(&context.api.pool, &context.caller.tenant, &filter, limit + 1)).await?;
    let next = next_cursor(&mut rows, limit, |row| row.id);
    let active: Vec<_> = EXACT.into_iter().filter(|(name, _)| !context.given(name).is_empty()).collect();
    let body = html! {
        div.lead { div { h1 { (context.label(L::Audit)) } p.quiet { (context.label(L::AuditHelp)) } } }
        form.sheet.stack method="get" role="search" {
            div.bar {
                label.grow {
                    span { (context.label(L::SearchAudit)) }
                    input type="search" name="q" value=(context.given("q")) maxlength="80" autocomplete="off";
                }
                (time_input(context, "from", L::RangeFrom))
                (time_input(context, "to", L::RangeTo))
                (tenant_field(context))
                button { (context.label(L::Search)) }
            }
            @if !active.is_empty() { div.facets { span { (context.label(L::FiltersInEffect)) } @for (name, label) in active {
                input type="hidden" name=(name) value=(context.given(name));
                (active_filter(context, name, label, &verbatim(context.given(name))))
            } } }
        }
        section.sheet.bare {
            @if rows.is_empty() { (empty(context, L::NoAudit)) } @else { (table(context, &rows)) }
            (pager(context, next.as_deref()))
        }
    };
    Ok(Page::still(context.label(L::Audit), body))
}

fn table(context: &PageContext, rows: &[RecordedAction]) -> Markup {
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
                    td.short { (link("action", &row.action, html! { (context.message(&row.action)) })) }
                    td { (link("target", &row.target, verbatim(&target(context, row)))) }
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

/// The target of a bulk action is a description by the service. Other targets are names, which stay as they are.
fn target(context: &PageContext, row: &RecordedAction) -> String {
    let is_bulk = ["dead_letters.", "submissions.", "outbox."].iter().any(|start| row.action.starts_with(start));
    if is_bulk { context.message(&row.target) } else { row.target.clone() }
}
