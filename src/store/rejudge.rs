//! Rejudge: a new generation of submissions, with the text that is to be judged. What stands stays until the new verdict.

use std::collections::HashMap;

use diesel::sql_types::{Binary, Bool, Integer, Nullable, Text, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use super::operator::Answered;
use super::operator::audit::{self, Action, DONE};
use super::operator::{Creation, hash_of};
use super::statement::statement;
use super::{Pool, StoreResult, transitions};
use crate::protocol::heng::request::{JudgeRequest, Patch};
use crate::protocol::submission::operator;
use crate::protocol::{Generation, SubmissionId};

/// The lane of rejudges unless another one is named.
pub const LANE: &str = "rejudge";

/// How urgent a rejudge is. Each priority stands for one of the three standard lanes.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize, utoipa::ToSchema, clap::ValueEnum,
)]
#[serde(rename_all = "snake_case")]
pub enum Priority {
    /// Lane `rejudge`: after new submissions.
    Low,
    /// Lane `default`: with ordinary submissions.
    Normal,
    /// Lane `contest`: with contest submissions.
    High,
}

impl Priority {
    /// The lane that it stands for.
    pub const fn lane(self) -> &'static str {
        match self {
            Priority::Low => LANE,
            Priority::Normal => "default",
            Priority::High => "contest",
        }
    }
}

/// A submission that is to be judged anew.
#[derive(Clone, Debug)]
pub struct Anew {
    /// Which one.
    pub submission: SubmissionId,
    /// The generation that was looked at; when it has moved on meanwhile, nothing is done.
    pub from: Generation,
    /// The text to be judged; none: that of the generation that was looked at.
    pub request: Option<JudgeRequest>,
}

/// Where and by whom.
#[derive(Clone, Copy, Debug)]
pub struct Command<'a> {
    /// Whose submissions.
    pub tenant: &'a str,
    /// The lane to wait in.
    pub lane: &'a str,
    /// Who.
    pub by: &'a str,
}

/// Begins the new generations inside the caller's transaction and says which were begun. Not in the answer: submissions that are not
/// the tenant's, have moved on, or have no request text.
pub(super) async fn mint(
    connection: &mut AsyncPgConnection,
    items: &[Anew],
    command: &Command<'_>,
    batch: Option<Uuid>,
) -> StoreResult<HashMap<SubmissionId, Generation>> {
    let ids: Vec<SubmissionId> = items.iter().map(|item| item.submission).collect();
    let found = super::operator::lock(connection, command.tenant, &ids).await?;
    let planned: Vec<(&Anew, Generation)> = items
        .iter()
        .filter_map(|item| {
            let row = found.get(&item.submission).filter(|row| row.standing.generation == item.from)?;
            Some((item, operator::rejudge(&row.standing, row.newest_heard)))
        })
        .collect();
    transitions::rejudge(connection, &planned, command, batch).await
}

/// Rejudges one submission and writes down who did it.
pub async fn rejudge(pool: &Pool, item: Anew, command: &Command<'_>) -> StoreResult<Answered<Generation>> {
    let mut connection = pool.get().await?;
    connection.transaction(async |connection| rejudge_in(connection, item, command).await).await
}

/// The same, once per idempotency key. For a key that is known, the answer has the generation that its first use started.
pub async fn rejudge_once(
    pool: &Pool,
    item: Anew,
    command: &Command<'_>,
    key: &str,
    patch: Option<&Patch>,
) -> StoreResult<(Creation, Answered<Generation>)> {
    // The update changes nothing; it waits for a concurrent use of the key, and returns its row.
    const TAKE: &str = "
        insert into rejudge_keys as k (tenant, idempotency_key, submission_id, body_hash) values ($1, $2, $3, $4)
        on conflict (tenant, idempotency_key) do update set generation = k.generation
        returning submission_id, submission_id = $3 and body_hash = $4, generation";
    const KEEP: &str = "update rejudge_keys set generation = $3 where tenant = $1 and idempotency_key = $2";
    const FREE: &str = "delete from rejudge_keys where tenant = $1 and idempotency_key = $2";
    let hash = hash_of(&serde_json::json!({ "lane": command.lane, "patch": patch.map(Patch::sorted) }));
    let of_key = |sql| super::statement::command(sql).bind::<Text, _>(command.tenant).bind::<Text, _>(key);
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let (id, is_same, earlier): (Uuid, bool, Option<i32>) =
                statement::<(SqlUuid, Bool, Nullable<Integer>)>(TAKE)
                    .bind::<Text, _>(command.tenant)
                    .bind::<Text, _>(key)
                    .bind::<SqlUuid, _>(item.submission.0)
                    .bind::<Binary, _>(hash.to_vec())
                    .get_result(connection)
                    .await?;
            if let Some(generation) = earlier {
                let made = if is_same { Creation::Known(id) } else { Creation::KeyTaken(id) };
                return Ok((made, Answered::Done(Generation(generation))));
            }
            let answered = rejudge_in(connection, item, command).await?;
            match &answered {
                Answered::Done(generation) => of_key(KEEP).bind::<Integer, _>(generation.0).execute(connection).await?,
                _ => of_key(FREE).execute(connection).await?,
            };
            Ok((Creation::New, answered))
        })
        .await
}

async fn rejudge_in(
    connection: &mut AsyncPgConnection,
    item: Anew,
    command: &Command<'_>,
) -> StoreResult<Answered<Generation>> {
    let is_patched = item.request.is_some();
    let (id, from) = (item.submission, item.from);
    let Some(generation) = mint(connection, &[item], command, None).await?.remove(&id) else {
        let reason = "it moved on while its request was read, or has no request text; try again".to_owned();
        return Ok(Answered::Refused(reason));
    };
    let details = serde_json::json!({
        "tenant": command.tenant, "count": 1, "from_generation": from, "generation": generation,
        "lane": command.lane, "patched": is_patched,
    });
    let action =
        Action { actor: command.by, action: "submission.rejudge", target: &id.to_string(), outcome: DONE, details };
    audit::record(connection, &action).await?;
    Ok(Answered::Done(generation))
}

/// The generation of a submission of the tenant and its request's text; the inner `None`: there is no text.
pub async fn request(pool: &Pool, tenant: &str, id: SubmissionId) -> StoreResult<Option<(Generation, Option<String>)>> {
    let sql = "select s.generation, r.body from submissions s
               left join judge_requests r on r.submission_id = s.id and r.generation = s.generation
               where s.id = $1 and s.tenant = $2";
    let rows: Vec<(i32, Option<String>)> = statement::<(Integer, Nullable<Text>)>(sql)
        .bind::<SqlUuid, _>(id.0)
        .bind::<Text, _>(tenant)
        .load(&mut pool.get().await?)
        .await?;
    Ok(rows.into_iter().next().map(|(generation, body)| (Generation(generation), body)))
}
