//! Redrive: what is parked is sent again in the same generation with a fresh budget, and outbox rows leave their quarantine.

use std::collections::{HashMap, HashSet};

use diesel::sql_types::{Array, BigInt, Integer, Nullable, Text, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use super::operator::Answered;
use super::operator::audit::{self, Action, DONE};
use super::statement::statement;
use super::transitions::{self, BudgetChange, Requeue};
use super::{Pool, StoreResult};
use crate::protocol::SubmissionId;
use crate::protocol::model::Cause;
use crate::protocol::submission::operator;

/// Most submissions that are redriven in one transaction.
pub const TOGETHER_MAX: usize = 500;

/// What a redrive did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Redriven {
    /// It is pending again, with a new intent.
    Again,
    /// It was not parked, but rows of its were in quarantine: they are due again.
    Released,
}

/// Who redrives what, for the record.
#[derive(Clone, Copy, Debug)]
pub struct Command<'a> {
    /// Whose submissions.
    pub tenant: &'a str,
    /// Who.
    pub by: &'a str,
    /// The action's name.
    pub action: &'static str,
    /// What was named: a submission, a cause class, a number of letters.
    pub target: &'a str,
}

/// In their place: events must keep their sequence. A row with an unknown destination gets the one that its type calls for.
const RELEASE: &str = "
    update outbox_events o
    set quarantined_at = null, claim_fence = claim_fence + 1, claimed_by = null, claim_until = null,
        available_at = clock_timestamp(),
        destination = case when event_type <> 'JudgeRequested' then 'events'
                           when destination in (select 'judge:' || name from lanes) then destination
                           else (select 'judge:' || lane from submissions where id = o.aggregate_id) end
    where aggregate_id = any($1) and quarantined_at is not null and published_at is null and superseded_at is null
    returning aggregate_id";

/// Redrives up to [`TOGETHER_MAX`] submissions in one transaction and says of each, in order, what became of it.
pub async fn redrive(pool: &Pool, ids: &[SubmissionId], command: &Command<'_>) -> StoreResult<Vec<Answered<Redriven>>> {
    let mut connection = pool.get().await?;
    connection.transaction(async |connection| redrive_locked(connection, ids, command).await).await
}

async fn redrive_locked(
    connection: &mut AsyncPgConnection,
    ids: &[SubmissionId],
    command: &Command<'_>,
) -> StoreResult<Vec<Answered<Redriven>>> {
    let found = super::operator::lock(connection, command.tenant, ids).await?;
    let released = release(connection, found.keys()).await?;
    let mut answered: HashMap<SubmissionId, Answered<Redriven>> = HashMap::new();
    for (id, row) in &found {
        let answer = match operator::redrive(&row.standing) {
            Ok(()) => Answered::Done(Redriven::Again),
            Err(_) if released.contains(&id.0) => Answered::Done(Redriven::Released),
            Err(refusal) => Answered::Refused(refusal.to_string()),
        };
        answered.insert(*id, answer);
    }
    let parked: Vec<Uuid> =
        answered.iter().filter(|(_, one)| **one == Answered::Done(Redriven::Again)).map(|(id, _)| id.0).collect();
    transitions::end_open_work(connection, &parked, "redriven", command.by).await?;
    transitions::requeue(connection, &Requeue::at_once(&parked, Cause::Redrive, BudgetChange::Reset)).await?;
    let answers = ids.iter().map(|id| answered.get(id).cloned().unwrap_or(Answered::Missing)).collect::<Vec<_>>();
    record(connection, &answered, command).await?;
    Ok(answers)
}

async fn release(
    connection: &mut AsyncPgConnection,
    ids: impl Iterator<Item = &SubmissionId>,
) -> StoreResult<HashSet<Uuid>> {
    let ids: Vec<Uuid> = ids.map(|id| id.0).collect();
    let released: Vec<Uuid> = statement::<SqlUuid>(RELEASE).bind::<Array<SqlUuid>, _>(ids).load(connection).await?;
    Ok(released.into_iter().collect())
}

async fn record(
    connection: &mut AsyncPgConnection,
    answered: &HashMap<SubmissionId, Answered<Redriven>>,
    command: &Command<'_>,
) -> StoreResult<()> {
    let done = answered.values().filter(|one| matches!(one, Answered::Done(_))).count();
    let refusal = answered.values().find_map(|one| match one {
        Answered::Refused(reason) => Some(reason.as_str()),
        _ => None,
    });
    let outcome = match (done, refusal) {
        (0, Some(reason)) => reason,
        (0, None) => return Ok(()),
        _ => DONE,
    };
    let details = serde_json::json!({
        "tenant": command.tenant, "count": done, "refused": answered.len() - done,
        "submissions": answered.iter().filter(|(_, one)| matches!(one, Answered::Done(_))).map(|(id, _)| id).collect::<Vec<_>>(),
    });
    let action = Action { actor: command.by, action: command.action, target: command.target, outcome, details };
    audit::record(connection, &action).await
}

/// An open dead letter and the submission it speaks of.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Letter {
    /// The letter.
    pub id: Uuid,
    /// Its submission.
    pub submission: SubmissionId,
    /// Why it was written.
    pub cause_class: String,
    /// Who resolved it, if somebody did.
    pub resolved_by: Option<String>,
}

fn letter((id, submission, cause_class, resolved_by): (Uuid, Uuid, String, Option<String>)) -> Letter {
    Letter { id, submission: SubmissionId(submission), cause_class, resolved_by }
}

type LetterTypes = (SqlUuid, SqlUuid, Text, Nullable<Text>);

/// The letters of these ids whose submission is the tenant's.
pub async fn letters(pool: &Pool, tenant: &str, ids: &[Uuid]) -> StoreResult<Vec<Letter>> {
    let sql = "select d.id, d.submission_id, d.cause_class, d.resolved_by
               from dead_letters d join submissions s on s.id = d.submission_id
               where d.id = any($1) and s.tenant = $2";
    let rows = statement::<LetterTypes>(sql)
        .bind::<Array<SqlUuid>, _>(ids)
        .bind::<Text, _>(tenant)
        .load(&mut pool.get().await?)
        .await?;
    Ok(rows.into_iter().map(letter).collect())
}

/// The open letters of a cause whose submission of the tenant is parked, the oldest first: one page of them, and how many there are.
pub async fn letters_of_cause(pool: &Pool, tenant: &str, cause: &str, limit: i32) -> StoreResult<(Vec<Letter>, i64)> {
    let page = "select d.id, d.submission_id, d.cause_class, d.resolved_by
                from dead_letters d join submissions s on s.id = d.submission_id
                where d.cause_class = $1 and d.resolved_at is null and s.tenant = $2 and s.state = 'parked'
                order by d.created_at, d.id limit $3";
    let number = "select count(*) from dead_letters d join submissions s on s.id = d.submission_id
                  where d.cause_class = $1 and d.resolved_at is null and s.tenant = $2 and s.state = 'parked'";
    let mut connection = pool.get().await?;
    let rows = statement::<LetterTypes>(page)
        .bind::<Text, _>(cause)
        .bind::<Text, _>(tenant)
        .bind::<Integer, _>(limit)
        .load(&mut connection)
        .await?;
    let number: i64 =
        statement::<BigInt>(number).bind::<Text, _>(cause).bind::<Text, _>(tenant).get_result(&mut connection).await?;
    Ok((rows.into_iter().map(letter).collect(), number))
}
