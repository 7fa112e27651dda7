//! Reads what the decisions for a batch of finishes need: the locked submissions, their attempts and the controller's
//! model.

use std::collections::HashMap;
use std::time::Duration;

use diesel::sql_types::{Array, Binary, Bool, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::controller::limit::Start;
use judge_relay_protocol::controller::{Model, Time, elapsed};
use judge_relay_protocol::heng::request::JudgeRequest;
use judge_relay_protocol::submission::{AttemptState, Standing};
use judge_relay_protocol::{Generation, Verdict};
use uuid::Uuid;

use super::Incoming;
use crate::statement::{command, statement};
use crate::{StoreError, StoreResult, controller, cutover};

/// The fields of a locked submission that its verdict needs.
pub struct Row {
    pub tenant: String,
    pub external_id: Option<String>,
    pub user_id: String,
    pub problem_id: String,
    pub contest_id: Option<String>,
    pub course_id: Option<String>,
    pub standing: Standing,
    pub counted: Option<Verdict>,
    pub last_sequence: i64,
    pub case_count: u32,
    pub is_excluded: bool,
    /// Does it have an open dead letter or a quarantined row?
    pub needs_operator: bool,
    /// Which failing case decides; empty: the first.
    pub verdict_order: Vec<Verdict>,
}

pub(super) struct AttemptRow {
    pub(super) state: AttemptState,
    pub(super) finish_hash: Option<Vec<u8>>,
}

/// No other statement may have this text, so that a connection prepares it together with the reads. Prepared statements
/// are sent first, and the reads must not overtake the lock.
const LOCK: &str = "select judged.id from submissions judged where judged.id = any($1) order by judged.id for update";

type SubmissionTypes = (
    (SqlUuid, Text, Nullable<Text>, Text, Text, Nullable<Text>, Nullable<Text>),
    (Text, Integer, Integer, Integer, Integer, Nullable<Text>, diesel::sql_types::BigInt),
    (Nullable<Integer>, Nullable<Text>, Bool, Bool, Nullable<Array<Text>>),
);
type SubmissionRow = (
    (Uuid, String, Option<String>, String, String, Option<String>, Option<String>),
    (String, i32, i32, i32, i32, Option<String>, i64),
    (Option<i32>, Option<String>, bool, bool, Option<Vec<String>>),
);

const READ_ATTEMPTS: &str = "
    select judge_id, state, finish_hash,
           case when progress_at is null and finish_hash is null and event_id is not null then started_at end, answered_at
    from judge_attempts where judge_id = any($1)";

pub(super) type Read = (HashMap<Uuid, Row>, HashMap<Uuid, AttemptRow>, Model, Vec<Start>);

/// Locks, and then reads with a newer snapshot. All statements are pipelined.
pub(super) async fn lock_and_read(shared: &AsyncPgConnection, incoming: &[Incoming]) -> StoreResult<Read> {
    let ids: Vec<Uuid> = incoming.iter().map(|one| one.submission.0).collect();
    let judge_ids: Vec<Uuid> = incoming.iter().map(|one| one.judge_id.0).collect();
    type AttemptTypes = ((SqlUuid, Text, Nullable<Binary>), Nullable<Timestamptz>, Nullable<Timestamptz>);
    // `biased` sends the lock first. Without it, `join!` rotates the order in which it polls.
    let (lock, rows, attempts, model) = tokio::join!(
        biased;
        command(LOCK).bind::<Array<SqlUuid>, _>(&ids).execute(&mut &*shared),
        statement::<SubmissionTypes>(include_str!("read_submissions.sql"))
            .bind::<Array<SqlUuid>, _>(&ids)
            .load::<SubmissionRow>(&mut &*shared),
        statement::<AttemptTypes>(READ_ATTEMPTS)
            .bind::<Array<SqlUuid>, _>(&judge_ids)
            .load::<((Uuid, String, Option<Vec<u8>>), Option<Time>, Option<Time>)>(&mut &*shared),
        controller::read_in(shared),
    );
    lock?;
    let rows = rows?.into_iter().map(submission_row).collect::<StoreResult<_>>()?;
    let (attempts, (model, now)) = (attempts?, model?);
    let starts = attempts
        .iter()
        .filter_map(|((judge_id, ..), sent_at, answered_at)| {
            Some(Start {
                judge_id: *judge_id,
                sent_at: (*sent_at)?,
                waited: elapsed(answered_at.unwrap_or(now), now),
                since_finish: Duration::ZERO,
            })
        })
        .collect();
    let attempts = attempts.into_iter().map(|row| attempt_row(row.0)).collect::<StoreResult<_>>()?;
    Ok((rows, attempts, model, starts))
}

fn submission_row(row: SubmissionRow) -> StoreResult<(Uuid, Row)> {
    let (
        (id, tenant, external_id, user_id, problem_id, contest_id, course_id),
        (state, generation, last_generation, attempts_used, rescues_used, counted, last_sequence),
        (case_count, body, needs_operator, is_excluded, verdict_order),
    ) = row;
    let unknown =
        || StoreError::Refused(format!("submission {id} has a state or verdict that this version does not know"));
    let standing = Standing {
        state: state.parse().map_err(|_| unknown())?,
        generation: Generation(generation),
        last_generation: Generation(last_generation),
        attempts_used: attempts_used.unsigned_abs(),
        rescues_used: rescues_used.unsigned_abs(),
    };
    let counted = counted.map(|name| name.parse().map_err(|_| unknown())).transpose()?;
    // A request that was written through SQL may have no case count. If it is unreadable too, it can never be
    // `accepted`.
    let from_body = || body.and_then(|body| JudgeRequest::read(&body).ok()).map_or(u32::MAX, |read| read.facts.cases);
    let case_count = case_count.map_or_else(from_body, i32::unsigned_abs);
    let row = Row {
        tenant,
        external_id,
        user_id,
        problem_id,
        contest_id,
        course_id,
        standing,
        counted,
        last_sequence,
        case_count,
        is_excluded,
        needs_operator,
        verdict_order: cutover::stored_order(verdict_order),
    };
    Ok((id, row))
}

fn attempt_row((judge_id, state, finish_hash): (Uuid, String, Option<Vec<u8>>)) -> StoreResult<(Uuid, AttemptRow)> {
    let state = state
        .parse()
        .map_err(|_| StoreError::Refused(format!("attempt {judge_id} has a state this version does not know")))?;
    Ok((judge_id, AttemptRow { state, finish_hash }))
}
