//! Rejudge: a submission is pending in a new generation. Its verdict stays until the new one arrives.

use std::collections::HashMap;

use diesel::sql_types::{Array, Bool, Integer, Nullable, Text, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::heng::request::{Patch, RequestFacts};
use judge_relay_protocol::retry::RetryPlace;
use judge_relay_protocol::{Generation, OutboxCause, SubmissionId};
use uuid::Uuid;

use super::{BudgetChange, Requeue};
use crate::StoreResult;
use crate::rejudge::{RejudgeItem, RejudgeOrder};
use crate::sql::template;
use crate::statement::statement;

/// The subquery that moves a request to the current version of its problem.
pub const WITH_CURRENT_VERSION: &str = include_str!("with_current_version.sql");

/// Starts the planned generations, ends the open work of the previous ones and requeues. Returns the generations that were started.
pub async fn rejudge(
    connection: &mut AsyncPgConnection,
    planned: &[(&RejudgeItem, Generation)],
    command: &RejudgeOrder<'_>,
    batch: Option<Uuid>,
) -> StoreResult<HashMap<SubmissionId, Generation>> {
    if planned.is_empty() {
        return Ok(HashMap::new());
    }
    let fact = |pick: fn(RequestFacts) -> u32| planned.iter().map(|item| item.0.fact(pick)).collect::<Vec<_>>();
    let text = |item: &(&RejudgeItem, Generation)| item.0.request.as_ref().map(|request| request.text.clone());
    let sql = template!("rejudge.sql", with_current_version = WITH_CURRENT_VERSION);
    let mut started: Vec<(Uuid, i32, bool)> = statement::<(SqlUuid, Integer, Bool)>(sql)
        .bind::<Array<SqlUuid>, _>(planned.iter().map(|item| item.0.submission.0).collect::<Vec<_>>())
        .bind::<Array<Integer>, _>(planned.iter().map(|item| item.0.from.0).collect::<Vec<_>>())
        .bind::<Array<Integer>, _>(planned.iter().map(|item| item.1.0).collect::<Vec<_>>())
        .bind::<Array<Nullable<Text>>, _>(planned.iter().map(text).collect::<Vec<_>>())
        .bind::<Array<Nullable<Integer>>, _>(fact(|facts| facts.cases))
        .bind::<Array<Nullable<Integer>>, _>(fact(|facts| facts.cpu_time_ms))
        .bind::<Array<Nullable<Integer>>, _>(fact(|facts| facts.compile_time_ms))
        .bind::<Text, _>(command.lane)
        .bind::<Nullable<SqlUuid>, _>(batch)
        .bind::<Array<Text>, _>(command.patch.map(Patch::parts).unwrap_or_default())
        .load(connection)
        .await?;
    // Each user's oldest submission is judged first.
    started.sort_unstable();
    let ids: Vec<Uuid> = started.iter().map(|(id, ..)| *id).collect();
    super::end_open_work(connection, &ids, "rejudged", command.by).await?;
    let mut requeues = Requeue::at_once(&ids, OutboxCause::Rejudge, BudgetChange::Reset);
    for (requeue, (_, _, keeps_place)) in requeues.iter_mut().zip(&started) {
        requeue.retry.place = if *keeps_place { RetryPlace::Kept } else { RetryPlace::New };
    }
    super::requeue(connection, &requeues).await?;
    Ok(started.into_iter().map(|(id, generation, _)| (SubmissionId(id), Generation(generation))).collect())
}
