//! Creates, reads and controls rejudge batches. RejudgeRunner executes them.

use judge_relay_protocol::heng::request::Patch;
use judge_relay_store::operator::cancel::TOGETHER_MAX;
use judge_relay_store::operator::rejudge::Priority;
use judge_relay_store::operator::rejudge_batches::differences::{Difference, DifferenceFilter};
use judge_relay_store::operator::rejudge_batches::items::{Item, ItemFilter};
use judge_relay_store::operator::rejudge_batches::patch_check::{self, PatchCheck};
use judge_relay_store::operator::rejudge_batches::repeats::REPEAT_MAX;
use judge_relay_store::operator::rejudge_batches::shadows::{Choice, Unfinished};
use judge_relay_store::operator::rejudge_batches::{self as store, BatchRow, Control, NewBatch};
use judge_relay_store::problems::{self, deletion};
use judge_relay_store::reports::selection::{Preview, Selection, narrowing, queued};
use serde_json::value::RawValue;
use uuid::Uuid;

use crate::common::command::{Input, Validation};
use crate::common::creation::{Created, Key, stored_id, validate_key};
use crate::delivery::lanes;
use crate::operator::preview::PreviewAnswer;
use crate::operator::rejudge::{self, Rejudge, RequestPatch, below_patch};
use crate::operator::rejudge_items;
use crate::problems::difference;
use crate::reports::submissions::selection;
use crate::{InvalidField, OperationError, Outcome, Session, command, done};

/// The default of `open_max`.
pub const OPEN_DEFAULT: i32 = 1_000;
/// The maximum of `open_max`.
pub const OPEN_MAX: i32 = 100_000;

command! {
    /// A new rejudge batch.
    #[schema(as = RejudgeBatchBody)]
    pub struct CreateBatch {
        /// The submissions to act on. You must specify at least one condition, and a submission must match all of them.
        pub selection: Selection,
        /// The fields to replace in every request, as for a single rejudge. If the patch doesn't fit a request, only
        /// that item fails. If it doesn't fit any of the 200 newest requests, the batch is rejected.
        #[schema(value_type = Option<RequestPatch>)]
        pub patch: Option<Box<RawValue>>,
        /// The priority. The default is `low`, unless you specify `lane`. The priority is never lowered for a
        /// submission that's still waiting for its first verdict.
        pub priority: Option<Priority>,
        /// The lane to wait in. Use this instead of `priority`.
        pub lane: Option<String>,
        /// The reason, as free text.
        pub reason: Option<String>,
        /// The maximum number of the batch's rejudges that can be in progress concurrently. The default is 1000.
        #[schema(minimum = 1, maximum = 100_000)]
        pub open_max: Option<i32>,
        /// Run a comparison, which rejudges the submissions without changing their current verdicts. You can then
        /// review the differences and apply or cancel the batch.
        pub shadow: Option<bool>,
        /// With `shadow`, judge each submission this many times to find unstable verdicts. The default is 1. The
        /// verdict from the last run is the one that's applied.
        #[schema(minimum = 1, maximum = 20)]
        pub repeat: Option<i32>,
        /// With a `verdict` filter, also rejudge the unfinished submissions that match the other conditions, so that
        /// none of them is judged with the old tests. The default is true if you send a `patch` or use the `outdated`
        /// filter.
        pub include_queued: Option<bool>,
        /// Only show which submissions would be rejudged.
        pub dry_run: Option<bool>,
    }
}

command! {
    /// The submissions in a comparison whose new verdicts you want to apply. By default, all of them are applied.
    #[schema(as = ApplyBody)]
    pub struct ApplyBatch {
        /// The submissions that should keep their current verdict.
        pub except: Option<Vec<Uuid>>,
        /// Apply only these submissions. Use this instead of `except`.
        pub only: Option<Vec<Uuid>>,
        /// Apply a batch that's still running or is paused. Submissions that it hasn't judged yet keep their verdicts,
        /// and their copies are canceled.
        pub leave_out_unfinished: Option<bool>,
    }
}

command! {
    /// The unfinished submissions that a comparison should give up on.
    #[schema(as = CancelItemsBody)]
    pub struct CancelItems {
        /// The submissions.
        #[schema(min_items = 1, max_items = 500)]
        pub ids: Vec<Uuid>,
    }
}

#[derive(Debug)]
struct ValidBatch {
    new: NewBatch,
    patch: Option<Patch>,
    dry_run: bool,
}

/// Creates a batch. A dry run makes the same checks, and counts its submissions.
pub async fn create(
    session: Session<'_>,
    input: Input<CreateBatch>,
    key: Key,
) -> Outcome<Created<BatchRow, PreviewAnswer>> {
    let (Session { pool, tenant, by, .. }, lanes) = (session, lanes::names(session).await?);
    let ValidBatch { new, patch, dry_run } =
        input.validated(|command, validation| validate(command, key, tenant, by, &lanes, validation))?;
    let included = queued::are_included(new.include_queued, &new.selection, patch.is_some());
    // A retry gets its batch, even if the checks would refuse a new one by now.
    let is_retry = match new.idempotency_key.as_deref().filter(|_| !dry_run) {
        Some(key) => session.store(store::is_key_used(pool, tenant, key)).await?,
        None => false,
    };
    let patch = if is_retry { None } else { check(session, &new, included, patch).await? };
    if dry_run {
        // A comparison changes no verdict, and an end of its time range would hide the arrivals that it reports.
        let narrowed = match new.is_shadow {
            true => None,
            false => Some(Box::new(session.store(narrowing::until_now(pool, &new.selection)).await?)),
        };
        let (found, queued) = session.store(queued::preview_batch(pool, tenant, &new.selection, included)).await?;
        return Ok(Created::DryRun(PreviewAnswer::of(Preview { narrowed, ..found }, queued, patch)));
    }
    let id = stored_id(session.store(store::create(pool, &new)).await?, new.id, "Batch")?;
    let (mut row, is_new) = (read(session, id).await?, id == new.id);
    if is_new && row.items.waiting > 0 {
        _ = tokio::time::timeout(session.store_limit, rejudge_items::start_queued(pool, &new)).await;
        // The batch is committed, so a failure of this read is no failure of the command.
        row = read(session, id).await.unwrap_or(row);
    }
    Ok(Created::Stored { row, is_new })
}

fn validate(
    command: CreateBatch,
    key: Key,
    tenant: &str,
    by: &str,
    lanes: &[String],
    validation: &mut Validation,
) -> ValidBatch {
    let CreateBatch { selection, patch, priority, lane, reason, open_max, shadow, repeat, include_queued, dry_run } =
        command;
    let (lane, patch) = rejudge::validate(Rejudge { priority, lane, patch, reason: reason.clone() }, lanes, validation);
    validation.range("$.open_max", open_max, 1, OPEN_MAX);
    validation.range("$.repeat", repeat, 1, REPEAT_MAX);
    let (is_shadow, repeat) = (shadow.unwrap_or(false), repeat.unwrap_or(1));
    if repeat > 1 && !is_shadow {
        validation.report("$.repeat", "must be 1 unless the batch compares first; set shadow to true");
    }
    let new = NewBatch {
        id: Uuid::now_v7(),
        tenant: tenant.to_owned(),
        reason,
        created_by: by.to_owned(),
        selection: selection::validate(selection, lanes, validation),
        patch: patch.as_ref().map(|patch| patch.text.clone()),
        lane,
        open_max: open_max.unwrap_or(OPEN_DEFAULT),
        is_shadow,
        repeat,
        include_queued,
        idempotency_key: validate_key(key, validation),
    };
    ValidBatch { new, patch, dry_run: dry_run.unwrap_or(false) }
}

/// Refuses a batch whose selection would be incomplete, whose problem is deleted or unknown, or whose patch fits no
/// newest match.
async fn check(
    session: Session<'_>,
    batch: &NewBatch,
    include_queued: bool,
    patch: Option<Patch>,
) -> Outcome<Option<PatchCheck>> {
    let Session { pool, tenant, .. } = session;
    selection::require_index(session, &batch.selection).await?;
    if let Some(problem_id) = &batch.selection.problem_id {
        if session.store(deletion::prevents_rejudges(pool, tenant, problem_id)).await? {
            return Err(OperationError::NotNow(deletion::DELETED.to_owned()));
        }
        if !session.store(problems::is_known(pool, tenant, problem_id)).await? {
            let rule = "must be a problem that was uploaded or has submissions; check the spelling";
            return Err(vec![InvalidField::new("$.selection.problem_id", rule)].into());
        }
    }
    let Some(patch) = patch else { return Ok(None) };
    let check = session.store(patch_check::check(pool, tenant, &batch.selection, include_queued, patch)).await?;
    if check.fits_none() {
        return Err(below_patch(check.problems).into());
    }
    Ok(Some(check))
}

/// A batch with its progress, changes and failures.
pub async fn read(session: Session<'_>, id: Uuid) -> Outcome<BatchRow> {
    let found = session.store(store::read(session.pool, session.tenant, id)).await?;
    let mut batch = found.ok_or(OperationError::NotFound("batch"))?;
    if let Some(replaces) = &mut batch.replaces {
        difference::describe(session, &mut replaces.versions).await?;
    }
    Ok(batch)
}

/// Pauses, resumes or cancels a batch. Returns it as it is now.
pub async fn control(session: Session<'_>, id: Uuid, control: Control) -> Outcome<BatchRow> {
    done(session.store(store::control(session.pool, session.tenant, id, control, session.by)).await?, "batch")?;
    read(session, id).await
}

/// Starts to apply the verdicts of a comparison. Returns it as it is now.
pub async fn apply(session: Session<'_>, id: Uuid, input: Input<ApplyBatch>) -> Outcome<BatchRow> {
    let ApplyBatch { except, only, leave_out_unfinished } = input.validated(|command, validation| {
        if command.except.is_some() && command.only.is_some() {
            validation.report("$.only", "cannot be combined with except; give one of them");
        }
        command
    })?;
    let choice = only.as_deref().map_or(Choice::Except(except.as_deref().unwrap_or_default()), Choice::Only);
    let unfinished = if leave_out_unfinished == Some(true) { Unfinished::LeaveOut } else { Unfinished::Refuse };
    let Session { pool, tenant, by, .. } = session;
    done(session.store(store::shadows::apply(pool, tenant, id, choice, unfinished, by)).await?, "batch")?;
    read(session, id).await
}

/// Cancels unfinished items of a comparison, which goes on without them. Returns it as it is now.
pub async fn cancel_items(session: Session<'_>, id: Uuid, input: Input<CancelItems>) -> Outcome<BatchRow> {
    let ids = input.validated(|command, validation| {
        validation.count("$.ids", Some(command.ids.as_slice()), TOGETHER_MAX);
        command.ids
    })?;
    let Session { pool, tenant, by, .. } = session;
    done(session.store(store::unfinished::cancel_items(pool, tenant, id, &ids, by)).await?, "batch")?;
    read(session, id).await
}

/// A page of a batch's submissions.
pub async fn items(
    session: Session<'_>,
    id: Uuid,
    filter: &ItemFilter,
    after: Option<Uuid>,
    limit: i64,
) -> Outcome<Vec<Item>> {
    let rows = session.store(store::items::list(session.pool, session.tenant, id, filter, after, limit)).await?;
    if rows.is_empty() {
        require_batch(session, id).await?;
    }
    Ok(rows)
}

/// A page of the submissions whose verdict a batch changed, would change, or found to be unstable.
pub async fn differences(
    session: Session<'_>,
    id: Uuid,
    filter: &DifferenceFilter,
    after: Option<Uuid>,
    limit: i64,
) -> Outcome<Vec<Difference>> {
    let rows = session.store(store::differences::list(session.pool, session.tenant, id, filter, after, limit)).await?;
    if rows.is_empty() {
        require_batch(session, id).await?;
    }
    Ok(rows)
}

/// Tells an unknown batch from one without matches.
async fn require_batch(session: Session<'_>, id: Uuid) -> Outcome<()> {
    let state = session.store(store::state(session.pool, session.tenant, id)).await?;
    state.map(drop).ok_or(OperationError::NotFound("batch"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::command::Command;

    fn validated(text: &str) -> Result<ValidBatch, Vec<String>> {
        let raw: Box<RawValue> = serde_json::from_str(text).expect("JSON");
        let lanes = ["contest", "default", "rejudge"].map(str::to_owned);
        CreateBatch::read(&raw)
            .validated(|command, validation| validate(command, Ok(None), "tenant", "ann", &lanes, validation))
            .map_err(|problems| problems.into_iter().map(|problem| problem.path).collect())
    }

    fn refused(text: &str) -> Vec<String> {
        validated(text).expect_err("refused")
    }

    #[test]
    fn every_problem_of_a_batch_is_listed() {
        let text = r#"{"selection":{"ids":[],"verdict":"fine","state":"lost","from":"today","more":1,"scope":{"club":"x"}},
                       "patch":{"judge":{}},"lane":"none","open_max":0,"dry_run":"yes"}"#;
        let expected = [
            "$.selection.more",
            "$.selection.scope.club",
            "$.selection.from",
            "$.selection.ids",
            "$.selection.verdict",
            "$.selection.state",
            "$.patch",
            "$.lane",
            "$.open_max",
            "$.dry_run",
        ];
        assert_eq!(refused(text), expected);
    }

    #[test]
    fn a_batch_requires_a_condition() {
        for text in [r#"{"selection":{}}"#, r#"{"selection":{"scope":{}}}"#, "{}"] {
            assert_eq!(refused(text), ["$.selection"], "{text}");
        }
    }

    #[test]
    fn a_range_of_time_may_end_in_any_year() {
        assert!(validated(r#"{"selection":{"from":"0001-01-01T00:00:00Z","to":"9999-12-31T00:00:00Z"}}"#).is_ok());
    }

    #[test]
    fn a_priority_stands_for_a_lane() {
        for (priority, lane) in [("high", "contest"), ("normal", "default"), ("low", "rejudge")] {
            let text = format!(r#"{{"selection":{{"problem_id":"p"}},"priority":"{priority}"}}"#);
            assert_eq!(validated(&text).expect("valid").new.lane, lane);
        }
        assert_eq!(refused(r#"{"selection":{"problem_id":"p"},"priority":"urgent"}"#), ["$.priority"]);
        assert_eq!(refused(r#"{"selection":{"problem_id":"p"},"priority":"high","lane":"rejudge"}"#), ["$.priority"]);
    }

    #[test]
    fn omitted_fields_have_defaults() {
        let ValidBatch { new, patch, dry_run } = validated(r#"{"selection":{"problem_id":"p"}}"#).expect("valid");
        assert_eq!((new.lane.as_str(), new.open_max, dry_run), ("rejudge", 1_000, false));
        assert!(patch.is_none() && new.reason.is_none());
    }
}
