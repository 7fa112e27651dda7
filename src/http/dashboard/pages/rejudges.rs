//! Batches of rejudges: a new one with its preview, how far each is, which verdicts it changed.

use maud::{Markup, html};

use super::super::super::admin::batches::BatchAnswer;
use super::super::super::admin::id_in;
use super::super::super::error::ApiError;
use super::super::super::paging::{next_cursor, place_of};
use super::super::desk::Desk;
use super::super::labels::Label as L;
use super::super::layout::Page;
use super::super::parts::{Button, badge, choice, empty, maybe_time, number, pager, submission_link, time, verdict};
use super::differences::{Differences, decision, told};
use crate::protocol::Verdict;
use crate::protocol::submission::State;
use crate::store::rejudge::Priority;
use crate::store::rejudge_batches as store;

/// The page.
pub(super) async fn page(desk: &Desk) -> Result<Page, ApiError> {
    let (before, limit) = place_of(&desk.query).map_err(ApiError::Invalid)?;
    let mut rows = desk.api.store(store::list(&desk.api.pool, &desk.caller.tenant, before, limit + 1)).await?;
    let next = next_cursor(&mut rows, limit, |row| row.id);
    let lanes = desk.api.lane_names().await?;
    let batches: Vec<BatchAnswer> = rows.into_iter().map(BatchAnswer::from).collect();
    let body = html! {
        div.lead { div { h1 { (desk.say(L::Rejudges)) } p.quiet { (desk.say(L::RejudgesHelp)) } } }
        @if desk.may_operate() { (new_batch(desk, &lanes)) }
        section.sheet.bare {
            @if batches.is_empty() { (empty(desk, L::NoRejudges)) } @else { (table(desk, &batches)) }
            (pager(desk, next.as_deref()))
        }
    };
    Ok(Page::live(desk.say(L::Rejudges), body))
}

/// The lanes that priorities stand for, the default first.
const PRIORITIES: [(&str, L); 3] = [
    (Priority::Low.lane(), L::PriorityLow),
    (Priority::Normal.lane(), L::PriorityNormal),
    (Priority::High.lane(), L::PriorityHigh),
];

/// What may be otherwise than the first time: the request and the lane; and how many of a batch are under way at once.
pub(super) fn otherwise(desk: &Desk, lanes: &[String], is_batch: bool, more: &Markup) -> Markup {
    html! {
        details {
            summary { (desk.say(L::PatchRequest)) }
            label { span { (desk.say(L::PatchHelp)) } textarea name="patch" data-kind="json" spellcheck="false" placeholder="{\"test\": …}" {} }
            label { span { (desk.say(L::Priority)) } select name="lane" {
                @for (lane, label) in PRIORITIES { option value=(lane) { (desk.say(label)) } }
                @for lane in lanes.iter().filter(|lane| PRIORITIES.iter().all(|(standard, _)| standard != lane)) {
                    option value=(lane) { (desk.say(L::Lane)) " " (lane) }
                }
            } }
            @if is_batch { label { span { (desk.say(L::OpenMax)) } input type="number" name="open_max" min="1" data-kind="number"; } }
            (more)
        }
    }
}

fn new_batch(desk: &Desk, lanes: &[String]) -> Markup {
    let text = |name, label| html! { label { span { (desk.say(label)) } input name=(name) maxlength="128" autocomplete="off"; } };
    let time = |name, label| html! { label { span { (desk.say(label)) } input type="datetime-local" name=(name) data-kind="time"; } };
    html! {
        form.act.sheet.stack data-url=(desk.api("admin/rejudge-batches")) data-preview="count" data-ask=(desk.say(L::RejudgeAsks))
            data-confirm=(desk.say(L::RejudgeMany)) data-then=(desk.to("rejudges/")) {
            h2 { (desk.say(L::NewRejudge)) }
            div.grid {
                (text("selection.problem_id", L::Problem))
                (text("selection.user_id", L::User))
                (text("selection.scope.contest", L::Contest))
                (choice(desk, "selection.verdict", L::Verdict, &Verdict::ALL.map(Verdict::as_str)))
                (choice(desk, "selection.state", L::State, &State::ALL.map(State::as_str)))
                (time("selection.from", L::SubmittedFrom))
                (time("selection.to", L::SubmittedBefore))
                (text("reason", L::Reason))
            }
            (otherwise(desk, lanes, true, &html! {}))
            label.check {
                input type="checkbox" name="shadow" value="true" data-kind="json" data-ask=(desk.say(L::OnlyCompareAsks));
                span { (desk.say(L::OnlyCompare)) " " small { (desk.say(L::OnlyCompareHelp)) } }
            }
            div { button { (desk.say(L::Preview)) } }
        }
    }
}

fn table(desk: &Desk, batches: &[BatchAnswer]) -> Markup {
    html! {
        div.scroll { table {
            thead { tr {
                th { (desk.say(L::Reason)) } th { (desk.say(L::State)) } th { (desk.say(L::Progress)) } th.number { (desk.say(L::Count)) }
                th { (desk.say(L::MadeBy)) } th { (desk.say(L::Begun)) }
            } }
            tbody { @for batch in batches {
                tr data-key=(batch.id) {
                    td { a href=(desk.to(&format!("rejudges/{}", batch.id))) { (batch.reason.clone().unwrap_or_else(|| batch.selection.to_string())) } }
                    td { (badge(desk, &batch.state)) @if batch.shadow { " " (mark(desk)) } }
                    td.wide { (progress(desk, batch)) }
                    td.number { (number(batch.count)) }
                    td { (batch.created_by) }
                    td { (time(desk, batch.created_at)) }
                }
            } }
        } }
    }
}

fn mark(desk: &Desk) -> Markup {
    html! { span.badge { (desk.say(L::OnlyCompares)) } }
}

fn progress(desk: &Desk, batch: &BatchAnswer) -> Markup {
    let to_apply = if batch.state == "applying" { batch.items.judged } else { 0 };
    let open = batch.items.waiting + batch.items.begun + to_apply;
    let over = i64::from(batch.count) - open;
    html! {
        progress max=(batch.count.max(1)) value=(over.max(0)) aria-label=(desk.say(L::Progress)) {}
        small { (number(over)) " / " (number(batch.count)) }
    }
}

/// The page of one batch.
pub(super) async fn batch(desk: &Desk, id: &str) -> Result<Page, ApiError> {
    let found =
        desk.caller.view(desk.api.store(store::read(&desk.api.pool, &desk.caller.tenant, id_in(id, "batch")?)).await?);
    let batch = BatchAnswer::from(found.ok_or(ApiError::NotFound("batch"))?);
    let differences = Differences::read(desk, batch.id).await?;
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
        numbers.extend([(L::Applied, items.applied), (L::LeftOutByHand, items.excluded)]);
    }
    let title = batch.reason.clone().unwrap_or_else(|| desk.say(L::Rejudge).to_owned());
    let body = html! {
        div.lead { div { h1 { (title) " " (badge(desk, &batch.state)) @if batch.shadow { " " (mark(desk)) } }
            @if batch.shadow { p { (desk.say(told(&batch))) } } p.quiet.code { (batch.selection) } } (controls(desk, &batch)) }
        section.sheet.stack {
            (progress(desk, &batch))
            dl.facts {
                @for (label, count) in numbers { div { dt { (desk.say(label)) } dd { (number(count)) } } }
                div { dt { (desk.say(L::MadeBy)) } dd { (batch.created_by) } }
                div { dt { (desk.say(L::Begun)) } dd { (time(desk, batch.created_at)) } }
                div { dt { (desk.say(L::Finished)) } dd { (maybe_time(desk, batch.finished_at)) } }
            }
        }
        (changes(desk, &batch))
        (differences.shown(desk, &batch))
        (failures(desk, &batch))
    };
    Ok(Page::live(title, body))
}

fn controls(desk: &Desk, batch: &BatchAnswer) -> Markup {
    let call = |verb| format!("admin/rejudge-batches/{}:{verb}", batch.id);
    let name = batch.reason.clone().unwrap_or_else(|| batch.id.to_string());
    let button = |verb, labels @ [.., asks]: [L; 3], looks| {
        Button {
            looks,
            asks: desk.named(asks, &number(batch.items.waiting)),
            ..Button::plain(desk, call(verb), labels, &name)
        }
        .of(desk)
    };
    html! {
        div.bar {
            @if batch.state == "running" { (button("pause", [L::Pause, L::PauseBatch, L::PauseBatchAsks], "plain")) }
            @if batch.state == "paused" { (button("resume", [L::Resume, L::ResumeBatch, L::ResumeBatchAsks], "")) }
            @if batch.shadow { (decision(desk, batch, &name)) } @else if matches!(&*batch.state, "running" | "paused") {
                (button("cancel", [L::Stop, L::CancelBatch, L::CancelBatchAsks], "danger"))
            }
        }
    }
}

fn changes(desk: &Desk, batch: &BatchAnswer) -> Markup {
    let (title, none) =
        if batch.shadow { (L::Differences, L::NoDifferences) } else { (L::ChangedVerdicts, L::NoChanges) };
    html! {
        section.sheet.bare {
            h2 { (desk.say(title)) }
            @if batch.changes.is_empty() { (empty(desk, none)) } @else {
                div.scroll { table {
                    thead { tr { th { (desk.say(L::Before)) } th { (desk.say(L::After)) } th.number { (desk.say(L::Count)) } } }
                    tbody { @for change in &batch.changes { tr {
                        td { (verdict(desk, change.before.as_deref())) } td { (verdict(desk, Some(&change.after))) } td.number { (number(change.count)) }
                    } } }
                } }
            }
        }
    }
}

fn failures(desk: &Desk, batch: &BatchAnswer) -> Markup {
    html! {
        @if !batch.failures.is_empty() {
            section.sheet.bare {
                h2 { (desk.say(L::Failed)) }
                div.scroll { table { tbody { @for one in &batch.failures { tr {
                    td { (submission_link(desk, one.submission_id)) } td.wide { (one.message) }
                } } } } }
            }
        }
    }
}
