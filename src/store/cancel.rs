//! Cancel: a submission, or a rejudge of one, is withdrawn before its verdict. Nothing is counted, nothing that stands is touched.

use std::collections::HashMap;

use diesel::sql_types::{Array, Integer, Text, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use super::operator::audit::{self, Action, DONE};
use super::operator::{Answered, LockedSubmission};
use super::statement::command;
use super::{Pool, StoreError, StoreResult, transitions};
use crate::protocol::submission::operator::{self, Cancelled};
use crate::protocol::{Generation, SubmissionId};

/// What a cancel did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Withdrawn {
    /// The generation that will not be judged.
    pub generation: Generation,
    /// What is left.
    pub left: Cancelled,
}

/// The state changes, and the judge's consumers get the event.
const CANCEL: &str = "
    with asked as (
        select * from unnest($1::uuid[], $2::text[], $3::int[], $4::int[], $5::uuid[])
            as asked (id, state, generation, withdrawn, event_id)
    ), cancelled as (
        update submissions s
        set state = a.state, generation = a.generation, updated_at = clock_timestamp(), last_sequence = s.last_sequence + 1
        from asked a where s.id = a.id and s.generation = a.withdrawn and s.state in ('pending', 'judging', 'parked')
        returning s.id, s.last_sequence, s.tenant, s.external_id, s.state, s.verdict, s.verdict_generation, a.withdrawn, a.event_id
    )
    insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, superseded_at,
                               payload)
    select event_id, id, last_sequence, withdrawn, 'events', 'SubmissionCancelled', 'cancelled',
           case when tenant like '~shadow:%' then clock_timestamp() end,
           jsonb_build_object('tenant', tenant, 'submission_id', id, 'external_id', external_id, 'generation', withdrawn,
                              'sequence', last_sequence, 'state', state, 'standing_verdict', verdict,
                              'standing_verdict_generation', verdict_generation)
    from cancelled";

/// So many submissions are cancelled in one transaction.
pub const TOGETHER_MAX: usize = 500;

/// Cancels a submission of the tenant and writes down who did it.
pub async fn cancel(pool: &Pool, tenant: &str, id: SubmissionId, by: &str) -> StoreResult<Answered<Withdrawn>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let Some((found, answered)) = withdraw(connection, tenant, &[id], by).await?.remove(&id) else {
                return Ok(Answered::Missing);
            };
            let outcome = match &answered {
                Answered::Refused(reason) => reason,
                _ => DONE,
            };
            let details = serde_json::json!({
                "tenant": tenant, "generation": found.standing.generation, "state_before": found.standing.state.as_str(),
                "count": i32::from(outcome == DONE),
            });
            let action = Action { actor: by, action: "submission.cancel", target: &id.to_string(), outcome, details };
            audit::record(connection, &action).await?;
            Ok(answered)
        })
        .await
}

/// Cancels submissions of the tenant together, [`TOGETHER_MAX`] at most, and writes down who did it to what `target` says. The answers
/// are in the order of `ids`.
pub async fn cancel_many(
    pool: &Pool,
    tenant: &str,
    ids: &[SubmissionId],
    by: &str,
    target: &str,
) -> StoreResult<Vec<Answered<Withdrawn>>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let answered = withdraw(connection, tenant, ids, by).await?;
            let is_done = |id: &&SubmissionId| matches!(answered.get(id), Some((_, Answered::Done(_))));
            let done: Vec<&SubmissionId> = ids.iter().filter(is_done).collect();
            let details = serde_json::json!({
                "tenant": tenant, "count": done.len(), "refused": answered.len() - done.len(), "submissions": done,
            });
            let outcome = if done.is_empty() { "none of them could be cancelled" } else { DONE };
            let action = Action { actor: by, action: "submissions.cancel", target, outcome, details };
            audit::record(connection, &action).await?;
            let answer = |id| answered.get(id).map_or(Answered::Missing, |(_, answer)| answer.clone());
            Ok(ids.iter().map(answer).collect())
        })
        .await
}

/// Decides and writes under the submissions' locks; what the tenant does not have is not in the answer.
async fn withdraw(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    ids: &[SubmissionId],
    by: &str,
) -> StoreResult<HashMap<SubmissionId, (LockedSubmission, Answered<Withdrawn>)>> {
    let found = super::operator::lock(connection, tenant, ids).await?;
    let answer = |(id, row): (SubmissionId, LockedSubmission)| {
        let generation = row.standing.generation;
        let answered = match operator::cancel(&row.standing, row.verdict_generation) {
            Err(refusal) => Answered::Refused(refusal.to_string()),
            Ok(left) => Answered::Done(Withdrawn { generation, left }),
        };
        (id, (row, answered))
    };
    let answered: HashMap<_, _> = found.into_iter().map(answer).collect();
    let done: Vec<(SubmissionId, Withdrawn)> = answered
        .iter()
        .filter_map(|(id, (_, answer))| match answer {
            Answered::Done(withdrawn) => Some((*id, *withdrawn)),
            _ => None,
        })
        .collect();
    write(connection, &done, by).await?;
    Ok(answered)
}

async fn write(connection: &mut AsyncPgConnection, done: &[(SubmissionId, Withdrawn)], by: &str) -> StoreResult<()> {
    if done.is_empty() {
        return Ok(());
    }
    let ids: Vec<Uuid> = done.iter().map(|one| one.0.0).collect();
    transitions::end_open_work(connection, &ids, "cancelled", by).await?;
    let written = command(CANCEL)
        .bind::<Array<SqlUuid>, _>(&ids)
        .bind::<Array<Text>, _>(done.iter().map(|one| one.1.left.state.as_str()).collect::<Vec<_>>())
        .bind::<Array<Integer>, _>(done.iter().map(|one| one.1.left.generation.0).collect::<Vec<_>>())
        .bind::<Array<Integer>, _>(done.iter().map(|one| one.1.generation.0).collect::<Vec<_>>())
        .bind::<Array<SqlUuid>, _>(done.iter().map(|_| Uuid::now_v7()).collect::<Vec<_>>())
        .execute(connection)
        .await?;
    // Decided under the locks that are still held, so a row that does not fit is a mistake of this file.
    if written == done.len() {
        Ok(())
    } else {
        Err(StoreError::Refused(format!("only {written} of {} submissions were cancelled", done.len())))
    }
}
