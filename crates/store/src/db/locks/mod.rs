//! Names the sessions whose locks hold the service up. Their statements are left out, because they may contain secrets.

use std::fmt::{self, Display};

use diesel_async::{AsyncPgConnection, RunQueryDsl};

use crate::db::denied::unless_denied;
use crate::db::sql::{sql, sql_file};
use crate::schema::TABLES;
use crate::{Pool, StoreResult};

/// A lock of a session that is not the service's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lock {
    holder: String,
    table: Option<String>,
    /// Whether the table cannot even be read.
    pub blocks_reads: bool,
}

impl Display for Lock {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.table {
            Some(table) => write!(out, "{} holds a lock on the table {table}", self.holder),
            None => write!(out, "{} holds a lock for which the service waits", self.holder),
        }
    }
}

/// Up to three locks, first those for which the service waits now. None if the server hides its sessions.
pub async fn list(connection: &mut AsyncPgConnection, endpoint_lockers: &[String]) -> StoreResult<Vec<Lock>> {
    let statement = sql_file!("list.sql", endpoint_lockers, tables = TABLES.to_vec());
    let rows = statement.load::<(i32, Option<String>, bool)>(connection).await;
    let mut locks = Vec::new();
    for (pid, table, blocks_reads) in unless_denied(rows)?.unwrap_or_default() {
        locks.push(Lock { holder: describe_session(connection, pid).await?, table, blocks_reads });
    }
    Ok(locks)
}

/// Makes a command's statements fail soon at a lock. They all use one connection, as long as they run in sequence.
pub async fn limit_waits(pool: &Pool) -> StoreResult<()> {
    sql!("select set_config('lock_timeout', '3s', false)").execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Names a session for an operator.
pub(super) async fn describe_session(connection: &mut AsyncPgConnection, pid: i32) -> StoreResult<String> {
    let statement = sql!(
        "select concat_ws(', ', coalesce(nullif(application_name, ''), backend_type), 'role ' || usename)
         from pg_stat_activity where pid = {pid}",
        pid
    );
    let session = unless_denied(statement.load::<String>(connection).await)?.unwrap_or_default().concat();
    Ok(match pid {
        0 => "a prepared transaction".to_owned(),
        pid if session.is_empty() => format!("PostgreSQL's process {pid}"),
        pid => format!("PostgreSQL's process {pid} ({session})"),
    })
}
