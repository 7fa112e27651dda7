//! What follows from the list of jobs in the status of `judge-relay judger`.

use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::judger_status::{JobState, JudgerStatus};
use uuid::Uuid;

use crate::db::sql::{sql, sql_file};
use crate::delivery::transitions;
use crate::{Pool, StoreResult};

/// Keeps jobs that wait for a slot, or for the way of their result to be repaired, from counting as lost or overdue.
pub(super) async fn confirm_waiting(connection: &mut AsyncPgConnection, status: &JudgerStatus) -> StoreResult<()> {
    let ids_of = |states: &[JobState]| -> Vec<Uuid> {
        status.jobs.iter().filter(|job| states.contains(&job.state)).map(|job| job.id).collect()
    };
    let waiting = ids_of(&[JobState::Queued, JobState::Blocked]);
    let undelivered = if status.cannot_deliver() { ids_of(&[JobState::Undelivered]) } else { Vec::new() };
    if !waiting.is_empty() || !undelivered.is_empty() {
        sql_file!("listed_jobs_confirm.sql", waiting = &waiting, undelivered = &undelivered)
            .execute(connection)
            .await?;
    }
    Ok(())
}

/// Those of these jobs whose result can no longer count.
pub async fn obsolete(pool: &Pool, judge_ids: &[Uuid]) -> StoreResult<Vec<Uuid>> {
    let find = sql_file!("listed_jobs_obsolete.sql", judge_ids);
    Ok(find.load(&mut pool.get().await?).await?)
}

/// Those of these jobs that the service has given up. A replaced judger must leave its slots to their next attempts.
pub async fn closed(pool: &Pool, judge_ids: &[Uuid]) -> StoreResult<Vec<Uuid>> {
    let find =
        sql!("select judge_id from judge_attempts where judge_id = any({judge_ids}) and state = 'closed'", judge_ids);
    Ok(find.load(&mut pool.get().await?).await?)
}

/// The judger has dropped these jobs, so they no longer count as in flight.
pub async fn forget(pool: &Pool, judge_ids: &[Uuid]) -> StoreResult<()> {
    transitions::forget_withdrawn(&mut *pool.get().await?, judge_ids).await
}
