//! The verdicts that a rejudge batch changes. For a shadow batch, also the decision and its outcome.

use maud::{Markup, html};
use uuid::Uuid;

use super::super::super::admin::batches::BatchAnswer;
use super::super::super::error::ApiError;
use super::super::super::paging::{Parameters, next_cursor};
use super::super::context::PageContext;
use super::super::labels::{Label as L, fill};
use super::super::parts::{number, pager_with_labels, submission_link, verdict};
use crate::store::rejudge_batches::{self as store, Difference};

/// A page of differences, starting at the cursor in the URL.
pub(super) struct Differences {
    rows: Vec<Difference>,
    next: Option<String>,
}

impl Differences {
    /// Errors: those of the API.
    pub(super) async fn read(context: &PageContext, batch: Uuid) -> Result<Differences, ApiError> {
        let mut parameters = Parameters::of(&context.query, &["limit", "after", "tenant"]);
        let (after, limit) = (parameters.after(), parameters.limit());
        parameters.checked(()).map_err(ApiError::Invalid)?;
        let rows = store::differences(&context.api.pool, &context.caller.tenant, batch, after, limit + 1);
        let mut rows = context.api.store(rows).await?;
        let next = next_cursor(&mut rows, limit, |row| row.submission_id);
        Ok(Differences { rows, next })
    }

    /// The table. Until the batch is applied or discarded, operators can deselect rows.
    pub(super) fn shown(&self, context: &PageContext, batch: &BatchAnswer) -> Markup {
        let has_boxes = batch.state == "compared" && context.may_operate();
        html! {
            @if !self.rows.is_empty() {
                section.sheet.bare {
                    h2 { (context.label(L::WhichChanged)) }
                    div.scroll { table {
                        thead { tr {
                            @if has_boxes { th.tick { input type="checkbox" checked data-all aria-label=(context.label(L::ChooseAll)); } }
                            th { (context.label(L::Submission)) } th { (context.label(L::Before)) } th { (context.label(L::After)) }
                            @if batch.shadow { th { (context.label(L::Outcome)) } }
                        } }
                        tbody { @for row in &self.rows { tr data-key=(row.submission_id) {
                            @if has_boxes {
                                td.tick { input type="checkbox" checked data-applies value=(row.submission_id) aria-label={ (context.label(L::Apply)) " " (row.submission_id) }; }
                            }
                            td { (submission_link(context, row.submission_id)) }
                            td { (verdict(context, row.before.as_deref())) }
                            td { (verdict(context, Some(&row.after))) }
                            @if batch.shadow { td { (context.label(outcome(&batch.state, &row.state))) } }
                        } } }
                    } }
                    (pager_with_labels(context, self.next.as_deref(), L::FirstPage, L::NextPage))
                }
            }
        }
    }
}

/// The outcome for a shadow's verdict.
fn outcome(batch: &str, item: &str) -> L {
    match (item, batch) {
        ("applied", _) => L::Applied,
        ("excluded", _) => L::LeftOutByOperator,
        ("overtaken", _) => L::MovedOnMeanwhile,
        ("failed", _) => L::Failed,
        (_, "applying") => L::Waiting,
        (_, "cancelled") => L::Discarded,
        _ => L::NotApplied,
    }
}

/// A sentence that describes the state of a shadow batch.
pub(super) fn shadow_state_label(batch: &BatchAnswer) -> L {
    match &*batch.state {
        "compared" => L::ShadowWaits,
        "applying" => L::ShadowIsOnItsWay,
        "done" => L::ShadowIsApplied,
        "cancelled" => L::ShadowIsDiscarded,
        _ => L::ShadowJudges,
    }
}

/// The apply and discard buttons, with the number of verdicts affected. The script sends the deselected rows along.
pub(super) fn decision(context: &PageContext, batch: &BatchAnswer, name: &str) -> Markup {
    let call = |verb: &str| context.api(&format!("admin/rejudge-batches/{}:{verb}", batch.id));
    let changed: i64 = batch.changes.iter().map(|change| change.count).sum();
    let gives_up = fill(context.label(L::DiscardAsks), &[&number(changed)]);
    html! {
        @if context.may_operate() {
            @if batch.state == "compared" {
                form.act data-url=(call("apply")) data-changes=(changed) data-confirm=(context.named(L::ApplyBatch, name))
                    data-ask=(context.label(L::ApplyAsks)) { button { (context.label(L::Apply)) } }
            }
            @if matches!(&*batch.state, "running" | "paused" | "compared") {
                form.act data-url=(call("cancel")) data-confirm=(context.named(L::DiscardBatch, name))
                    data-ask=(gives_up) { button.danger { (context.label(L::Discard)) } }
            }
        }
    }
}
