//! Rejudge batches: the form with its preview, progress, and changed verdicts.

use maud::{Markup, html};

use super::super::super::admin::batches::BatchAnswer;
use super::super::super::admin::id_in;
use super::super::super::error::ApiError;
use super::super::super::paging::{next_cursor, place_of};
use super::super::context::PageContext;
use super::super::labels::Label as L;
use super::super::layout::Page;
use super::super::parts::{Button, badge, choice, empty, maybe_time, number, pager, submission_link, time, verdict};
use super::differences::{Differences, decision, shadow_state_label};
use crate::protocol::Verdict;
use crate::protocol::submission::State;
use crate::store::rejudge::Priority;
use crate::store::rejudge_batches as store;

/// Renders the page.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let (before, limit) = place_of(&context.query).map_err(ApiError::Invalid)?;
    let mut rows = context.api.store(store::list(&context.api.pool, &context.caller.tenant, before, limit + 1)).await?;
    let next = next_cursor(&mut rows, limit, |row| row.id);
    let lanes = context.api.lane_names().await?;
    let batches: Vec<BatchAnswer> = rows.into_iter().map(BatchAnswer::from).collect();
    let body = html! {
        div.lead { div { h1 { (context.label(L::Rejudges)) } p.quiet { (context.label(L::RejudgesHelp)) } } }
        @if context.may_operate() { (new_batch(context, &lanes)) }
        section.sheet.bare {
            @if batches.is_empty() { (empty(context, L::NoRejudges)) } @else { (table(context, &batches)) }
            (pager(context, next.as_deref()))
        }
    };
    Ok(Page::live(context.label(L::Rejudges), body))
}

/// The lanes that priorities stand for, the default first.
const PRIORITIES: [(&str, L); 3] = [
    (Priority::Low.lane(), L::PriorityLow),
    (Priority::Normal.lane(), L::PriorityNormal),
    (Priority::High.lane(), L::PriorityHigh),
];

/// The options of a rejudge: patch, lane and, for a batch, concurrency.
pub(super) fn otherwise(context: &PageContext, lanes: &[String], is_batch: bool, more: &Markup) -> Markup {
    html! {
        details {
            summary { (context.label(L::PatchRequest)) }
            label { span { (context.label(L::PatchHelp)) } textarea name="patch" data-kind="json" spellcheck="false" placeholder="{\"test\": …}" {} }
            label { span { (context.label(L::Priority)) } select name="lane" {
                @for (lane, label) in PRIORITIES { option value=(lane) { (context.label(label)) } }
                @for lane in lanes.iter().filter(|lane| PRIORITIES.iter().all(|(standard, _)| standard != lane)) {
                    option value=(lane) { (context.label(L::Lane)) " " (lane) }
                }
            } }
            @if is_batch { label { span { (context.label(L::OpenMax)) } input type="number" name="open_max" min="1" data-kind="number"; } }
            (more)
        }
    }
}

fn new_batch(context: &PageContext, lanes: &[String]) -> Markup {
    let text = |name, label| html! { label { span { (context.label(label)) } input name=(name) maxlength="128" autocomplete="off"; } };
    let time = |name, label| html! { label { span { (context.label(label)) } input type="datetime-local" name=(name) data-kind="time"; } };
    html! {
        form.act.sheet.stack data-url=(context.api("admin/rejudge-batches")) data-preview="count" data-ask=(context.label(L::RejudgeAsks))
            data-confirm=(context.label(L::RejudgeMany)) data-then=(context.to("rejudges/")) {
            h2 { (context.label(L::NewRejudge)) }
            div.grid {
                (text("selection.problem_id", L::Problem))
                (text("selection.user_id", L::User))
                (text("selection.scope.contest", L::Contest))
                (choice(context, "selection.verdict", L::Verdict, &Verdict::ALL.map(Verdict::as_str)))
                (choice(context, "selection.state", L::State, &State::ALL.map(State::as_str)))
                (time("selection.from", L::SubmittedFrom))
                (time("selection.to", L::SubmittedBefore))
                (text("reason", L::Reason))
            }
            (otherwise(context, lanes, true, &html! {}))
            label.check {
                input type="checkbox" name="shadow" value="true" data-kind="json" data-ask=(context.label(L::OnlyCompareAsks));
                span { (context.label(L::OnlyCompare)) " " small { (context.label(L::OnlyCompareHelp)) } }
            }
            div { button { (context.label(L::Preview)) } }
        }
    }
}

fn table(context: &PageContext, batches: &[BatchAnswer]) -> Markup {
    html! {
        div.scroll { table {
            thead { tr {
                th { (context.label(L::Reason)) } th { (context.label(L::State)) } th { (context.label(L::Progress)) } th.number { (context.label(L::Count)) }
                th { (context.label(L::MadeBy)) } th { (context.label(L::Begun)) }
            } }
            tbody { @for batch in batches {
                tr data-key=(batch.id) {
                    td { a href=(context.to(&format!("rejudges/{}", batch.id))) { (batch.reason.clone().unwrap_or_else(|| batch.selection.to_string())) } }
                    td { (badge(context, &batch.state)) @if batch.shadow { " " (mark(context)) } }
                    td.wide { (progress(context, batch)) }
                    td.number { (number(batch.count)) }
                    td { (batch.created_by) }
                    td { (time(context, batch.created_at)) }
                }
            } }
        } }
    }
}

fn mark(context: &PageContext) -> Markup {
    html! { span.badge { (context.label(L::OnlyCompares)) } }
}

fn progress(context: &PageContext, batch: &BatchAnswer) -> Markup {
    let to_apply = if batch.state == "applying" { batch.items.judged } else { 0 };
    let open = batch.items.waiting + batch.items.begun + to_apply;
    let over = i64::from(batch.count) - open;
    html! {
        progress max=(batch.count.max(1)) value=(over.max(0)) aria-label=(context.label(L::Progress)) {}
        small { (number(over)) " / " (number(batch.count)) }
    }
}

/// The page of one batch.
pub(super) async fn batch(context: &PageContext, id: &str) -> Result<Page, ApiError> {
    let found = context
        .caller
        .view(context.api.store(store::read(&context.api.pool, &context.caller.tenant, id_in(id, "batch")?)).await?);
    let batch = BatchAnswer::from(found.ok_or(ApiError::NotFound("batch"))?);
    let differences = Differences::read(context, batch.id).await?;
    let items = batch.items;
    let mut numbers = vec![
        (L::Waiting, items.waiting),
        (L::Judging, items.begun),
        (L::Judged, items.judged),
        (L::Parked, items.parked),
        (L::Cancelled, items.cancelled),
        (L::Overtaken, items.overtaken),
        (L::Failed, items.failed),
    ];
    if batch.shadow {
        numbers.extend([(L::Applied, items.applied), (L::LeftOutByOperator, items.excluded)]);
    }
    let title = batch.reason.clone().unwrap_or_else(|| context.label(L::Rejudge).to_owned());
    let body = html! {
        div.lead { div { h1 { (title) " " (badge(context, &batch.state)) @if batch.shadow { " " (mark(context)) } }
            @if batch.shadow { p { (context.label(shadow_state_label(&batch))) } } p.quiet.code { (batch.selection) } } (controls(context, &batch)) }
        section.sheet.stack {
            (progress(context, &batch))
            dl.facts {
                @for (label, count) in numbers { div { dt { (context.label(label)) } dd { (number(count)) } } }
                div { dt { (context.label(L::MadeBy)) } dd { (batch.created_by) } }
                div { dt { (context.label(L::Begun)) } dd { (time(context, batch.created_at)) } }
                div { dt { (context.label(L::Finished)) } dd { (maybe_time(context, batch.finished_at)) } }
            }
        }
        (changes(context, &batch))
        (differences.shown(context, &batch))
        (failures(context, &batch))
    };
    Ok(Page::live(title, body))
}

fn controls(context: &PageContext, batch: &BatchAnswer) -> Markup {
    let call = |verb| format!("admin/rejudge-batches/{}:{verb}", batch.id);
    let name = batch.reason.clone().unwrap_or_else(|| batch.id.to_string());
    let button = |verb, labels @ [.., asks]: [L; 3], looks| {
        Button {
            looks,
            asks: context.named(asks, &number(batch.items.waiting)),
            ..Button::plain(context, call(verb), labels, &name)
        }
        .of(context)
    };
    html! {
        div.bar {
            @if batch.state == "running" { (button("pause", [L::Pause, L::PauseBatch, L::PauseBatchAsks], "plain")) }
            @if batch.state == "paused" { (button("resume", [L::Resume, L::ResumeBatch, L::ResumeBatchAsks], "")) }
            @if batch.shadow { (decision(context, batch, &name)) } @else if matches!(&*batch.state, "running" | "paused") {
                (button("cancel", [L::Stop, L::CancelBatch, L::CancelBatchAsks], "danger"))
            }
        }
    }
}

fn changes(context: &PageContext, batch: &BatchAnswer) -> Markup {
    let (title, none) =
        if batch.shadow { (L::Differences, L::NoDifferences) } else { (L::ChangedVerdicts, L::NoChanges) };
    html! {
        section.sheet.bare {
            h2 { (context.label(title)) }
            @if batch.changes.is_empty() { (empty(context, none)) } @else {
                div.scroll { table {
                    thead { tr { th { (context.label(L::Before)) } th { (context.label(L::After)) } th.number { (context.label(L::Count)) } } }
                    tbody { @for change in &batch.changes { tr {
                        td { (verdict(context, change.before.as_deref())) } td { (verdict(context, Some(&change.after))) } td.number { (number(change.count)) }
                    } } }
                } }
            }
        }
    }
}

fn failures(context: &PageContext, batch: &BatchAnswer) -> Markup {
    html! {
        @if !batch.failures.is_empty() {
            section.sheet.bare {
                h2 { (context.label(L::Failed)) }
                div.scroll { table { tbody { @for one in &batch.failures { tr {
                    td { (submission_link(context, one.submission_id)) } td.wide { (one.message) }
                } } } } }
            }
        }
    }
}
