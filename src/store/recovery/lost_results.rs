//! Finishes that were confirmed to the controller and then lost by PostgreSQL. The controller will not repeat them, so their
//! submissions are judged again without waiting for a deadline.

use diesel::sql_types::{Array, BigInt, Bool, Integer, Nullable, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, RunQueryDsl};
use uuid::Uuid;

use crate::protocol::model::Cause;
use crate::protocol::{Generation, JudgeId, SubmissionId};
use crate::store::statement::{command, statement};
use crate::store::transitions::{self, BudgetChange, Requeue};
use crate::store::{Pool, StoreResult};

/// A finish that was answered with 2xx.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Confirmed {
    /// Of which submission.
    pub submission: SubmissionId,
    /// Of which generation.
    pub generation: Generation,
    /// Of which attempt.
    pub judge_id: JudgeId,
    /// It went to Redis, so its absence does not prove that PostgreSQL lost anything.
    pub was_buffered: bool,
}

const LOCK: &str =
    "select id from submissions where id = any($1) and state in ('pending', 'judging') order by id for update";

/// The submissions whose finish has left no result, with their live attempt. Judge ids sort by time: a submission with a later
/// attempt has been sent again already.
const OPEN_AGAIN: &str = "
    select distinct on (s.id) s.id,
           (select a.judge_id from judge_attempts a where a.submission_id = s.id and a.purpose = 'live' and a.finished_at is null),
           f.was_buffered
    from unnest($1::uuid[], $2::int[], $3::uuid[], $4::bool[]) as f (id, generation, judge_id, was_buffered)
    join submissions s on s.id = f.id and s.generation = f.generation
    where s.id = any($5)
      and not exists (select 1 from results r where r.judge_id = f.judge_id offset 0)
      and not exists (
          select 1 from judge_attempts a
          where a.submission_id = s.id and (a.judge_id > f.judge_id or a.judge_id = f.judge_id and a.finished_at is not null) offset 0)
    order by s.id";

/// Such an intent was published in the lost time, and its deduplication key would suppress it now.
const SUPERSEDE: &str = "
    update outbox_events
    set superseded_at = clock_timestamp(), claimed_by = null, claim_until = null, claim_fence = claim_fence + 1
    where aggregate_id = any($1) and destination <> 'events'
      and published_at is null and superseded_at is null and quarantined_at is null";

/// Makes the submissions due that are open again despite these finishes, and returns how many. It costs them no attempt.
pub async fn requeue(pool: &Pool, loss: Uuid, finishes: &[Confirmed]) -> StoreResult<usize> {
    let ids: Vec<Uuid> = finishes.iter().map(|finish| finish.submission.0).collect();
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let locked: Vec<Uuid> = statement::<SqlUuid>(LOCK).bind::<Array<SqlUuid>, _>(&ids).load(connection).await?;
            let open: Vec<(Uuid, Option<Uuid>, bool)> = statement::<(SqlUuid, Nullable<SqlUuid>, Bool)>(OPEN_AGAIN)
                .bind::<Array<SqlUuid>, _>(&ids)
                .bind::<Array<Integer>, _>(finishes.iter().map(|finish| finish.generation.0).collect::<Vec<_>>())
                .bind::<Array<SqlUuid>, _>(finishes.iter().map(|finish| finish.judge_id.0).collect::<Vec<_>>())
                .bind::<Array<Bool>, _>(finishes.iter().map(|finish| finish.was_buffered).collect::<Vec<_>>())
                .bind::<Array<SqlUuid>, _>(&locked)
                .load(connection)
                .await?;
            if open.is_empty() {
                return Ok(0);
            }
            let (judging, attempts): (Vec<Uuid>, Vec<Uuid>) =
                open.iter().filter_map(|(id, live, _)| Some((*id, (*live)?))).unzip();
            let pending: Vec<Uuid> = open.iter().filter(|(_, live, _)| live.is_none()).map(|(id, ..)| *id).collect();
            command(SUPERSEDE).bind::<Array<SqlUuid>, _>(&pending).execute(connection).await?;
            // As for any lost job that is not the submission's fault.
            transitions::close_attempts(connection, &attempts, "probe").await?;
            let mut again = Requeue::at_once(&judging, Cause::Deadline, BudgetChange::Refund);
            again.extend(Requeue::at_once(&pending, Cause::Loss, BudgetChange::Keep));
            let due = transitions::requeue(connection, &again).await?;
            command("update data_losses set resent = resent + $2, is_confirmed = is_confirmed or $3 where id = $1")
                .bind::<SqlUuid, _>(loss)
                .bind::<BigInt, _>(i64::try_from(due).unwrap_or_default())
                .bind::<Bool, _>(open.iter().any(|(.., was_buffered)| !was_buffered))
                .execute(connection)
                .await?;
            Ok(due)
        })
        .await
}
