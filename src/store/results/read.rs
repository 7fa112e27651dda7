//! What a batch of finishes is decided by: its submissions, under their row locks, their attempts, and the model of the controller.

use std::collections::HashMap;
use std::time::Duration;

use diesel::sql_types::{Array, Binary, Bool, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use super::Incoming;
use crate::protocol::controller::limit::Start;
use crate::protocol::controller::{Model, Time, elapsed};
use crate::protocol::heng::request::JudgeRequest;
use crate::protocol::submission::{AttemptState, Standing};
use crate::protocol::{Generation, Verdict};
use crate::store::statement::{command, statement};
use crate::store::{StoreError, StoreResult, controller};

/// What the row lock shows of a submission, as far as its verdict needs it.
pub(in crate::store) struct Row {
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
}

pub(super) struct AttemptRow {
    pub(super) state: AttemptState,
    pub(super) finish_hash: Option<Vec<u8>>,
}

/// Its text is nobody else's, so that a connection knows it as soon as it knows the reads: it would send those first that it knows.
const LOCK: &str = "select judged.id from submissions judged where judged.id = any($1) order by judged.id for update";

const READ_SUBMISSIONS: &str = "
    select s.id, s.tenant, s.external_id, s.user_id, s.problem_id, s.contest_id, s.course_id,
           s.state, s.generation, s.last_generation, s.attempts_used, s.rescues_used, s.counted_verdict, s.last_sequence,
           r.case_count, case when r.case_count is null then r.body end,
           exists (select 1 from dead_letters l where l.submission_id = s.id and l.resolved_by is null)
               or s.id in (select aggregate_id from outbox_events where quarantined_at is not null),
           s.excluded_at is not null
    from submissions s
    left join judge_requests r on r.submission_id = s.id and r.generation = s.generation
    where s.id = any($1)";

type SubmissionTypes = (
    (SqlUuid, Text, Nullable<Text>, Text, Text, Nullable<Text>, Nullable<Text>),
    (Text, Integer, Integer, Integer, Integer, Nullable<Text>, diesel::sql_types::BigInt),
    (Nullable<Integer>, Nullable<Text>, Bool, Bool),
);
type SubmissionRow = (
    (Uuid, String, Option<String>, String, String, Option<String>, Option<String>),
    (String, i32, i32, i32, i32, Option<String>, i64),
    (Option<i32>, Option<String>, bool, bool),
);

const READ_ATTEMPTS: &str = "
    select judge_id, state, finish_hash,
           case when progress_at is null and finish_hash is null and event_id is not null then started_at end, answered_at
    from judge_attempts where judge_id = any($1)";

pub(super) type Read = (HashMap<Uuid, Row>, HashMap<Uuid, AttemptRow>, Model, Vec<Start>);

/// Locks first, reads with a newer snapshot; all statements travel together.
pub(super) async fn lock_and_read(shared: &AsyncPgConnection, incoming: &[Incoming]) -> StoreResult<Read> {
    let ids: Vec<Uuid> = incoming.iter().map(|one| one.submission.0).collect();
    let judge_ids: Vec<Uuid> = incoming.iter().map(|one| one.judge_id.0).collect();
    type AttemptTypes = ((SqlUuid, Text, Nullable<Binary>), Nullable<Timestamptz>, Nullable<Timestamptz>);
    // The lock is sent first whatever the runtime does: `join!` would otherwise begin each poll with another one.
    let (lock, rows, attempts, model) = tokio::join!(
        biased;
        command(LOCK).bind::<Array<SqlUuid>, _>(&ids).execute(&mut &*shared),
        statement::<SubmissionTypes>(READ_SUBMISSIONS)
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
        (case_count, body, needs_operator, is_excluded),
    ) = row;
    let unknown = || StoreError::Refused(format!("submission {id} has a word this version does not know"));
    let standing = Standing {
        state: state.parse().map_err(|_| unknown())?,
        generation: Generation(generation),
        last_generation: Generation(last_generation),
        attempts_used: attempts_used.unsigned_abs(),
        rescues_used: rescues_used.unsigned_abs(),
    };
    let counted = counted.map(|word| word.parse().map_err(|_| unknown())).transpose()?;
    // A row written by SQL has no facts; an unreadable one can never be accepted.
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
    };
    Ok((id, row))
}

fn attempt_row((judge_id, state, finish_hash): (Uuid, String, Option<Vec<u8>>)) -> StoreResult<(Uuid, AttemptRow)> {
    let state = state
        .parse()
        .map_err(|_| StoreError::Refused(format!("attempt {judge_id} has a state this version does not know")))?;
    Ok((judge_id, AttemptRow { state, finish_hash }))
}
