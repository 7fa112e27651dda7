//! Quarantined outbox rows, what each one blocks, and their actions.

use judge_relay_api::admin::quarantine::{QuarantineQuery, whole};
use judge_relay_api::error::ApiError;
use judge_relay_api::paging::{Paging, next_cursor};
use judge_relay_store::events::quarantine as store;
use judge_relay_store::events::quarantine::Quarantined;
use judge_relay_store::reports::names::NameKind;
use maud::{Markup, html};

use super::json;
use super::submission_names::SubmissionNames;
use crate::chooser;
use crate::context::PageContext;
use crate::labels::{Label as L, fill};
use crate::layout::Page;
use crate::parts::{copyable, empty_list, header, number, pager, tenant_field, time, verbatim};

/// Renders the page.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let (QuarantineQuery { problem_id }, Paging { after, limit }) = context.query.read()?;
    let found = store::list(&context.api.pool, &context.caller.tenant, problem_id.as_deref(), after, limit + 1);
    let mut rows = context.caller.view(context.api.store(found).await?);
    let next = next_cursor(&mut rows, limit, |row| row.event_id);
    let names = SubmissionNames::of(context, rows.iter().filter_map(|row| row.submission_id)).await?;
    // A row that a submission needs for its judging cannot be skipped.
    let may_skip = context.may_operate() && rows.iter().any(|row| !row.blocks_judging);
    let body = html! {
        (header(context, L::Quarantine, L::QuarantineHelp, &html! {}))
        (filters(context))
        section.sheet.bare {
            @if rows.is_empty() { (empty_list(context, L::NoQuarantine, L::NoMatchingQuarantine)) } @else { (table(context, &rows, &names, may_skip)) }
            (pager(context, next.as_deref()))
        }
        @if may_skip {
            form.act.sheet.bar data-with-chosen data-url=(context.api("admin/quarantine:skip")) data-preview="skipped"
                data-confirm=(context.label(L::SkipMany)) data-ask=(context.label(L::SkipAsks)) {
                label { span { (context.label(L::Reason)) } input name="reason" required maxlength="128"; }
                button.danger { (context.label(L::SkipChosen)) }
            }
        }
    };
    Ok(Page::still(context.label(L::Quarantine), body))
}

pub(super) fn filters(context: &PageContext) -> Markup {
    html! {
        form.sheet.bar method="get" role="search" {
            (chooser::field(context, "problem_id", NameKind::Problem))
            (tenant_field(context))
            button { (context.label(L::Search)) }
        }
    }
}

fn table(context: &PageContext, rows: &[Quarantined], names: &SubmissionNames, may_skip: bool) -> Markup {
    html! {
        div.scroll { table.cards {
            thead { tr {
                @if may_skip { th.tick { input type="checkbox" data-all aria-label=(context.label(L::ChooseAll)); } }
                th { (context.label(L::Event)) } th { (context.label(L::Aggregate)) } th { (context.label(L::Reason)) } th { (context.label(L::Blocks)) }
                th { (context.label(L::Since)) }
            } }
            tbody { @for row in rows {
                tr data-key=(row.event_id) {
                    @if may_skip { td.tick { @if !row.blocks_judging {
                        input type="checkbox" name="ids" data-kind="item" data-chosen value=(row.event_id) aria-label=(row.event_type) translate="no";
                    } } }
                    td { a href=(context.to(&format!("quarantine/{}", row.event_id))) { (verbatim(&row.event_type)) } small.below { (verbatim(&row.destination)) } }
                    td { (aggregate(context, row, names)) }
                    td.wide { (context.message(row.reason.as_deref().unwrap_or("–"))) }
                    td { (blocks(context, row)) }
                    td { (time(context, row.quarantined_at)) }
                }
            } }
        } }
    }
}

fn aggregate(context: &PageContext, row: &Quarantined, names: &SubmissionNames) -> Markup {
    match row.submission_id {
        Some(id) => names.show(context, id),
        None => verbatim(&format!("{} {}", row.aggregate_type, row.aggregate_id)),
    }
}

fn blocks(context: &PageContext, row: &Quarantined) -> Markup {
    html! {
        @if row.blocks_judging { span.badge.bad { (context.label(L::BlocksJudging)) } }
        @else if row.blocked_events > 0 { span.badge.warn { (fill(context.label(L::BlocksEvents), &[&number(row.blocked_events)])) } }
        @else { (context.label(L::BlocksNothing)) }
    }
}

/// The page of one row.
pub(super) async fn row(context: &PageContext, id: &str) -> Result<Page, ApiError> {
    let found = whole(&context.api, &context.caller, id).await?;
    let row = &found.row;
    let names = SubmissionNames::of(context, row.submission_id).await?;
    let payload = found.payload.to_string();
    // Either action takes the row out of quarantine, and this page with it.
    let list = context.to("quarantine");
    let body = html! {
        div.lead {
            div {
                h1 { (verbatim(&row.event_type)) }
                p { (context.message(row.reason.as_deref().unwrap_or_default())) }
            }
            @if let Some(id) = row.submission_id.filter(|_| context.may_operate()) {
                form.act data-url=(context.api(&format!("admin/submissions/{id}:redrive"))) data-then=(list)
                    data-confirm=(context.named(L::RedriveOne, &id.to_string()))
                    data-ask=(context.label(L::ReleaseAsks)) {
                    button.plain { (context.label(L::SendAsItIs)) }
                }
            }
        }
        section.sheet { dl.facts {
            div { dt { (context.label(L::DeliveryEventId)) } dd { (copyable(context, &row.event_id.to_string())) } }
            div { dt { (context.label(L::Aggregate)) } dd { (aggregate(context, row, &names)) } }
            div { dt { (context.label(L::Blocks)) } dd { (blocks(context, row)) } }
            div { dt { (context.label(L::Destination)) } dd { (verbatim(&row.destination)) } }
            @if let Some(generation) = row.generation { div { dt { (context.label(L::Generation)) } dd { (generation) } } }
            div { dt { (context.label(L::Written)) } dd { (time(context, row.occurred_at)) } }
            div { dt { (context.label(L::Since)) } dd { (time(context, row.quarantined_at)) } }
        } }
        @if found.payload_redacted { p.quiet { (context.label(L::NotForViewers)) } } @else {
            section.sheet { h2 { (context.label(L::Payload)) } (json::shown(payload.as_bytes())) }
            form.act.sheet.stack data-url=(context.api(&format!("admin/quarantine/{}:repair", row.event_id)))
                data-then=(list)
                data-confirm=(context.named(L::RepairEvent, &row.event_id.to_string())) data-ask=(context.label(L::RepairAsks)) {
                h2 { (context.label(L::Repair)) }
                label { span { (context.label(L::Payload)) } textarea name="payload" data-kind="json" required spellcheck="false" { (payload) } }
                div.bar { label { span { (context.label(L::Reason)) } input name="reason" maxlength="128"; } button { (context.label(L::Repair)) } }
            }
        }
    };
    Ok(Page::still(row.event_type.clone(), body))
}
