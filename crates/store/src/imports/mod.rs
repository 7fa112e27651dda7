//! Stores submissions that another system has judged. One transaction writes a batch with all its effects.

pub mod undo;

use std::collections::HashSet;

use chrono::{DateTime, Utc};
use diesel::Queryable;
use diesel::sql_types::{Array, BigInt, Bool, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::Verdict;
use judge_relay_protocol::import::{Hashes, ImportPolicy, OldSubmission, RowDecision, RowRefusal, StoredRow, decide};
use uuid::Uuid;

use super::operator::audit::{self, Action};
use super::statement::{command, statement};
use super::{Pool, StoreResult};

/// Admits one batch or undo of a tenant at a time.
const ONE_AT_A_TIME: &str = "select pg_advisory_xact_lock(hashtextextended('judge-relay import ' || $1, 0))";

/// One execution of the import.
#[derive(Clone, Copy, Debug)]
pub struct Run<'a> {
    pub id: Uuid,
    pub tenant: &'a str,
    /// The name of the file.
    pub source: &'a str,
    /// The operator.
    pub actor: &'a str,
}

/// The days for which the replicas keep submissions, and [`ImportPolicy::expired_period`].
pub async fn retention(pool: &Pool, tenant: &str) -> StoreResult<(i32, Option<[DateTime<Utc>; 2]>)> {
    type Time = Option<DateTime<Utc>>;
    let (days, first, last): (i32, Time, Time) =
        statement::<(Integer, Nullable<Timestamptz>, Nullable<Timestamptz>)>(include_str!("retention.sql"))
            .bind::<Text, _>(tenant)
            .get_result(&mut pool.get().await?)
            .await?;
    Ok((days, first.zip(last).map(Into::into)))
}

/// Do recent live submissions lack an external id? An import can recognise them only by their keys.
pub async fn has_live_without_external_id(pool: &Pool, tenant: &str) -> StoreResult<bool> {
    let sql = "select count(*) > count(external_id)
               from (select external_id from submissions where tenant between $1 and $1 order by tenant, id desc limit 10000) newest";
    Ok(statement::<Bool>(sql).bind::<Text, _>(tenant).get_result(&mut pool.get().await?).await?)
}

/// What an import would do with each of these submissions, and the keys that they would get. Their external ids must differ.
pub async fn plan(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    items: &[&OldSubmission],
    policy: &ImportPolicy,
) -> StoreResult<(Vec<RowDecision>, Vec<String>)> {
    type Types =
        (Nullable<(SqlUuid, BigInt, BigInt, Nullable<BigInt>)>, Bool, Nullable<(SqlUuid, Bool, Bool)>, Nullable<Text>);
    #[derive(Queryable)]
    struct Row {
        earlier_import: Option<(Uuid, i64, i64, Option<i64>)>,
        can_change: bool,
        other: Option<(Uuid, bool, bool)>,
        shadow_key: Option<String>,
    }
    let rows: Vec<Row> = statement::<Types>(include_str!("look_up.sql"))
        .bind::<Text, _>(tenant)
        .bind::<Array<Text>, _>(column(items, |item| &*item.external_id))
        .bind::<Array<Text>, _>(column(items, |item| &*item.key))
        .bind::<Array<Text>, _>(column(items, |item| &*item.user_id))
        .bind::<Array<Text>, _>(column(items, |item| &*item.problem_id))
        .load(connection)
        .await?;
    let stored = |row: &Row| match (row.earlier_import, row.other) {
        (Some((id, identity, result, request)), _) => {
            StoredRow::Imported { id, hashes: Hashes { identity, result, request }, can_change: row.can_change }
        }
        (_, Some((id, is_same, is_cancelled))) => StoredRow::Other { id, is_same, is_cancelled },
        _ => StoredRow::Nothing,
    };
    Ok(items
        .iter()
        .zip(rows)
        .map(|(item, row)| (decide(item, &stored(&row), policy), row.shadow_key.unwrap_or_else(|| item.key.clone())))
        .unzip())
}

/// Executes the [`plan`]. If it writes anything, it also records `action`.
pub async fn import(
    pool: &Pool,
    run: Run<'_>,
    items: &[&OldSubmission],
    policy: &ImportPolicy,
    action: Option<&Action<'_>>,
) -> StoreResult<Vec<RowDecision>> {
    let (tenant, mut connection) = (run.tenant, pool.get().await?);
    connection
        .transaction(async |connection| {
            command(ONE_AT_A_TIME).bind::<Text, _>(tenant).execute(connection).await?;
            let (mut decisions, keys) = plan(connection, tenant, items, policy).await?;
            let writes: Vec<Write<'_>> = items
                .iter()
                .zip(keys)
                .enumerate()
                .filter_map(|(place, (item, key))| Write::of(place, item, key, decisions[place], tenant))
                .collect();
            if !writes.is_empty() {
                let written = write(connection, run, &writes).await?;
                for missed in writes.iter().filter(|write| !written.contains(&write.id)) {
                    decisions[missed.place] = RowDecision::Refuse(RowRefusal::Overtaken);
                }
                if let Some(action) = action {
                    audit::record(connection, action).await?;
                }
            }
            let taken =
                items.iter().zip(&decisions).filter(|(_, decision)| !matches!(decision, RowDecision::Refuse(_)));
            note_names(connection, tenant, taken.flat_map(|(item, _)| item.names()).collect()).await?;
            Ok(decisions)
        })
        .await
}

/// Renews the planner's statistics. Plans for the tables as they were before an import may scan a whole tenant.
pub async fn analyse(pool: &Pool) -> StoreResult<()> {
    let sql = "analyze (skip_locked) submissions, imported_submissions, accepted_submissions";
    let mut connection = pool.get().await?;
    command(sql).execute(&mut connection).await?;
    // Only the tables' owner can analyse them, but a new plan at least knows their size.
    command("discard plans").execute(&mut connection).await?;
    Ok(())
}

struct Write<'a> {
    place: usize,
    id: Uuid,
    key: String,
    item: &'a OldSubmission,
    hashes: Hashes,
    is_update: bool,
}

impl<'a> Write<'a> {
    fn of(
        place: usize,
        item: &'a OldSubmission,
        key: String,
        decision: RowDecision,
        tenant: &str,
    ) -> Option<Write<'a>> {
        let (id, key) = match decision {
            RowDecision::Insert => (item.id(tenant), key),
            RowDecision::InsertBesideCancelled => (item.id(tenant), format!("imported:{}", item.id(tenant))),
            RowDecision::Update(id) => (id, key),
            RowDecision::Unchanged | RowDecision::Live | RowDecision::Refuse(_) => return None,
        };
        Some(Write {
            place,
            id,
            key,
            item,
            hashes: item.hashes(),
            is_update: matches!(decision, RowDecision::Update(_)),
        })
    }
}

fn column<'a, Item, Value>(items: &'a [Item], value: impl Fn(&'a Item) -> Value) -> Vec<Value> {
    items.iter().map(value).collect()
}

async fn write(connection: &mut AsyncPgConnection, run: Run<'_>, rows: &[Write<'_>]) -> StoreResult<HashSet<Uuid>> {
    let requests = column(rows, |row| row.item.request.as_ref());
    let saturated = |number: u32| i32::try_from(number).unwrap_or(i32::MAX);
    let ids: Vec<Uuid> = statement::<SqlUuid>(include_str!("write.sql"))
        .bind::<Text, _>(run.tenant)
        .bind::<SqlUuid, _>(Uuid::now_v7())
        .bind::<Array<SqlUuid>, _>(column(rows, |row| row.id))
        .bind::<Array<Text>, _>(column(rows, |row| &*row.key))
        .bind::<Array<Text>, _>(column(rows, |row| &*row.item.external_id))
        .bind::<Array<Text>, _>(column(rows, |row| &*row.item.user_id))
        .bind::<Array<Text>, _>(column(rows, |row| &*row.item.problem_id))
        .bind::<Array<Nullable<Text>>, _>(column(rows, |row| row.item.contest_id.as_deref()))
        .bind::<Array<Nullable<Text>>, _>(column(rows, |row| row.item.course_id.as_deref()))
        .bind::<Array<Nullable<Text>>, _>(column(rows, |row| row.item.verdict.map(Verdict::as_str)))
        .bind::<Array<Timestamptz>, _>(column(rows, |row| row.item.submitted_at))
        .bind::<Array<Timestamptz>, _>(column(rows, |row| row.item.judged_at))
        .bind::<Array<Nullable<BigInt>>, _>(column(rows, |row| row.item.time_max_ms))
        .bind::<Array<Nullable<BigInt>>, _>(column(rows, |row| row.item.time_total_ms))
        .bind::<Array<Nullable<BigInt>>, _>(column(rows, |row| row.item.memory_max_bytes))
        .bind::<Array<BigInt>, _>(column(rows, |row| row.hashes.identity))
        .bind::<Array<BigInt>, _>(column(rows, |row| row.hashes.result))
        .bind::<Array<Nullable<BigInt>>, _>(column(rows, |row| row.hashes.request))
        .bind::<Array<Nullable<Text>>, _>(column(&requests, |one| one.map(|one| &*one.text)))
        .bind::<Array<Nullable<Integer>>, _>(column(&requests, |one| one.map(|one| saturated(one.facts.cases))))
        .bind::<Array<Nullable<Integer>>, _>(column(&requests, |one| one.map(|one| saturated(one.facts.cpu_time_ms))))
        .bind::<Array<Nullable<Integer>>, _>(column(&requests, |one| {
            one.map(|one| saturated(one.facts.compile_time_ms))
        }))
        .bind::<Array<Bool>, _>(column(rows, |row| row.is_update))
        .bind::<SqlUuid, _>(run.id)
        .bind::<Text, _>(run.source)
        .bind::<Text, _>(run.actor)
        .load(connection)
        .await?;
    Ok(ids.into_iter().collect())
}

/// Adds the names that are missing. An old export must not replace a name that a live submission has brought.
async fn note_names(connection: &mut AsyncPgConnection, tenant: &str, mut names: Vec<[&str; 3]>) -> StoreResult<()> {
    const NOTE: &str = "
        select note_names(array_agg($1), array_agg(kind), array_agg(id), array_agg(name))
        from unnest($2, $3, $4) as given (kind, id, name)
        where not exists (select from display_names n where n.tenant = $1 and n.kind = given.kind and n.id = given.id offset 0)";
    let mut seen = HashSet::new();
    names.retain(|name| seen.insert(*name));
    if !names.is_empty() {
        command(NOTE)
            .bind::<Text, _>(tenant)
            .bind::<Array<Text>, _>(column(&names, |[kind, ..]| *kind))
            .bind::<Array<Text>, _>(column(&names, |[_, id, _]| *id))
            .bind::<Array<Text>, _>(column(&names, |[.., name]| *name))
            .execute(connection)
            .await?;
    }
    Ok(())
}
