//! The verdicts that a rejudge batch changes. For a shadow batch, also the decision and its outcome.

use judge_relay_api::admin::batches::{BatchAnswer, ChangeAnswer};
use judge_relay_api::admin::shadows::requested_differences;
use judge_relay_api::error::ApiError;
use judge_relay_api::paging::next_cursor;
use judge_relay_protocol::states::{BatchState, ItemState};
use judge_relay_store::rejudge_batches::differences as store;
use judge_relay_store::rejudge_batches::differences::Difference;
use maud::{Markup, html};

use super::submission_parts::{active_filter, external_link, facet, name_and_id, name_link};
use crate::context::PageContext;
use crate::labels::{Label as L, fill};
use crate::parts::{badge, empty, number, pager_with_labels, verdict};

/// The page of differences that the URL names. Until the batch is applied or discarded, operators can untick rows.
pub(super) async fn section(context: &PageContext, batch: &BatchAnswer) -> Result<Markup, ApiError> {
    let (filter, after, limit) = requested_differences(&context.query)?;
    if batch.changes.is_empty() && batch.repeat == 1 {
        return Ok(html! {});
    }
    let rows = store::list(&context.api.pool, &context.caller.tenant, batch.id, &filter, after, limit + 1);
    let mut rows = context.api.store(rows).await?;
    let next = next_cursor(&mut rows, limit, |row| row.submission_id);
    let has_boxes = batch.state == BatchState::Compared && context.may_operate();
    Ok(html! {
        section.sheet.bare #differences {
            h2 { (context.label(L::WhichChanged)) }
            (filters(context, batch, rows.first()))
            @if has_boxes { p.table-notice { (context.label(L::UntickToKeep)) } }
            @if rows.is_empty() { (empty(context, L::NoMatchingDifference)) } @else {
                div.scroll { table.cards.difference-rows {
                    thead { tr {
                        @if has_boxes { th.tick { label { input type="checkbox" checked data-all data-all-pages; span.skip { (context.label(L::ChooseAllPages)) } } } }
                        @for head in [L::Submission, L::User, L::Problem, L::ProgramLanguage, L::Before, L::After] { th { (context.label(head)) } }
                        @if batch.shadow { th { (context.label(L::Outcome)) } }
                    } }
                    tbody { @for row in &rows { (line(context, batch, row, has_boxes)) } }
                } }
            }
            (pager_with_labels(context, next.as_deref(), L::FirstPage, L::NextPage))
        }
    })
}

/// The kinds of change with their numbers in the whole batch, and the other filters in effect. Any row has their names.
fn filters(context: &PageContext, batch: &BatchAnswer, row: Option<&Difference>) -> Markup {
    let sum =
        |wanted: fn(&&ChangeAnswer) -> bool| Some(batch.changes.iter().filter(wanted).map(|change| change.count).sum());
    let kind =
        |value, label, count: Option<i64>| facet(context, "change", value, context.label(label), count.map(number));
    let named = |filter, label, name| (filter, label, name_and_id(context.given(filter), name));
    let word = |filter, label| (filter, label, html! { (context.preferences.word(context.given(filter))) });
    let others = [
        named("user_id", L::User, row.and_then(|row| row.user_name.as_deref())),
        named("problem_id", L::Problem, row.and_then(|row| row.problem_name.as_deref())),
        named("language", L::ProgramLanguage, None),
        word("old_verdict", L::Before),
        word("new_verdict", L::After),
    ];
    html! { div.facets.verdict-changes {
        (kind("", L::EveryRow, None))
        (kind("loses_accepted", L::LosesAccepted, sum(|change| change.before.as_deref() == Some("accepted"))))
        (kind("gains_accepted", L::GainsAccepted, sum(|change| change.after == "accepted")))
        @if batch.repeat > 1 { (kind("unstable", L::UnstableVerdict, batch.unstable)) }
        @for (filter, label, value) in others { @if !context.given(filter).is_empty() { (active_filter(context, filter, label, &value)) } }
    } }
}

fn line(context: &PageContext, batch: &BatchAnswer, row: &Difference, has_boxes: bool) -> Markup {
    let name = row.external_id.clone().unwrap_or_else(|| row.submission_id.to_string());
    let linked = [
        ("user_id", &row.user_id, &row.user_name),
        ("problem_id", &row.problem_id, &row.problem_name),
        ("language", &row.language, &None),
    ];
    let mut runs: Vec<&str> = row.runs.iter().map(|run| run.as_str()).collect();
    runs.sort();
    html! { tr data-key=(row.submission_id) {
        // An unstable submission whose last run has the old verdict does not change.
        @if has_boxes { td.tick { @if row.before.as_ref() != Some(&row.after) && row.state == ItemState::Judged {
            input type="checkbox" checked data-applies value=(row.submission_id) aria-label={ (context.label(L::Apply)) " " (name) } translate="no";
        } } }
        td { (external_link(context, row.submission_id, row.external_id.as_deref())) }
        @for (filter, id, name) in linked { td { @if let Some(id) = id { (name_link(context, filter, id, name.as_deref())) } @else { "–" } } }
        td { (verdict(context, row.before.as_ref())) }
        td {
            a.new-verdict href=(context.to(&format!("submissions/{}", row.shadow_id.unwrap_or(row.submission_id)))) { (badge(context, &row.after)) }
            @if row.unstable {
                " " span.badge.warn { (context.label(L::UnstableVerdict)) }
                @for same in runs.chunk_by(PartialEq::eq) { small.below { (same.len()) " × " (context.preferences.word(same[0])) } }
            }
        }
        @if batch.shadow { td { (context.label(outcome(batch.state.known(), row.state.known()))) } }
    } }
}

/// The outcome for a shadow's verdict.
fn outcome(batch: Option<BatchState>, item: Option<ItemState>) -> L {
    match (item, batch) {
        (Some(ItemState::Applied), _) => L::Applied,
        (Some(ItemState::Excluded), _) => L::LeftOutByOperator,
        (Some(ItemState::Overtaken), _) => L::MovedOnMeanwhile,
        (Some(ItemState::Failed), _) => L::Failed,
        (_, Some(BatchState::Applying)) => L::Waiting,
        (_, Some(BatchState::Cancelled)) => L::Discarded,
        _ => L::NotApplied,
    }
}

/// A sentence that describes the state of a shadow batch.
pub(super) fn shadow_state_label(batch: &BatchAnswer) -> L {
    match batch.state.known() {
        Some(BatchState::Compared) => L::ShadowWaits,
        Some(BatchState::Applying) => L::ShadowIsOnItsWay,
        Some(BatchState::Done) => L::ShadowIsApplied,
        Some(BatchState::Cancelled) => L::ShadowIsDiscarded,
        _ => L::ShadowJudges,
    }
}

/// A sentence on the submissions that are newer than a comparison, if there are any.
pub(super) fn arrived(context: &PageContext, batch: &BatchAnswer) -> Option<String> {
    let arrived = batch.arrived.as_ref().filter(|arrived| arrived.count > 0)?;
    let count = number(arrived.count);
    Some(context.named(L::ArrivedMeanwhile, &if arrived.is_exact { count } else { context.named(L::About, &count) }))
}

/// The apply and discard buttons. The script lists the ticked rows in the confirmation, and sends them along.
pub(super) fn decision(context: &PageContext, batch: &BatchAnswer, name: &str) -> Markup {
    let call = |verb: &str| context.api(&format!("admin/rejudge-batches/{}:{verb}", batch.id));
    let changed: i64 = batch.changes.iter().map(|change| change.count).sum();
    let gives_up = fill(context.label(L::DiscardAsks), &[&number(changed)]);
    html! {
        @if context.may_operate() {
            @if batch.state == BatchState::Compared {
                form.act data-url=(call("apply")) data-differences=(context.api(&format!("admin/rejudge-batches/{}/differences", batch.id)))
                    data-unchanged=(batch.items.judged - changed) data-confirm=(context.named(L::ApplyBatch, name))
                    data-ask={ (context.label(L::ApplyAsks)) @if let Some(unstable @ 1..) = batch.unstable { " " (context.named(L::UnstableAreApplied, &number(unstable))) }
                        @if let Some(text) = arrived(context, batch) { " " (text) } }
                    { button { (context.label(L::Apply)) } }
            }
            @if batch.state.is_any_of(&[BatchState::Running, BatchState::Paused, BatchState::Compared]) {
                form.act data-url=(call("cancel")) data-confirm=(context.named(L::DiscardBatch, name))
                    data-ask=(gives_up) { button.danger { (context.label(L::Discard)) } }
            }
        }
    }
}
