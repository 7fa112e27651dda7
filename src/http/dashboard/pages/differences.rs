//! What a batch of rejudges changes, submission by submission; of one that only compares also the decision, and what came of it.

use maud::{Markup, html};
use uuid::Uuid;

use super::super::super::admin::batches::BatchAnswer;
use super::super::super::error::ApiError;
use super::super::super::paging::{Parameters, next_cursor};
use super::super::desk::Desk;
use super::super::labels::{Label as L, fill};
use super::super::parts::{number, submission_link, turns, verdict};
use crate::store::rejudge_batches::{self as store, Difference};

/// A page of them, from where the address says.
pub(super) struct Differences {
    rows: Vec<Difference>,
    next: Option<String>,
}

impl Differences {
    /// Errors: as the API has them.
    pub(super) async fn read(desk: &Desk, batch: Uuid) -> Result<Differences, ApiError> {
        let mut parameters = Parameters::of(&desk.query, &["limit", "after", "tenant"]);
        let (after, limit) = (parameters.after(), parameters.limit());
        parameters.checked(()).map_err(ApiError::Invalid)?;
        let rows = store::differences(&desk.api.pool, &desk.caller.tenant, batch, after, limit + 1);
        let mut rows = desk.api.store(rows).await?;
        let next = next_cursor(&mut rows, limit, |row| row.submission_id);
        Ok(Differences { rows, next })
    }

    /// The table. While a decision is due, whoever may take it can untick rows.
    pub(super) fn shown(&self, desk: &Desk, batch: &BatchAnswer) -> Markup {
        let has_boxes = batch.state == "compared" && desk.may_operate();
        html! {
            @if !self.rows.is_empty() {
                section.sheet.bare {
                    h2 { (desk.say(L::WhichChanged)) }
                    div.scroll { table {
                        thead { tr {
                            @if has_boxes { th.tick { input type="checkbox" checked data-all aria-label=(desk.say(L::ChooseAll)); } }
                            th { (desk.say(L::Submission)) } th { (desk.say(L::Before)) } th { (desk.say(L::After)) }
                            @if batch.shadow { th { (desk.say(L::Outcome)) } }
                        } }
                        tbody { @for row in &self.rows { tr data-key=(row.submission_id) {
                            @if has_boxes {
                                td.tick { input type="checkbox" checked data-applies value=(row.submission_id) aria-label={ (desk.say(L::Apply)) " " (row.submission_id) }; }
                            }
                            td { (submission_link(desk, row.submission_id)) }
                            td { (verdict(desk, row.before.as_deref())) }
                            td { (verdict(desk, Some(&row.after))) }
                            @if batch.shadow { td { (desk.say(outcome(&batch.state, &row.state))) } }
                        } } }
                    } }
                    (turns(desk, self.next.as_deref(), L::FirstPage, L::NextPage))
                }
            }
        }
    }
}

/// What became of a shadow's verdict.
fn outcome(batch: &str, item: &str) -> L {
    match (item, batch) {
        ("applied", _) => L::Applied,
        ("excluded", _) => L::LeftOutByHand,
        ("overtaken", _) => L::MovedOnMeanwhile,
        ("failed", _) => L::Failed,
        (_, "applying") => L::Waiting,
        (_, "cancelled") => L::Discarded,
        _ => L::NotApplied,
    }
}

/// How a batch that only compares stands, in a sentence.
pub(super) fn told(batch: &BatchAnswer) -> L {
    match &*batch.state {
        "compared" => L::ShadowWaits,
        "applying" => L::ShadowIsOnItsWay,
        "done" => L::ShadowIsApplied,
        "cancelled" => L::ShadowIsDiscarded,
        _ => L::ShadowJudges,
    }
}

/// Apply or discard, each with how many verdicts that changes. What is unticked is sent along by the script.
pub(super) fn decision(desk: &Desk, batch: &BatchAnswer, name: &str) -> Markup {
    let call = |verb: &str| desk.api(&format!("admin/rejudge-batches/{}:{verb}", batch.id));
    let changed: i64 = batch.changes.iter().map(|change| change.count).sum();
    let gives_up = fill(desk.say(L::DiscardAsks), &[&number(changed)]);
    html! {
        @if desk.may_operate() {
            @if batch.state == "compared" {
                form.act data-url=(call("apply")) data-changes=(changed) data-confirm=(desk.named(L::ApplyBatch, name))
                    data-ask=(desk.say(L::ApplyAsks)) { button { (desk.say(L::Apply)) } }
            }
            @if matches!(&*batch.state, "running" | "paused" | "compared") {
                form.act data-url=(call("cancel")) data-confirm=(desk.named(L::DiscardBatch, name))
                    data-ask=(gives_up) { button.danger { (desk.say(L::Discard)) } }
            }
        }
    }
}
