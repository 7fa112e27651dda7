//! The `rejudge_batches` table: one command that begins many generations, and how far it is.
//!
//! A batch's life: `create` (running) → its selection is frozen into items (`work::select`) → items are begun a few at a time
//! (`work::begin`) and end by themselves (`work::settle`) → `work::finish`. Who comes first works on it: its row's lock is the turn.

pub mod shadows;
pub mod work;

use chrono::{DateTime, Utc};
use diesel::sql_types::{BigInt, Binary, Bool, Integer, Jsonb, Nullable, Text, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use super::operator::Answered;
use super::operator::audit::{self, Action, DONE};
use super::operator::{Creation, find_by_key, hash_of};
use super::selection::{Selection, queued};
use super::statement::{command, statement};
use super::{Pool, StoreError, StoreResult};
use crate::protocol::heng::request::Patch;

/// A batch to be made.
#[derive(Clone, Debug)]
pub struct NewBatch {
    /// Its id.
    pub id: Uuid,
    /// Whose submissions.
    pub tenant: String,
    /// Why, for people.
    pub reason: Option<String>,
    /// Who.
    pub created_by: String,
    /// Which submissions.
    pub selection: Selection,
    /// The canonical text of what changes in every request.
    pub patch: Option<String>,
    /// The lane to wait in.
    pub lane: String,
    /// At most this many of its generations are open at once.
    pub open_max: i32,
    /// Judge shadows, and leave what stands alone until a person has the differences applied.
    pub is_shadow: bool,
    /// Also rejudge the queued submissions that a verdict filter misses; none: if there is a patch.
    pub include_queued: Option<bool>,
    /// The caller's name for this command.
    pub idempotency_key: Option<String>,
}

/// Makes a batch, unless its key is known, and writes down who did. Errors: `Refused` when there is no such lane.
pub async fn create(pool: &Pool, batch: &NewBatch) -> StoreResult<Creation> {
    let mut connection = pool.get().await?;
    connection.transaction(async |connection| create_in(connection, batch).await).await
}

async fn create_in(connection: &mut AsyncPgConnection, batch: &NewBatch) -> StoreResult<Creation> {
    let selection = batch.selection.to_json();
    let mut content = serde_json::json!({
        "selection": selection, "patch": batch.patch, "lane": batch.lane, "open_max": batch.open_max, "reason": batch.reason,
    });
    // Only where it is so: a key of before there were shadows must still mean the same.
    if batch.is_shadow {
        content["is_shadow"] = true.into();
    }
    let include_queued = queued::are_included(batch.include_queued, batch.patch.is_some());
    if include_queued != queued::are_included(None, batch.patch.is_some()) {
        content["include_queued"] = include_queued.into();
    }
    let hash = hash_of(&content);
    let sql = "insert into rejudge_batches (id, tenant, reason, created_by, selection, patch, lane, open_max,
                                            idempotency_key, body_hash, is_shadow)
               values ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11)
               on conflict (tenant, idempotency_key) do nothing";
    let made = command(sql)
        .bind::<SqlUuid, _>(batch.id)
        .bind::<Text, _>(&batch.tenant)
        .bind::<Nullable<Text>, _>(batch.reason.as_deref())
        .bind::<Text, _>(&batch.created_by)
        .bind::<Jsonb, _>(&selection)
        .bind::<Nullable<Text>, _>(batch.patch.as_deref())
        .bind::<Text, _>(&batch.lane)
        .bind::<Integer, _>(batch.open_max)
        .bind::<Nullable<Text>, _>(batch.idempotency_key.as_deref())
        .bind::<Nullable<Binary>, _>(batch.idempotency_key.as_ref().map(|_| hash.to_vec()))
        .bind::<Bool, _>(batch.is_shadow)
        .execute(connection)
        .await?;
    if let (0, Some(key)) = (made, &batch.idempotency_key) {
        // The stored hash covers the patch as it was written then; the order of its fields is no difference.
        let sql = "select patch from rejudge_batches where tenant = $1 and idempotency_key = $2";
        let stored: Option<String> = statement::<Nullable<Text>>(sql)
            .bind::<Text, _>(&batch.tenant)
            .bind::<Text, _>(key)
            .get_result(connection)
            .await?;
        let sorted = |text: Option<&str>| text.map(|text| Patch::parse(text.as_bytes()).map(|patch| patch.sorted()));
        if matches!((sorted(stored.as_deref()), sorted(batch.patch.as_deref())), (Some(Ok(then)), Some(Ok(now))) if then == now)
        {
            content["patch"] = stored.into();
        }
        let sql = "select id, body_hash from rejudge_batches where tenant = $1 and idempotency_key = $2";
        return find_by_key(connection, sql, &batch.tenant, key, &hash_of(&content)).await;
    }
    if include_queued {
        queued::freeze(connection, batch.id, &batch.tenant, &batch.selection).await?;
    }
    let details = serde_json::json!({
        "tenant": batch.tenant, "selection": selection, "patched": batch.patch.is_some(), "lane": batch.lane,
        "open_max": batch.open_max, "reason": batch.reason, "is_shadow": batch.is_shadow, "include_queued": include_queued,
    });
    let target = batch.id.to_string();
    let action =
        Action { actor: &batch.created_by, action: "rejudge_batch.create", target: &target, outcome: DONE, details };
    audit::record(connection, &action).await?;
    Ok(Creation::New)
}

/// What an operator may do with a batch that was made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Control {
    /// Begin nothing new for now.
    Pause,
    /// Go on.
    Resume,
    /// Begin nothing new ever; what was begun goes on, but for shadows: they are withdrawn, and their verdicts discarded.
    Cancel,
}

impl Control {
    /// The states that it is possible in, the state after it, and its name in the record.
    const fn rule(self) -> (&'static [&'static str], &'static str, &'static str) {
        match self {
            Control::Pause => (&["running"], "paused", "rejudge_batch.pause"),
            Control::Resume => (&["paused"], "running", "rejudge_batch.resume"),
            Control::Cancel => (&["running", "paused", "compared"], "cancelled", "rejudge_batch.cancel"),
        }
    }
}

/// Pauses, resumes or cancels a batch of the tenant, and writes down who did.
pub async fn control(pool: &Pool, tenant: &str, id: Uuid, control: Control, by: &str) -> StoreResult<Answered<()>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let (possible_in, after, name) = control.rule();
            let sql = "select state from rejudge_batches where id = $1 and tenant = $2 for update";
            let found: Vec<String> =
                statement::<Text>(sql).bind::<SqlUuid, _>(id).bind::<Text, _>(tenant).load(connection).await?;
            let Some(state) = found.into_iter().next() else { return Ok(Answered::Missing) };
            let is_possible = possible_in.contains(&&*state);
            let refusal =
                format!("it is {state}; only a batch that is {} can become {after}", possible_in.join(" or "));
            if is_possible {
                let sql = "update rejudge_batches set state = $2, updated_at = clock_timestamp() where id = $1";
                command(sql).bind::<SqlUuid, _>(id).bind::<Text, _>(after).execute(connection).await?;
            }
            let outcome = if is_possible { DONE } else { &refusal };
            let details = serde_json::json!({ "tenant": tenant, "state_before": state });
            let action = Action { actor: by, action: name, target: &id.to_string(), outcome, details };
            audit::record(connection, &action).await?;
            Ok(if is_possible { Answered::Done(()) } else { Answered::Refused(refusal) })
        })
        .await
}

/// How many items of a batch are in each state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ItemCounts {
    /// Not begun yet.
    pub waiting: i64,
    /// Their generation is open.
    pub begun: i64,
    /// Their generation's verdict stands, or stood.
    pub judged: i64,
    /// Their generation was parked.
    pub parked: i64,
    /// Their generation was cancelled by itself.
    pub cancelled: i64,
    /// A newer rejudge came before their verdict.
    pub overtaken: i64,
    /// They could not be begun, or not applied.
    pub failed: i64,
    /// The verdict of their shadow stands, or stood.
    pub applied: i64,
    /// A person left them out when the batch was applied.
    pub excluded: i64,
}

/// A verdict that a batch changed, and how often.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// What stood before; none: nothing.
    pub before: Option<String>,
    /// What stands since.
    pub after: String,
    /// How many submissions.
    pub count: i64,
}

/// An item that could not be begun.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// The submission.
    pub submission_id: Uuid,
    /// Why.
    pub message: String,
}

/// A batch as it is now.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct BatchRow {
    /// Its id.
    pub id: Uuid,
    /// Why, for people.
    pub reason: Option<String>,
    /// Who made it.
    pub created_by: String,
    /// When.
    pub created_at: DateTime<Utc>,
    /// Which submissions, as it was asked for.
    pub selection: serde_json::Value,
    /// Is every request patched?
    pub is_patched: bool,
    /// The lane of its generations.
    pub lane: String,
    /// At most so many of its generations are open at once.
    pub open_max: i32,
    /// running, paused, cancelled or done; of a shadow batch also compared and applying.
    pub state: String,
    /// Does it judge shadows?
    pub is_shadow: bool,
    /// When its selection was complete.
    pub selected_at: Option<DateTime<Utc>>,
    /// How many submissions were selected so far.
    pub item_count: i32,
    /// When it last moved.
    pub updated_at: DateTime<Utc>,
    /// When nothing of it was open any more.
    pub finished_at: Option<DateTime<Utc>>,
    /// Its items by state.
    pub items: ItemCounts,
    /// Verdicts that it changed, the most frequent first; only where one batch is read.
    pub changes: Vec<Change>,
    /// The first items that failed; only where one batch is read.
    pub failures: Vec<Failure>,
}

/// Up to `limit` batches of a tenant, the newest first; only those older than `before`, if it is given.
pub async fn list(pool: &Pool, tenant: &str, before: Option<Uuid>, limit: i64) -> StoreResult<Vec<BatchRow>> {
    let sql = "
        select json_build_object(
            'id', b.id, 'reason', b.reason, 'created_by', b.created_by, 'created_at', b.created_at,
            'selection', b.selection, 'is_patched', b.patch is not null, 'lane', b.lane, 'open_max', b.open_max,
            'state', b.state, 'is_shadow', b.is_shadow, 'selected_at', b.selected_at, 'item_count', b.item_count, 'updated_at', b.updated_at,
            'finished_at', b.finished_at,
            'items', (select coalesce(json_object_agg(state, number), '{}') from (
                select state, count(*) as number from rejudge_items i where i.batch_id = b.id group by state) n),
            'changes', '[]'::json, 'failures', '[]'::json)::text
        from rejudge_batches b where b.tenant = $1 and b.id < $2 order by b.id desc limit $3";
    let rows: Vec<String> = statement::<Text>(sql)
        .bind::<Text, _>(tenant)
        .bind::<SqlUuid, _>(before.unwrap_or(Uuid::max()))
        .bind::<BigInt, _>(limit)
        .load(&mut pool.get().await?)
        .await?;
    rows.into_iter().map(|text| decoded(&text)).collect()
}

/// One batch of the tenant, with what it changed.
pub async fn read(pool: &Pool, tenant: &str, id: Uuid) -> StoreResult<Option<BatchRow>> {
    let sql = "
        select json_build_object(
            'id', b.id, 'reason', b.reason, 'created_by', b.created_by, 'created_at', b.created_at,
            'selection', b.selection, 'is_patched', b.patch is not null, 'lane', b.lane, 'open_max', b.open_max,
            'state', b.state, 'is_shadow', b.is_shadow, 'selected_at', b.selected_at, 'item_count', b.item_count, 'updated_at', b.updated_at,
            'finished_at', b.finished_at,
            'items', (select coalesce(json_object_agg(state, number), '{}') from (
                select state, count(*) as number from rejudge_items i where i.batch_id = b.id group by state) n),
            'changes', (select coalesce(json_agg(c), '[]') from (
                select verdict_before as before, verdict_after as after, count(*) as count from rejudge_items i
                where i.batch_id = b.id and i.verdict_after is not null
                  and i.verdict_before is distinct from i.verdict_after
                group by 1, 2 order by 3 desc, 1, 2) c),
            'failures', (select coalesce(json_agg(f), '[]') from (
                select submission_id, message from rejudge_items i
                where i.batch_id = b.id and i.state = 'failed' order by submission_id limit 100) f))::text
        from rejudge_batches b where b.tenant = $1 and b.id = $2";
    let rows: Vec<String> =
        statement::<Text>(sql).bind::<Text, _>(tenant).bind::<SqlUuid, _>(id).load(&mut pool.get().await?).await?;
    rows.into_iter().next().map(|text| decoded(&text)).transpose()
}

/// A submission whose verdict a batch changed, or would change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Difference {
    /// The submission.
    pub submission_id: Uuid,
    /// What stood when it was begun.
    pub before: Option<String>,
    /// What it came to.
    pub after: String,
    /// `judged`: of a shadow batch, not applied yet; else it stands since. `applied`, `excluded`, `overtaken`: what became of it.
    #[schema(example = "judged")]
    pub state: String,
}

/// The submissions whose verdict a batch of the tenant changed, or would change, by their ids, from behind `after` on.
pub async fn differences(
    pool: &Pool,
    tenant: &str,
    id: Uuid,
    after: Option<Uuid>,
    limit: i64,
) -> StoreResult<Vec<Difference>> {
    let sql = "select i.submission_id, i.verdict_before, i.verdict_after, i.state
               from rejudge_batches b join rejudge_items i on i.batch_id = b.id
               where b.id = $1 and b.tenant = $2 and i.submission_id > $3
                 and i.verdict_after is not null and i.verdict_before is distinct from i.verdict_after
               order by i.submission_id limit $4";
    let rows: Vec<(Uuid, Option<String>, String, String)> = statement::<(SqlUuid, Nullable<Text>, Text, Text)>(sql)
        .bind::<SqlUuid, _>(id)
        .bind::<Text, _>(tenant)
        .bind::<SqlUuid, _>(after.unwrap_or(Uuid::nil()))
        .bind::<BigInt, _>(limit)
        .load(&mut pool.get().await?)
        .await?;
    let difference = |(submission_id, before, after, state)| Difference { submission_id, before, after, state };
    Ok(rows.into_iter().map(difference).collect())
}

fn decoded(text: &str) -> StoreResult<BatchRow> {
    serde_json::from_str(text).map_err(|error| StoreError::Refused(format!("a batch cannot be read: {error}")))
}
