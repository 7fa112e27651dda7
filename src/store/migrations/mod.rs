//! The migrations, embedded in the binary and applied under an advisory lock, each in one transaction.

use diesel::Connection;
use diesel::connection::SimpleConnection;
use diesel::migration::MigrationSource;
use diesel::pg::Pg;
use diesel::sql_types::{Bool, Text};
use diesel_async::async_connection_wrapper::AsyncConnectionWrapper;
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use diesel_migrations::{EmbeddedMigrations, MigrationHarness, embed_migrations};

use super::connect::Session;
use super::statement::statement;
use super::{StoreError, StoreResult};

const MIGRATIONS: EmbeddedMigrations = embed_migrations!("migrations");

/// Held while migrating, so that replicas that start together do it one after the other. The number only has to be ours.
const LOCK: &str = "select pg_advisory_lock(7306652951287013153)";
const UNLOCK: &str = "select pg_advisory_unlock(7306652951287013153)";

/// Whoever is connected has prepared statements for the tables as they were. PostgreSQL refuses these for ever where the type or the collation of
/// a column has changed; new connections know nothing of it. A connection that migrates has the name without anything behind it.
const CLOSE_OTHERS: &str = "
    select pg_terminate_backend(pid) from pg_stat_activity
    where datname = current_database() and application_name like 'judge-relay _%'";

/// The session has no statement limit, so an index takes as long as it needs. The first setting exists from PostgreSQL 17. With the second,
/// which some systems lack, the server stops a migration whose process is gone.
const SETTINGS: &str = "
    do $$ begin
        perform set_config(name, '0', false) from pg_settings where name = 'transaction_timeout';
        begin
            set client_connection_check_interval = '2s';
        exception when invalid_parameter_value then null;
        end;
    end $$";
/// Set after the advisory lock is held: another replica's migration is waited for without a limit, a table is not.
const LOCK_LIMIT: &str = "set lock_timeout = '10min'";

/// The one migration that drops views. All others use `create or replace`, which keeps grants and dependent views.
const REBUILDS_VIEWS: &str = "20261224120000";
const KEEP_VIEWS: &str = include_str!("keep_views.sql");
const RESTORE_VIEWS: &str = "do $$ begin execute current_setting('judge_relay.restore'); end $$";

type Blocking = AsyncConnectionWrapper<AsyncPgConnection>;

/// Has the database every migration of this version? Those of later versions do not matter.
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
pub async fn apply(session: Session) -> StoreResult<Vec<String>> {
    let connection = session.connection;
    // The harness blocks its thread, which actix's single-threaded runtimes cannot bear.
    tokio::task::spawn_blocking(move || run_locked(Blocking::from(connection)))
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

fn run_locked(mut connection: Blocking) -> StoreResult<Vec<String>> {
    for sql in [SETTINGS, LOCK, LOCK_LIMIT] {
        connection.batch_execute(sql)?;
    }
    let applied = run_pending(&mut connection).map_err(|error| match connection.batch_execute(UNLOCK) {
        Ok(()) => StoreError::Refused(format!("a migration failed: {error}")),
        Err(_) => StoreError::Unavailable(format!("the connection was lost during a migration: {error}")),
    })?;
    if !applied.is_empty()
        && let Err(error) = connection.batch_execute(CLOSE_OTHERS)
    {
        log::warn!("connections of before the migrations stay open; restart the processes that were running: {error}");
    }
    connection.batch_execute(UNLOCK)?;
    Ok(applied)
}
