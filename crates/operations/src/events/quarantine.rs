//! Repairing and skipping outbox rows that cannot be published.

use judge_relay_store::audit::Answered;
use judge_relay_store::events::quarantine::{self as store, Repair, Skip, TOGETHER_MAX};
use serde::Serialize;
use serde_json::value::RawValue;
use utoipa::ToSchema;
use uuid::Uuid;

use crate::common::command::Input;
use crate::{InvalidField, Outcome, Session, command, done};

command! {
    /// A replacement payload.
    #[schema(as = RepairBody)]
    pub struct RepairRow {
        /// The new payload. For a submission, it must match the row's tenant, submission, generation and sequence, as
        /// well as the current verdict.
        #[schema(value_type = Object)]
        pub payload: Box<RawValue>,
        /// The reason, as free text.
        pub reason: Option<String>,
    }
}

/// The result of a repair.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct RepairAnswer {
    /// The row.
    pub event_id: Uuid,
    /// Always `repaired`. The row is requeued in its original order, followed by the rows that it was blocking.
    pub outcome: &'static str,
}

/// Replaces the payload of a quarantined row, which is then due again in its original order.
pub async fn repair(session: Session<'_>, event_id: Uuid, input: Input<RepairRow>) -> Outcome<RepairAnswer> {
    let RepairRow { payload, reason } = input.validated(|command, validation| {
        validation.id("$.reason", command.reason.as_deref());
        command
    })?;
    let Session { tenant, by, .. } = session;
    let repair = Repair { tenant, by, event_id, payload: payload.get(), reason: reason.as_deref() };
    let below = |problem| InvalidField::below("$.payload", problem);
    let repaired = session.store(store::repair(session.pool, &repair)).await?;
    done(repaired.map_err(|problems| problems.into_iter().map(below).collect::<Vec<_>>())?, "outbox row")?;
    Ok(RepairAnswer { event_id, outcome: "repaired" })
}

command! {
    /// The rows to select.
    #[schema(as = SkipBody)]
    pub struct SkipRows {
        /// The IDs of up to 500 rows.
        #[schema(max_items = 500)]
        pub ids: Vec<Uuid>,
        /// The reason, as free text.
        pub reason: String,
        /// Show the outcome for each item without changing anything.
        pub dry_run: Option<bool>,
    }
}

/// The outcome for the rows.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct SkipAnswer {
    /// True if this was a dry run.
    pub dry_run: bool,
    /// The number of rows that were skipped, or that would be in a dry run.
    pub skipped: usize,
    /// The outcome for each row.
    pub items: Vec<SkippedRow>,
}

/// The outcome for one row.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct SkippedRow {
    /// The row.
    pub event_id: Uuid,
    /// `skipped` (`found` in a dry run), `refused` or `not_found`.
    #[schema(example = "skipped")]
    pub outcome: &'static str,
    /// Why it was rejected.
    pub reason: Option<String>,
}

/// Skips quarantined rows for good, which unblocks later events of their submissions.
pub async fn skip(session: Session<'_>, input: Input<SkipRows>) -> Outcome<SkipAnswer> {
    let (ids, reason, dry_run) = input.validated(|SkipRows { ids, reason, dry_run }, validation| {
        validation.count("$.ids", Some(&ids[..]), TOGETHER_MAX);
        validation.id("$.reason", Some(&reason));
        (ids, reason, dry_run == Some(true))
    })?;
    let skip = Skip { tenant: session.tenant, by: session.by, reason: &reason, dry_run };
    let answers = session.store(store::skip(session.pool, &ids, &skip)).await?;
    let skipped = answers.iter().filter(|answer| **answer == Answered::Done(())).count();
    let item = |(event_id, answer)| {
        let (outcome, reason) = match answer {
            Answered::Done(()) if dry_run => ("found", None),
            Answered::Done(()) => ("skipped", None),
            Answered::Refused(reason) => ("refused", Some(reason)),
            Answered::Missing => ("not_found", None),
        };
        SkippedRow { event_id, outcome, reason }
    };
    Ok(SkipAnswer { dry_run, skipped, items: ids.into_iter().zip(answers).map(item).collect() })
}
