//! Jobs that the controller has lost: found by the times of `protocol::controller::lost`, then sent again or parked.

use std::time::Duration;

use diesel::sql_types::{Array, Bool, Integer, Nullable, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, RunQueryDsl};
use uuid::Uuid;

use crate::protocol::controller::lost::Lost;
use crate::protocol::controller::{Model, Time};
use crate::protocol::model::Cause;
use crate::protocol::retry::Backoff;
use crate::protocol::submission::Budget;
use crate::protocol::{Generation, JudgeId, SubmissionId};
use crate::store::controller::in_flight::jobs;
use crate::store::outbox::milliseconds;
use crate::store::statement::{command, statement};
use crate::store::transitions::{self, BudgetChange, Park, Requeue};
use crate::store::{Pool, StoreResult};

/// A job to be given up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Job {
    /// Its attempt.
    pub judge_id: JudgeId,
    /// Of which submission.
    pub submission: SubmissionId,
    /// Of which generation.
    pub generation: Generation,
    /// Does the attempt count against the submission?
    pub is_counted: bool,
}

impl Job {
    fn new((judge_id, submission, generation): (Uuid, Uuid, i32), is_counted: bool) -> Job {
        Job {
            judge_id: JudgeId(judge_id),
            submission: SubmissionId(submission),
            generation: Generation(generation),
            is_counted,
        }
    }
}

/// A POST without an answer has ended a minute after it began. Most jobs call back within two seconds, and are spared the write.
///
/// After a failover the clock may have jumped back: no deadline stays further off than the longest, and no time in the future.
const MARK: &str = concat!(
    "with found as materialized (
        select * from (
            select judge_id, started_at > clock_timestamp() + interval '1 minute'
                       or deadline_at > clock_timestamp() + $2 * interval '1 ms' + interval '1 minute' as is_ahead,
                   overtaken_at is null and progress_at is null and coalesce(answered_at, started_at + interval '1 minute') < $1
                       and started_at < clock_timestamp() - interval '2 seconds' as is_overtaken
            from ", jobs!(), " job) job
        where is_ahead or is_overtaken
    )
    update judge_attempts a
    set overtaken_at = case when found.is_overtaken then clock_timestamp() end,
        deadline_at = least(a.deadline_at, clock_timestamp() + $2 * interval '1 ms'),
        started_at = least(a.started_at, clock_timestamp()),
        answered_at = case when a.answered_at is not null then least(a.answered_at, clock_timestamp()) end
    from found
    where a.judge_id = found.judge_id and a.judge_id = any(array(
        select judge_id from judge_attempts where judge_id = any(array(select judge_id from found)) for no key update skip locked))"
);

/// Notes which jobs a later one has overtaken. `ceiling` is the longest deadline.
pub async fn mark_overtaken(pool: &Pool, model: &Model, ceiling: Duration) -> StoreResult<()> {
    command(MARK)
        .bind::<Nullable<Timestamptz>, _>(model.started_until)
        .bind::<Integer, _>(milliseconds(ceiling))
        .execute(&mut pool.get().await?)
        .await?;
    Ok(())
}

/// Where judgers send no updates (`$4` is false), an overtaken job may be running: it gets the time for that. A withdrawn job is not
/// sent again, so its deadline is enough.
const FIND: &str = concat!(
    "select judge_id, submission_id, generation, started_at, is_proven
    from (select *, coalesce(state <> 'ambiguous' and answered_at < $3, false) as is_proven from ",
    jobs!(),
    " job) job
    where submission_id <> all($5)
      and (is_proven
           or progress_at is not null and deadline_at < $2
           or progress_at is null and overtaken_at < $1
              and ($4 or overtaken_at + coalesce(running_limit_ms, 0) * interval '1 ms' < clock_timestamp())
           or finished_at is not null and deadline_at < clock_timestamp())
    order by deadline_at limit $6"
);

/// Up to `limit` lost jobs, without those of the submissions in `aside`.
pub async fn find(pool: &Pool, model: &Model, lost: Lost, aside: &[SubmissionId], limit: i32) -> StoreResult<Vec<Job>> {
    let rows: Vec<((Uuid, Uuid, i32), Time, bool)> =
        statement::<((SqlUuid, SqlUuid, Integer), Timestamptz, Bool)>(FIND)
            .bind::<Nullable<Timestamptz>, _>(lost.overtaken_before)
            .bind::<Nullable<Timestamptz>, _>(lost.deadline_before)
            .bind::<Nullable<Timestamptz>, _>(lost.accepted_before)
            .bind::<Bool, _>(model.reserve.has_updates())
            .bind::<Array<SqlUuid>, _>(aside.iter().map(|submission| submission.0).collect::<Vec<_>>())
            .bind::<Integer, _>(limit)
            .load(&mut pool.get().await?)
            .await?;
    Ok(rows
        .into_iter()
        .map(|(ids, sent_at, is_proven)| Job::new(ids, !is_proven && model.is_available_since(sent_at)))
        .collect())
}

/// The live attempt that has been overdue longest. One that is being sent is left to its sender for a minute more. One that has not
/// started is not overdue while it may wait for a job that is still in time.
pub async fn most_overdue(pool: &Pool) -> StoreResult<Option<Job>> {
    let sql = "select judge_id, submission_id, generation from judge_attempts
               where finished_at is null and deadline_at < clock_timestamp() - (state = 'sending')::int * interval '1 minute'
                 and (progress_at is not null or not exists (
                     select 1 from judge_attempts running
                     where running.finished_at is null and running.progress_at is not null and running.deadline_at > clock_timestamp()))
               order by deadline_at limit 1";
    let mut rows = statement::<(SqlUuid, SqlUuid, Integer)>(sql).load(&mut pool.get().await?).await?;
    Ok(rows.pop().map(|ids| Job::new(ids, false)))
}

/// Is a job that was sent after `since` still in time? Then it serves as the probe.
pub async fn has_probe(pool: &Pool, since: Option<Time>) -> StoreResult<bool> {
    let sql = "select exists (select 1 from judge_attempts where finished_at is null and started_at > $1 and deadline_at > clock_timestamp())";
    Ok(statement::<Bool>(sql).bind::<Nullable<Timestamptz>, _>(since).get_result(&mut pool.get().await?).await?)
}

/// A row that another transaction has locked is left to the next pass.
const LOCK: &str = "
    select a.judge_id, s.attempts_used from judge_attempts a join submissions s on s.id = a.submission_id
    where a.judge_id = any($1) and s.id = any($2) and a.state in ('sending', 'accepted', 'ambiguous')
      and s.state in ('pending', 'judging') and s.generation = a.generation
    for update of s, a skip locked";

/// Gives jobs up: their submissions are due again within the budget, and parked beyond it. Returns how many submissions that were.
///
/// Errors: `Refused` when the rows of at least one job break a rule; give them up one by one to find it.
pub async fn give_up(pool: &Pool, jobs: &[Job], budget: Budget, backoff: Backoff, random: f64) -> StoreResult<usize> {
    let judge_ids: Vec<Uuid> = jobs.iter().map(|job| job.judge_id.0).collect();
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let locked: Vec<(Uuid, i32)> = statement::<(SqlUuid, Integer)>(LOCK)
                .bind::<Array<SqlUuid>, _>(&judge_ids)
                .bind::<Array<SqlUuid>, _>(jobs.iter().map(|job| job.submission.0).collect::<Vec<_>>())
                .load(connection)
                .await?;
            let (mut counted, mut uncounted, mut again, mut parks) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
            for (judge_id, used) in &locked {
                let Some(job) = jobs.iter().find(|job| job.judge_id.0 == *judge_id) else { continue };
                let (submission, used) = (job.submission.0, used.unsigned_abs());
                if !job.is_counted {
                    uncounted.push(*judge_id);
                    again.extend(Requeue::at_once(&[submission], Cause::Deadline, BudgetChange::Refund));
                } else if used < budget.attempts_max {
                    counted.push(*judge_id);
                    let retry = backoff.counted_retry(used, budget.attempts_max, random);
                    again.push(Requeue { submission, cause: Cause::Deadline, budget: BudgetChange::Keep, retry });
                } else {
                    parks.push(park(job));
                }
            }
            transitions::close_attempts(connection, &counted, "deadline").await?;
            transitions::close_attempts(connection, &uncounted, "probe").await?;
            transitions::requeue(connection, &again).await?;
            transitions::park(connection, &parks).await?;
            transitions::forget_withdrawn(connection, &judge_ids).await?;
            Ok(locked.len())
        })
        .await
}

fn park(job: &Job) -> Park {
    Park {
        submission: job.submission,
        generation: job.generation,
        boundary: "Reconciler",
        cause_class: "attempt_budget_spent".to_owned(),
        summary: "no result of its last attempt came, although later jobs were judged",
        message: format!("no result of its last attempt {} came, although later jobs were judged", job.judge_id),
        event_id: None,
    }
}
