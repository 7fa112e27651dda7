//! Tells the status which session a migration waits for.
//!
//! Most migrations wait only briefly and try again, so PostgreSQL's locks rarely show the wait, and a table for it
//! could itself be locked or missing. The connection that watches the migration therefore carries the wait in its
//! `application_name`. Every role can read that name, and it ends with the process.

use diesel_async::{AsyncPgConnection, RunQueryDsl};

use crate::StoreResult;
use crate::db::denied::unless_denied;
use crate::db::locks::describe_session;
use crate::db::sql::sql;

/// The blocker's process id and the migration follow. PostgreSQL keeps 63 bytes, which may cut off the name.
const PREFIX: &str = "judge-relay:waits:";

/// A migration that another session blocks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MigrationWait {
    /// The migration's name.
    pub migration: String,
    /// The blocker's process, application and role.
    pub blocker: String,
}

/// Shows on this connection that `migration` waits for the process `pid`.
pub(super) async fn announce(connection: &mut AsyncPgConnection, migration: &str, pid: i32) -> StoreResult<()> {
    let name = format!("{PREFIX}{pid}:{migration}");
    sql!("select set_config('application_name', {name}, false)", name).execute(connection).await?;
    Ok(())
}

/// Ends what [`announce`] shows.
pub(super) async fn withdraw(connection: &mut AsyncPgConnection) -> StoreResult<()> {
    sql!("reset application_name").execute(connection).await?;
    Ok(())
}

/// The migration of this database that is blocked now. `None` also if the server hides its sessions.
pub async fn read(connection: &mut AsyncPgConnection) -> StoreResult<Option<MigrationWait>> {
    let statement = sql!(
        "select application_name from pg_stat_activity
         where datname = current_database() and starts_with(application_name, {prefix})",
        prefix = PREFIX
    );
    let names = unless_denied(statement.load::<String>(connection).await)?.unwrap_or_default();
    let Some((pid, migration)) = names.iter().find_map(|name| parse(name)) else { return Ok(None) };
    Ok(Some(MigrationWait { migration: migration.to_owned(), blocker: describe_session(connection, pid).await? }))
}

fn parse(name: &str) -> Option<(i32, &str)> {
    let (pid, migration) = name.strip_prefix(PREFIX)?.split_once(':')?;
    Some((pid.parse().ok()?, migration))
}
