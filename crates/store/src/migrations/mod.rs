//! The migrations, embedded in the binary and applied under an advisory lock, each in one transaction.

use diesel::Connection;
use diesel::connection::SimpleConnection;
use diesel::migration::MigrationSource;
use diesel::pg::Pg;
use diesel::sql_types::{Bool, Text};
use diesel_async::async_connection_wrapper::AsyncConnectionWrapper;
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use diesel_migrations::{EmbeddedMigrations, MigrationHarness, embed_migrations};

use super::connect::ReadyConnection;
use super::statement::statement;
use super::{StoreError, StoreResult, privileges};

const MIGRATIONS: EmbeddedMigrations = embed_migrations!("../../migrations");

/// Serialises the migrations of replicas that start together. The number is arbitrary.
const LOCK: &str = "select pg_advisory_lock(7306652951287013153)";
const UNLOCK: &str = "select pg_advisory_unlock(7306652951287013153)";

/// Open connections have prepared statements for the old tables. PostgreSQL rejects those permanently if a column's
/// type or collation has changed, so the connections must be replaced. The pattern spares migrating connections, whose
/// name has no suffix.
const CLOSE_OTHERS: &str = "
    select pg_terminate_backend(pid) from pg_stat_activity
    where datname = current_database() and application_name like 'judge-relay _%'";

/// Set after the advisory lock is held: another replica's migration is waited for without a limit, a table is not.
const LOCK_LIMIT: &str = "set lock_timeout = '10min'";

/// The one migration that drops views. All others use `create or replace`, which keeps grants and dependent views.
const REBUILDS_VIEWS: &str = "20261224120000";
const KEEP_VIEWS: &str = include_str!("keep_views.sql");
const RESTORE_VIEWS: &str = "do $$ begin execute current_setting('judge_relay.restore'); end $$";

type Blocking = AsyncConnectionWrapper<AsyncPgConnection>;

/// Whether the database has every migration of this version. Those of later versions do not matter.
pub async fn are_applied(connection: &mut AsyncPgConnection) -> StoreResult<bool> {
    let has_table = statement::<Bool>("select to_regclass('__diesel_schema_migrations') is not null");
    if !has_table.get_result::<bool>(connection).await? {
        return Ok(false);
    }
    let applied: Vec<String> =
        statement::<Text>("select version::text from __diesel_schema_migrations").load(connection).await?;
    let ours =
        MigrationSource::<Pg>::migrations(&MIGRATIONS).map_err(|error| StoreError::Refused(error.to_string()))?;
    Ok(ours.iter().all(|migration| applied.contains(&migration.name().version().to_string())))
}

/// Connects and [applies](apply) what is pending.
pub async fn run(url: &str) -> StoreResult<Vec<String>> {
    apply(super::pool::single(url).await?).await
}

/// Applies what is pending and returns the versions. Dropping the future closes the connection, which rolls the running migration back.
pub async fn apply(mut session: ReadyConnection) -> StoreResult<Vec<String>> {
    let advice = privileges::cannot_migrate(&mut session).await?.map(|why| format!("; {why}")).unwrap_or_default();
    let connection = session.connection;
    // The harness blocks its thread, which would stall a single-threaded actix runtime.
    tokio::task::spawn_blocking(move || run_locked(Blocking::from(connection), &advice))
        .await
        .map_err(|error| StoreError::Refused(format!("the migration task failed: {error}")))?
}

fn run_pending(connection: &mut Blocking) -> diesel::migration::Result<Vec<String>> {
    let mut applied = Vec::new();
    for migration in connection.pending_migrations(MIGRATIONS)? {
        let version = migration.name().version().to_string();
        if version == REBUILDS_VIEWS {
            connection.transaction(|connection| -> diesel::migration::Result<()> {
                connection.batch_execute(KEEP_VIEWS)?;
                connection.run_migration(&*migration)?;
                Ok(connection.batch_execute(RESTORE_VIEWS)?)
            })?;
        } else {
            connection.run_migration(&*migration)?;
        }
        applied.push(version);
    }
    Ok(applied)
}

/// `advice` follows the error of a failed migration.
fn run_locked(mut connection: Blocking, advice: &str) -> StoreResult<Vec<String>> {
    for sql in [include_str!("settings.sql"), LOCK, LOCK_LIMIT] {
        connection.batch_execute(sql)?;
    }
    let applied = run_pending(&mut connection).map_err(|error| match connection.batch_execute(UNLOCK) {
        Ok(()) => StoreError::Refused(format!("a migration failed: {error}{advice}")),
        Err(_) => StoreError::Unavailable(format!("the connection was lost during a migration: {error}")),
    })?;
    if !applied.is_empty()
        && let Err(error) = connection.batch_execute(CLOSE_OTHERS)
    {
        log::warn!("could not close the connections opened before the migration; restart the other replicas: {error}");
    }
    connection.batch_execute(UNLOCK)?;
    Ok(applied)
}
