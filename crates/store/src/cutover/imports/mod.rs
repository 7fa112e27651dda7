//! Stores submissions that another system has judged. One transaction writes a batch with all its effects.

pub mod undo;

use std::collections::HashSet;

use chrono::{DateTime, Utc};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_judging::problem::stored::StoredRequest;
use judge_relay_protocol::Verdict;
use judge_relay_protocol::import::{Hashes, ImportPolicy, OldSubmission, RowDecision, RowRefusal, StoredRow, decide};
use uuid::Uuid;

use crate::audit::{self, Action};
use crate::db::hidden_tenant::HiddenTenant;
use crate::db::sql::{Sql, column, row, sql, sql_file};
use crate::delivery::replaced_imports;
use crate::operator::disqualifications;
use crate::{Pool, StoreResult};

/// Admits one batch or undo of a tenant at a time.
fn lock_imports(tenant: &str) -> Sql<'_> {
    sql!("select pg_advisory_xact_lock(hashtextextended('judge-relay import ' || {tenant}, 0))", tenant)
}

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
    let statement = sql_file!("retention.sql", tenant);
    let (days, first, last): (i32, Time, Time) = statement.get_result(&mut pool.get().await?).await?;
    Ok((days, first.zip(last).map(Into::into)))
}

/// Do recent live submissions lack an external id? An import can recognise them only by their keys.
pub async fn has_live_without_external_id(pool: &Pool, tenant: &str) -> StoreResult<bool> {
    let statement = sql!(
        "select count(*) > count(external_id)
         from (select external_id from submissions where tenant between {tenant} and {tenant} order by tenant, id desc
             limit 10000) newest",
        tenant
    );
    Ok(statement.get_result(&mut pool.get().await?).await?)
}

row! {
    #[derive(Clone, Copy)]
    struct EarlierImport {
        submission_id: Uuid,
        identity_hash: i64,
        result_hash: i64,
        request_hash: Option<i64>,
        score_hash: Option<i64>,
        is_replaced: bool,
    }
}

row! {
    /// A submission that has a row's key or external id.
    #[derive(Clone, Copy)]
    struct OtherSubmission {
        id: Uuid,
        is_same: bool,
        is_cancelled: bool,
    }
}

/// What an import would do with each of these submissions, and the keys that they would get. Their external ids must differ.
pub async fn plan(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    items: &[&OldSubmission],
    policy: &ImportPolicy,
) -> StoreResult<(Vec<RowDecision>, Vec<String>)> {
    row! {
        struct Row {
            earlier_import: Option<EarlierImport>,
            can_change: bool,
            other: Option<OtherSubmission>,
            shadow_key: Option<String>,
        }
    }
    let statement = sql_file!(
        "look_up.sql",
        tenant,
        external_ids = column(items, |item| &*item.external_id),
        keys = column(items, |item| &*item.key),
        user_ids = column(items, |item| &*item.user_id),
        problem_ids = column(items, |item| &*item.problem_id),
        shadows_tenant = HiddenTenant::Shadows.of(tenant)
    );
    let rows: Vec<Row> = statement.load(connection).await?;
    let stored = |row: &Row| match (row.earlier_import, row.other) {
        (
            Some(EarlierImport { submission_id, identity_hash, result_hash, request_hash, score_hash, is_replaced }),
            _,
        ) => {
            let hashes =
                Hashes { identity: identity_hash, result: result_hash, request: request_hash, score: score_hash };
            StoredRow::Imported { id: submission_id, hashes, can_change: row.can_change, is_replaced }
        }
        (_, Some(OtherSubmission { id, is_same, is_cancelled })) => StoredRow::Other { id, is_same, is_cancelled },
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
    let decisions = connection
        .transaction(async |connection| {
            lock_imports(tenant).execute(connection).await?;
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
                disqualifications::exclude_imported(connection, tenant, &Vec::from_iter(written)).await?;
                if let Some(action) = action {
                    audit::record(connection, action).await?;
                }
            }
            let taken =
                items.iter().zip(&decisions).filter(|(_, decision)| !matches!(decision, RowDecision::Refuse(_)));
            note_names(connection, tenant, taken.flat_map(|(item, _)| item.names()).collect()).await?;
            StoreResult::Ok(decisions)
        })
        .await?;
    // Also for unchanged rows, so that a rerun completes an import that was killed here.
    let external_ids = column(items, |item| &*item.external_id);
    replaced_imports::replace_overtaken(&mut connection, tenant, &external_ids).await?;
    Ok(decisions)
}

/// Renews the planner's statistics. Plans for the tables as they were before an import may scan a whole tenant.
pub async fn analyse(pool: &Pool) -> StoreResult<()> {
    let mut connection = pool.get().await?;
    let statement =
        sql!("analyze (skip_locked) submissions, imported_submissions, accepted_submissions, counted_scores");
    statement.execute(&mut connection).await?;
    // Only the tables' owner can analyse them, but a new plan at least knows their size.
    sql!("discard plans").execute(&mut connection).await?;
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
            RowDecision::Unchanged | RowDecision::NotUpdated { .. } | RowDecision::Live | RowDecision::Refuse(_) => {
                return None;
            }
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

async fn write(connection: &mut AsyncPgConnection, run: Run<'_>, rows: &[Write<'_>]) -> StoreResult<HashSet<Uuid>> {
    let requests = column(rows, |row| row.item.request.as_ref());
    let programs = column(rows, |row| row.item.program.as_ref().map(StoredRequest::text));
    let saturated = |number: u32| i32::try_from(number).unwrap_or(i32::MAX);
    let statement = sql_file!(
        "write.sql",
        tenant = run.tenant,
        deltas_id = Uuid::now_v7(),
        ids = column(rows, |row| row.id),
        keys = column(rows, |row| &*row.key),
        external_ids = column(rows, |row| &*row.item.external_id),
        user_ids = column(rows, |row| &*row.item.user_id),
        problem_ids = column(rows, |row| &*row.item.problem_id),
        contest_ids = column(rows, |row| row.item.contest_id.as_deref()),
        course_ids = column(rows, |row| row.item.course_id.as_deref()),
        verdicts = column(rows, |row| row.item.verdict.map(Verdict::as_str)),
        scores = column(rows, |row| row.item.score.map(|old| f64::from(old.score))),
        max_scores = column(rows, |row| row.item.score.map(|old| f64::from(old.max_score))),
        are_maxima_given = column(rows, |row| row.item.score.map(|old| old.is_max_given)),
        submitted_at = column(rows, |row| row.item.submitted_at),
        judged_at = column(rows, |row| row.item.judged_at),
        time_max_ms = column(rows, |row| row.item.time_max_ms),
        time_total_ms = column(rows, |row| row.item.time_total_ms),
        memory_max_bytes = column(rows, |row| row.item.memory_max_bytes),
        identity_hashes = column(rows, |row| row.hashes.identity),
        result_hashes = column(rows, |row| row.hashes.result),
        request_hashes = column(rows, |row| row.hashes.request),
        score_hashes = column(rows, |row| row.hashes.score),
        programs,
        requests = column(&requests, |one| one.map(|one| &*one.text)),
        case_counts = column(&requests, |one| one.map(|one| saturated(one.facts.cases))),
        cpu_time_ms = column(&requests, |one| one.map(|one| saturated(one.facts.cpu_time_ms))),
        compile_time_ms = column(&requests, |one| { one.map(|one| saturated(one.facts.compile_time_ms)) }),
        are_updates = column(rows, |row| row.is_update),
        run = run.id,
        source = run.source,
        actor = run.actor
    );
    let ids: Vec<Uuid> = statement.load(connection).await?;
    Ok(ids.into_iter().collect())
}

/// Adds the names that are missing. An old export must not replace a name that a live submission has brought.
async fn note_names(connection: &mut AsyncPgConnection, tenant: &str, mut names: Vec<[&str; 3]>) -> StoreResult<()> {
    let mut seen = HashSet::new();
    names.retain(|name| seen.insert(*name));
    if !names.is_empty() {
        let note = sql!(
            "select note_names(array_agg({tenant}::text), array_agg(kind), array_agg(id), array_agg(name))
             from unnest({kinds}::text[], {ids}::text[], {names}::text[]) as given (kind, id, name)
             where not exists (select from display_names n
                 where n.tenant = {tenant} and n.kind = given.kind and n.id = given.id offset 0)",
            tenant,
            kinds = column(&names, |[kind, ..]| *kind),
            ids = column(&names, |[_, id, _]| *id),
            names = column(&names, |[.., name]| *name)
        );
        note.execute(connection).await?;
    }
    Ok(())
}
