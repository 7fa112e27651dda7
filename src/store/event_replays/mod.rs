//! The `event_replays` table: one command that sends published events again, and how far it is.
//!
//! A replay's life: `create` (running) → the submissions of its selection are frozen into items (`work::select`) → the events of a few
//! at a time are due again (`work::begin`) → `work::settle` when they are out, in their order → `work::finish`. Who comes first works
//! on it: its row's lock is the turn.

pub mod work;

use chrono::{DateTime, Utc};
use diesel::sql_types::{Array, BigInt, Binary, Jsonb, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use super::operator::Answered;
use super::operator::audit::{self, Action, DONE};
use super::operator::{Creation, find_by_key, hash_of};
use super::reports::decoded;
use super::statement::{command, statement};
use super::{Pool, StoreResult};

/// Most events that can be named one by one.
pub const IDS_MAX: usize = 5_000;

/// Which published events: all that is given must hold. None at all would be everything: whoever reads it from outside refuses that.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct Selection {
    /// These, at most 5000.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_items = 5_000)]
    pub ids: Option<Vec<Uuid>>,
    /// Of submissions for this problem.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem_id: Option<String>,
    /// Last published at this time or later.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<DateTime<Utc>>,
    /// Last published before this time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<DateTime<Utc>>,
}

impl Selection {
    /// Does it name no condition?
    pub fn is_everything(&self) -> bool {
        *self == Selection::default()
    }

    fn to_json(&self) -> serde_json::Value {
        // Texts and times only: this cannot fail.
        serde_json::to_value(self).unwrap_or_default()
    }
}

/// What a replay would send.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Preview {
    /// Events that are selected; no more than the first 100,000 are looked at.
    pub selected: i64,
    /// Their submissions.
    pub submissions: i64,
    /// Events that would be sent: those that are selected, and every later one of their submissions, so that the order holds.
    pub events: i64,
}

/// The same text with another leading condition: a plan that is cached cannot know which parameters are null.
macro_rules! preview_sql {
    ($leading:literal) => {
        concat!(
            "with selected as materialized (
                 select o.aggregate_id, o.aggregate_sequence
                 from outbox_events o join submissions s on s.id = o.aggregate_id
                 where o.destination = 'events' and o.published_at is not null and s.tenant = $1 and ",
            $leading,
            "      and ($2::uuid[] is null or o.event_id = any($2)) and ($3::text is null or s.problem_id = $3)
                   and o.published_at >= coalesce($4, '-infinity') and o.published_at < coalesce($5, 'infinity')
                 limit 100000
             ), tail as (
                 select aggregate_id, min(aggregate_sequence) as first from selected group by 1
             )
             select (select count(*) from selected), (select count(*) from tail),
                    (select count(*) from tail join outbox_events o using (aggregate_id)
                     where o.destination = 'events' and o.published_at is not null and o.aggregate_sequence >= tail.first)"
        )
    };
}

/// Counts what a replay would send; nothing is changed.
pub async fn preview(pool: &Pool, tenant: &str, selection: &Selection) -> StoreResult<Preview> {
    let sql = match selection {
        Selection { ids: Some(_), .. } => preview_sql!("o.event_id = any($2)"),
        Selection { problem_id: Some(_), .. } => preview_sql!("s.problem_id = $3"),
        _ => preview_sql!("true"),
    };
    let (selected, submissions, events) = statement::<(BigInt, BigInt, BigInt)>(sql)
        .bind::<Text, _>(tenant)
        .bind::<Nullable<Array<SqlUuid>>, _>(selection.ids.as_deref())
        .bind::<Nullable<Text>, _>(selection.problem_id.as_deref())
        .bind::<Nullable<Timestamptz>, _>(selection.from)
        .bind::<Nullable<Timestamptz>, _>(selection.to)
        .get_result(&mut pool.get().await?)
        .await?;
    Ok(Preview { selected, submissions, events })
}

/// A replay to be made.
#[derive(Clone, Debug)]
pub struct NewReplay {
    /// Its id, should it be new.
    pub id: Uuid,
    /// Whose events.
    pub tenant: String,
    /// Why, for people.
    pub reason: Option<String>,
    /// Who.
    pub created_by: String,
    /// Which events.
    pub selection: Selection,
    /// The caller's name for this command.
    pub idempotency_key: Option<String>,
}

/// What is published from now on is not in it, whatever `to` says: else it would send its own work again and again.
const MAKE: &str = "
    insert into event_replays (id, tenant, reason, created_by, selection, problem_id, from_at, until_at, idempotency_key, body_hash)
    values ($1, $2, $3, $4, $5, $6, coalesce($7, '-infinity'), least(coalesce($8, 'infinity'), clock_timestamp()), $9, $10)
    on conflict (tenant, idempotency_key) do nothing";

/// Events that are named are frozen at once.
const NAMED: &str = "
    with item as (
        insert into event_replay_items (replay_id, submission_id, from_sequence)
        select r.id, o.aggregate_id, min(o.aggregate_sequence)
        from event_replays r
        join outbox_events o on o.event_id = any($2)
        join submissions s on s.id = o.aggregate_id and s.tenant = r.tenant
        where r.id = $1 and o.destination = 'events' and o.published_at is not null
          and (r.problem_id is null or s.problem_id = r.problem_id)
          and o.published_at >= r.from_at and o.published_at < r.until_at
        group by r.id, o.aggregate_id
    )
    update event_replays set selected_at = clock_timestamp() where id = $1";

/// Makes a replay, unless its key is known, and writes down who did.
pub async fn create(pool: &Pool, replay: &NewReplay) -> StoreResult<Creation> {
    let mut connection = pool.get().await?;
    connection.transaction(async |connection| create_in(connection, replay).await).await
}

async fn create_in(connection: &mut AsyncPgConnection, replay: &NewReplay) -> StoreResult<Creation> {
    let selection = replay.selection.to_json();
    let content = serde_json::json!({ "selection": selection, "reason": replay.reason });
    let hash = hash_of(&content);
    let made = command(MAKE)
        .bind::<SqlUuid, _>(replay.id)
        .bind::<Text, _>(&replay.tenant)
        .bind::<Nullable<Text>, _>(replay.reason.as_deref())
        .bind::<Text, _>(&replay.created_by)
        .bind::<Jsonb, _>(&selection)
        .bind::<Nullable<Text>, _>(replay.selection.problem_id.as_deref())
        .bind::<Nullable<Timestamptz>, _>(replay.selection.from)
        .bind::<Nullable<Timestamptz>, _>(replay.selection.to)
        .bind::<Nullable<Text>, _>(replay.idempotency_key.as_deref())
        .bind::<Nullable<Binary>, _>(replay.idempotency_key.as_ref().map(|_| hash.to_vec()))
        .execute(connection)
        .await?;
    if let (0, Some(key)) = (made, &replay.idempotency_key) {
        let sql = "select id, body_hash from event_replays where tenant = $1 and idempotency_key = $2";
        return find_by_key(connection, sql, &replay.tenant, key, &hash).await;
    }
    if let Some(ids) = &replay.selection.ids {
        command(NAMED).bind::<SqlUuid, _>(replay.id).bind::<Array<SqlUuid>, _>(ids).execute(connection).await?;
    }
    let details = serde_json::json!({ "tenant": replay.tenant, "selection": selection, "reason": replay.reason });
    let (actor, target) = (&*replay.created_by, replay.id.to_string());
    let action = Action { actor, action: "event_replay.create", target: &target, outcome: DONE, details };
    audit::record(connection, &action).await?;
    Ok(Creation::New)
}

/// Cancels a replay of the tenant: nothing more of it is sent; what is due by now still goes out.
pub async fn cancel(pool: &Pool, tenant: &str, id: Uuid, by: &str) -> StoreResult<Answered<()>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let sql = "select state from event_replays where id = $1 and tenant = $2 for update";
            let found: Vec<String> =
                statement::<Text>(sql).bind::<SqlUuid, _>(id).bind::<Text, _>(tenant).load(connection).await?;
            let Some(state) = found.into_iter().next() else { return Ok(Answered::Missing) };
            let is_possible = state == "running";
            let refusal = format!("it is {state}; only a replay that is running can be cancelled");
            if is_possible {
                let sql = "update event_replays set state = 'cancelled', updated_at = clock_timestamp() where id = $1";
                command(sql).bind::<SqlUuid, _>(id).execute(connection).await?;
            }
            let outcome = if is_possible { DONE } else { &refusal };
            let details = serde_json::json!({ "tenant": tenant, "state_before": state });
            let action = Action { actor: by, action: "event_replay.cancel", target: &id.to_string(), outcome, details };
            audit::record(connection, &action).await?;
            Ok(if is_possible { Answered::Done(()) } else { Answered::Refused(refusal) })
        })
        .await
}

/// A replay as it is now.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Replay {
    /// Its id.
    pub id: Uuid,
    /// running, cancelled or done.
    #[schema(example = "running")]
    pub state: String,
    /// Why, for people.
    pub reason: Option<String>,
    /// Who made it.
    pub created_by: String,
    /// When.
    pub created_at: DateTime<Utc>,
    /// Which events, as it was asked for.
    pub selection: Selection,
    /// Are all its submissions selected?
    pub is_selected: bool,
    /// Submissions that were selected so far.
    pub submissions: i64,
    /// Of these, how many have nothing sent yet. One with a row in quarantine waits for that.
    pub waiting: i64,
    /// Of these, how many have events on their way.
    pub begun: i64,
    /// Events that were made due again so far.
    pub events: i64,
    /// When it last moved.
    pub updated_at: DateTime<Utc>,
    /// When nothing of it was left.
    pub finished_at: Option<DateTime<Utc>>,
}

/// A statement over the replays of tenant `$1`.
macro_rules! replays_sql {
    ($after:literal) => {
        concat!(
            "select json_build_object(
                 'id', r.id, 'state', r.state, 'reason', r.reason, 'created_by', r.created_by, 'created_at', r.created_at,
                 'selection', r.selection, 'is_selected', r.selected_at is not null, 'submissions', i.submissions,
                 'waiting', i.waiting, 'begun', i.begun, 'events', r.event_count, 'updated_at', r.updated_at,
                 'finished_at', r.finished_at)::text
             from event_replays r cross join lateral (
                 select count(*) as submissions, count(*) filter (where state = 'waiting') as waiting,
                        count(*) filter (where state = 'begun') as begun
                 from event_replay_items where replay_id = r.id) i
             where r.tenant = $1 ",
            $after
        )
    };
}

/// Up to `limit` replays of a tenant, the newest first; only those older than `before`, if it is given.
pub async fn list(pool: &Pool, tenant: &str, before: Option<Uuid>, limit: i64) -> StoreResult<Vec<Replay>> {
    let rows: Vec<String> = statement::<Text>(replays_sql!("and r.id < $2 order by r.id desc limit $3"))
        .bind::<Text, _>(tenant)
        .bind::<SqlUuid, _>(before.unwrap_or(Uuid::max()))
        .bind::<BigInt, _>(limit)
        .load(&mut pool.get().await?)
        .await?;
    rows.iter().map(|text| decoded(text)).collect()
}

/// One replay of the tenant.
pub async fn read(pool: &Pool, tenant: &str, id: Uuid) -> StoreResult<Option<Replay>> {
    let rows: Vec<String> = statement::<Text>(replays_sql!("and r.id = $2"))
        .bind::<Text, _>(tenant)
        .bind::<SqlUuid, _>(id)
        .load(&mut pool.get().await?)
        .await?;
    rows.into_iter().next().map(|text| decoded(&text)).transpose()
}
