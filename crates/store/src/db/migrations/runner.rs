//! Applies one migration after another, and repeats one that did not get its locks.
//!
//! While a migration waits for an exclusive lock, every later statement on that table waits behind it. So the migration
//! waits only briefly, rolls back, and lets the service work before it tries again.

use std::time::Duration;

use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl, SimpleAsyncConnection};

use super::blockers::Blockers;
use super::history::History;
use super::{Migration, indexes};
use crate::db::connect::Connector;
use crate::db::sql::{Sql, sql};
use crate::{StoreError, StoreResult};

/// Far below the time limit of a request. It is also below the default `deadlock_timeout`, so in a deadlock the
/// migration gives way.
const LOCK_LIMIT: &str = "set local lock_timeout = '300ms'";
const PAUSE: Duration = Duration::from_secs(2);
/// `lock_not_available` and `deadlock_detected`.
const LOCK_ERRORS: [&str; 2] = ["55P03", "40P01"];

/// The migrations that change a column's type or collation. PostgreSQL then permanently rejects the statements that
/// were prepared for the old column, so the replicas' connections must be replaced.
const CHANGE_COLUMN_TYPES: [&str; 1] = ["2026-12-24-120000_bytewise"];
/// The pattern spares migrating connections, whose name has no suffix.
const CLOSE_OTHERS: &str = "
    select pg_terminate_backend(pid) from pg_stat_activity
    where datname = current_database() and application_name like 'judge-relay _%'";

/// The one migration that drops views. All others use `create or replace`, which keeps grants and dependent views.
const REBUILDS_VIEWS: &str = "2026-12-24-120000_bytewise";
const KEEP_VIEWS: &str = include_str!("keep_views.sql");
const RESTORE_VIEWS: &str = "do $$ begin execute current_setting('judge_relay.restore'); end $$";

/// A migration can leave lines for the log in this setting. A `raise warning` would appear again with each try.
const WARNINGS: &str = "select coalesce(current_setting('judge_relay.warnings', true), '')";

/// Returns the versions that it applied. The caller holds the advisory lock.
pub(super) async fn apply_pending(
    connector: &Connector,
    connection: &mut AsyncPgConnection,
    migrations: &[Migration<'_>],
) -> StoreResult<Vec<String>> {
    let history = History::of_current_schema(connection).await?;
    let pending = history.pending(connection, migrations).await?;
    let pid = sql!("select pg_backend_pid()").get_result::<i32>(connection).await?;
    let blockers = Blockers::default();
    let apply_all = async {
        for migration in &pending {
            let applied = apply(connection, migration, &history, &blockers).await;
            applied.map_err(|error| StoreError::refused(format!("{}: {}", migration.name, error.message())))?;
        }
        blockers.finish_look().await;
        Ok(pending.iter().map(Migration::version).collect())
    };
    tokio::select! {
        biased;
        applied = apply_all => applied,
        never = blockers.watch(connector, pid) => match never {},
    }
}

async fn apply(
    connection: &mut AsyncPgConnection,
    migration: &Migration<'_>,
    history: &History,
    blockers: &Blockers,
) -> StoreResult<()> {
    blockers.begin(migration.name);
    let mut vacuumed_tables = Vec::new();
    loop {
        match try_once(connection, migration, history, &vacuumed_tables).await {
            Err(StoreError::Temporary { sqlstate, .. }) if LOCK_ERRORS.contains(&sqlstate.as_str()) => {}
            other => break other?,
        }
        tokio::time::sleep(PAUSE).await;
        vacuumed_tables.extend(blockers.take_vacuumed_tables());
    }
    if CHANGE_COLUMN_TYPES.contains(&migration.name)
        && let Err(error) = connection.batch_execute(CLOSE_OTHERS).await
    {
        log::warn!("could not close the connections opened before the migration; restart the other replicas: {error}");
    }
    Ok(())
}

async fn try_once(
    connection: &mut AsyncPgConnection,
    migration: &Migration<'_>,
    history: &History,
    vacuumed_tables: &[String],
) -> StoreResult<()> {
    if let Some(changes) = indexes::changes(migration.sql) {
        for change in changes {
            change.apply(connection).await?;
        }
        return history.record(connection, migration).await;
    }
    let warnings = connection
        .transaction(async |connection| {
            // PostgreSQL cancels an autovacuum only for a session that has waited for `deadlock_timeout`. This lock may
            // be waited for that long, because it conflicts with vacuum but not with reads or writes.
            for table in vacuumed_tables {
                connection.batch_execute(&format!("lock table {table} in share update exclusive mode")).await?;
            }
            connection.batch_execute(LOCK_LIMIT).await?;
            if migration.name == REBUILDS_VIEWS {
                for sql in [KEEP_VIEWS, migration.sql, RESTORE_VIEWS] {
                    connection.batch_execute(sql).await?;
                }
            } else {
                connection.batch_execute(migration.sql).await?;
            }
            history.record(connection, migration).await?;
            StoreResult::Ok(Sql::fixed(WARNINGS).get_result::<String>(connection).await?)
        })
        .await?;
    warnings.lines().for_each(|warning| log::warn!("{}: {warning}", migration.name));
    Ok(())
}
