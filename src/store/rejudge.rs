//! Rejudge: a new generation of submissions, with the text that is to be judged. What stands stays until the new verdict.

use std::collections::HashMap;

use diesel::sql_types::{Array, Binary, Bool, Integer, Nullable, Text, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use super::operator::Answered;
use super::operator::audit::{self, Action, DONE};
use super::operator::{Creation, hash_of};
use super::statement::statement;
use super::transitions::{self, BudgetChange, Requeue};
use super::{Pool, StoreResult};
use crate::protocol::heng::request::{JudgeRequest, Patch};
use crate::protocol::model::Cause;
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

/// Mints the generation with its text; a submission without a text of the generation before is left out.
///
/// The submission moves to the lane and gets a fair tag there, like a new one. One that still waits for its first verdict keeps lane
/// and tag, unless the named lane goes before its own. A batch takes time to reach a submission, so there it is enough to have
/// waited when the batch was created.
const MINT: &str = "
    with item as (
        select *
        from unnest($1::uuid[], $2::int[], $3::int[], $4::text[], $5::int[], $6::int[], $7::int[])
            with ordinality as item (id, from_generation, generation, body, case_count, cpu_time_ms, compile_time_ms, place)
    ), tagged as (
        select item.*,
               (s.verdict is null and s.state in ('pending', 'judging')
                or s.verdict_generation = 1 and s.judged_at > (select created_at from rejudge_batches where id = $9))
                   and (select position from lanes where name = s.lane) <= (select position from lanes where name = $8) as keeps_place,
               greatest(clock.virtual_tag, coalesce(last.fair_tag, 0))
                   + row_number() over (partition by s.user_id order by item.place) as fair_tag
        from item join submissions s on s.id = item.id and s.generation = item.from_generation
        join lane_clocks clock on clock.lane = $8
        left join lateral (
            select newest.fair_tag from submissions newest
            where newest.tenant = s.tenant and newest.user_id = s.user_id and newest.lane = $8
            order by newest.id desc limit 1
        ) last on true
    ), request as (
        insert into judge_requests (submission_id, generation, body, case_count, cpu_time_ms, compile_time_ms)
        select t.id, t.generation, coalesce(t.body, old.body),
               case when t.body is null then old.case_count else t.case_count end,
               case when t.body is null then old.cpu_time_ms else t.cpu_time_ms end,
               case when t.body is null then old.compile_time_ms else t.compile_time_ms end
        from tagged t join judge_requests old on old.submission_id = t.id and old.generation = t.from_generation
        returning submission_id
    )
    update submissions s
    set state = 'pending', generation = t.generation, last_generation = t.generation,
        lane = case when t.keeps_place then s.lane else $8 end,
        fair_tag = case when t.keeps_place then s.fair_tag else t.fair_tag end
    from tagged t join request r on r.submission_id = t.id
    where s.id = t.id and s.generation = t.from_generation
    returning s.id, s.generation";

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
    if planned.is_empty() {
        return Ok(HashMap::new());
    }
    let fact = |pick: fn(&JudgeRequest) -> u32| {
        let number = |item: &(&Anew, Generation)| {
            item.0.request.as_ref().map(|request| i32::try_from(pick(request)).unwrap_or(i32::MAX))
        };
        planned.iter().map(number).collect::<Vec<_>>()
    };
    let text = |item: &(&Anew, Generation)| item.0.request.as_ref().map(|request| request.text.clone());
    let minted: Vec<(Uuid, i32)> = statement::<(SqlUuid, Integer)>(MINT)
        .bind::<Array<SqlUuid>, _>(planned.iter().map(|item| item.0.submission.0).collect::<Vec<_>>())
        .bind::<Array<Integer>, _>(planned.iter().map(|item| item.0.from.0).collect::<Vec<_>>())
        .bind::<Array<Integer>, _>(planned.iter().map(|item| item.1.0).collect::<Vec<_>>())
        .bind::<Array<Nullable<Text>>, _>(planned.iter().map(text).collect::<Vec<_>>())
        .bind::<Array<Nullable<Integer>>, _>(fact(|request| request.facts.cases))
        .bind::<Array<Nullable<Integer>>, _>(fact(|request| request.facts.cpu_time_ms))
        .bind::<Array<Nullable<Integer>>, _>(fact(|request| request.facts.compile_time_ms))
        .bind::<Text, _>(command.lane)
        .bind::<Nullable<SqlUuid>, _>(batch)
        .load(connection)
        .await?;
    let ids: Vec<Uuid> = minted.iter().map(|(id, _)| *id).collect();
    transitions::end_open_work(connection, &ids, "rejudged", command.by).await?;
    transitions::requeue(connection, &Requeue::at_once(&ids, Cause::Rejudge, BudgetChange::Reset)).await?;
    Ok(minted.into_iter().map(|(id, generation)| (SubmissionId(id), Generation(generation))).collect())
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
