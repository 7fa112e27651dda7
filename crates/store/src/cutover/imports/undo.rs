//! Lists the runs of the import, and undoes one: a single transaction removes all submissions that it has added, or none.

use std::collections::BTreeSet;

use chrono::{DateTime, Utc};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use serde::Serialize;
use uuid::Uuid;

use super::lock_imports;
use crate::audit::{self, Action, Answered, DONE};
use crate::db::sql::{row, sql, sql_file};
use crate::delivery::counters;
use crate::reports::search::index;
use crate::{Pool, StoreResult};

/// The submissions of one statement.
const REMOVED_TOGETHER: usize = 2_000;
/// The changed submissions that a refusal names.
const EXAMPLES: usize = 5;

row! {
    /// A run that has added submissions.
    #[derive(Debug, Serialize)]
    pub struct RunRow {
        pub id: Uuid,
        /// When it stored its first rows.
        pub created_at: DateTime<Utc>,
        /// The operator.
        pub created_by: String,
        /// The name of the file.
        pub source: String,
        /// The number of submissions.
        pub added: i64,
    }
}

/// The runs of a tenant that were not undone, newest first.
pub async fn runs(pool: &Pool, tenant: &str) -> StoreResult<Vec<RunRow>> {
    let statement = sql!(
        "select id, created_at, created_by, source, added from import_runs where tenant = {tenant} order by id desc",
        tenant
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}

/// What an undo has removed.
#[derive(Debug, Default)]
pub struct Removed {
    /// The number of submissions.
    pub count: usize,
    /// The ids of its counter deltas.
    deltas: Vec<Uuid>,
    /// Kind and id of the names that may be unused now.
    names: BTreeSet<(String, String)>,
    /// Where the queue of the search index ended before the undo.
    earlier_changes: index::QueueEnd,
}

/// Removes the submissions that a run has added, unless one has changed or expired, and writes the audit log. A dry run only checks.
pub async fn undo(pool: &Pool, tenant: &str, run: Uuid, by: &str, dry_run: bool) -> StoreResult<Answered<Removed>> {
    let earlier_changes = index::QueueEnd::now(pool).await?;
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            lock_imports(tenant).execute(connection).await?;
            let statement = sql!("select source from import_runs where id = {run} and tenant = {tenant}", run, tenant);
            let sources: Vec<String> = statement.load(connection).await?;
            let Some(source) = sources.into_iter().next() else { return Ok(Answered::Missing) };
            let (ids, refusal) = lock(connection, run).await?;
            let mut removed = Removed { count: ids.len(), earlier_changes, ..Removed::default() };
            if !dry_run {
                if refusal.is_none() {
                    remove(connection, run, &ids, &mut removed).await?;
                }
                let details = serde_json::json!({ "tenant": tenant, "run": run, "count": ids.len() });
                let outcome = refusal.as_deref().unwrap_or(DONE);
                let action = Action { actor: by, action: "submission.import_undo", target: &source, outcome, details };
                audit::record(connection, &action).await?;
            }
            Ok(refusal.map_or(Answered::Done(removed), Answered::Refused))
        })
        .await
}

/// Locks the submissions of a run. Returns them, and why they cannot be removed.
async fn lock(connection: &mut AsyncPgConnection, run: Uuid) -> StoreResult<(Vec<Uuid>, Option<String>)> {
    let rows: Vec<(Uuid, Option<(String, String)>)> = sql_file!("lock_run.sql", run).load(connection).await?;
    let changed = || rows.iter().filter_map(|(_, change)| change.as_ref());
    let examples: Vec<String> = changed().take(EXAMPLES).map(|(id, change)| format!("{id:?} {change}")).collect();
    let refusal = (!examples.is_empty()).then(|| {
        format!(
            "the import cannot be undone, because {} of its {} submissions have changed or expired: {}. Nothing was \
             removed; `judge-relay exclude` takes submissions out of the counters",
            changed().count(),
            rows.len(),
            examples.join(", ")
        )
    });
    Ok((rows.into_iter().map(|(id, _)| id).collect(), refusal))
}

async fn remove(connection: &mut AsyncPgConnection, run: Uuid, ids: &[Uuid], removed: &mut Removed) -> StoreResult<()> {
    for ids in ids.chunks(REMOVED_TOGETHER) {
        let deltas = Uuid::now_v7();
        let names: Vec<(String, String)> = sql_file!("remove.sql", ids, deltas).load(connection).await?;
        removed.deltas.push(deltas);
        removed.names.extend(names);
    }
    sql!("delete from import_runs where id = {run}", run).execute(connection).await?;
    Ok(())
}

/// Updates the counters and the search index after an undo, and deletes what is empty then. A corrected file that is imported
/// next has the same submission ids, and would keep their old entries and names.
pub async fn clean_up(pool: &Pool, tenant: &str, removed: &Removed) -> StoreResult<()> {
    loop {
        // The lock waits for a replica that is summing them.
        let unsummed = sql!(
            "select count(*) from (select from counter_moves where id = any({deltas}) for update) locked",
            deltas = &removed.deltas
        );
        let left: i64 = unsummed.get_result(&mut pool.get().await?).await?;
        if left == 0 {
            break;
        }
        counters::sum(pool, counters::SUM_VERDICTS_MAX).await?;
    }
    index::catch_up_since(pool, removed.earlier_changes).await?;
    let (kinds, ids): (Vec<&str>, Vec<&str>) = removed.names.iter().map(|(kind, id)| (&**kind, &**id)).unzip();
    let statement = sql_file!("remove_unused.sql", tenant, kinds, ids);
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}
