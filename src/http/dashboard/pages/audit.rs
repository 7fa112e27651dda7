//! The audit log, including refused actions, newest first.

use maud::{Markup, html};

use super::super::super::admin::audit::asked;
use super::super::super::error::ApiError;
use super::super::super::paging::next_cursor;
use super::super::context::PageContext;
use super::super::labels::Label as L;
use super::super::layout::Page;
use super::super::parts::{badge, condition, empty, pager, tenant_field, time};
use super::json;
use crate::store::operator::audit::{self as store, RecordedAction};

/// Renders the page.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let (filter, limit) = asked(&context.query).map_err(ApiError::Invalid)?;
    let mut rows =
        context.api.store(store::list(&context.api.pool, &context.caller.tenant, &filter, limit + 1)).await?;
    let next = next_cursor(&mut rows, limit, |row| row.id);
    let body = html! {
        div.lead { div { h1 { (context.label(L::Audit)) } p.quiet { (context.label(L::AuditHelp)) } } }
        form.sheet.bar method="get" role="search" {
            (condition(context, "actor", L::Who))
            (condition(context, "action", L::What))
            (condition(context, "target", L::ToWhat))
            (tenant_field(context))
            button { (context.label(L::Search)) }
        }
        section.sheet.bare {
            @if rows.is_empty() { (empty(context, L::NoAudit)) } @else { (table(context, &rows)) }
            (pager(context, next.as_deref()))
        }
    };
    Ok(Page::still(context.label(L::Audit), body))
}

fn table(context: &PageContext, rows: &[RecordedAction]) -> Markup {
    html! {
        div.scroll { table {
            thead { tr {
                th { (context.label(L::When)) } th { (context.label(L::Who)) } th { (context.label(L::What)) } th { (context.label(L::ToWhat)) }
                th { (context.label(L::Outcome)) } th { (context.label(L::Details)) }
            } }
            tbody { @for row in rows {
                tr data-key=(row.id) {
                    td { (time(context, row.at)) }
                    td { (row.actor) }
                    td { a href=(context.with(&[("action", &row.action), ("after", "")])) { (row.action) } }
                    td { (row.target) }
                    td { @if row.outcome == "done" { (badge(context, "done")) } @else { span.badge.warn { (context.label(L::NotDone)) } " " (row.outcome) } }
                    td.wide { details { summary { (context.label(L::Details)) } (json::shown(row.details.to_string().as_bytes())) } }
                }
            } }
        } }
    }
}
