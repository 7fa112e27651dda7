//! Explains why rows that the service needs seem to be gone. PostgreSQL reports no error for either cause.
//!
//! If only the role that runs `judge-relay status` can't see the rows, the notice just warns that the status is
//! incomplete.

use std::fmt;

use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};

use crate::db::denied::unless_denied;
use crate::db::error::LOCK_NOT_AVAILABLE;
use crate::db::sql::{sql, sql_file};
use crate::schema::TABLES;
use crate::{StoreError, StoreResult};

const MIGRATION_TABLES: &[&str] = &["__diesel_schema_migrations", "judge_relay_migrations"];
/// A row of default values repairs these tables, because the service then fills in that row.
const REPAIRED_BY_DEFAULTS: [&str; 2] = ["controller_reports", "controller_state"];
/// A message names up to this many tables.
const TABLES_NAMED: usize = 5;

/// Why rows are missing. It displays the cause and the fix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MissingRows {
    /// Row-level security hides them. The role is quoted as in SQL. It's either the service's or only the reader's.
    Hidden { role: String, is_service: bool, tables: Vec<String> },
    /// Someone truncated the tables, or deleted their rows.
    Emptied { tables: Vec<String> },
}

impl fmt::Display for MissingRows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MissingRows::Hidden { role, tables, .. } => write!(
                f,
                "row-level security hides all rows of {} from the role {role}. Either run `ALTER ROLE {role} \
                 BYPASSRLS`, or run `CREATE POLICY judge_relay ON name TO {role} USING (true)` for each table",
                listed(tables)
            ),
            MissingRows::Emptied { tables } => {
                write!(f, "someone truncated {}, or deleted all rows there. ", listed(tables))?;
                if tables.iter().all(|table| REPAIRED_BY_DEFAULTS.contains(&table.as_str())) {
                    let insert = |table| format!("INSERT INTO {table} DEFAULT VALUES;");
                    write!(f, "Run `{}`", tables.iter().map(insert).collect::<Vec<_>>().join(" "))
                } else {
                    f.write_str(
                        "Copy the missing rows from a backup. Don't restore the whole database unless submissions are \
                         missing too",
                    )
                }
            }
        }
    }
}

fn listed(tables: &[String]) -> String {
    match tables.split_at_checked(TABLES_NAMED) {
        Some((named, others)) if !others.is_empty() => format!("{} and {} more", named.join(", "), others.len()),
        _ => tables.join(", "),
    }
}

/// Finds tables that are hidden from the `service` role or from this connection's role. It only reads the catalog, so
/// it doesn't wait for locks.
pub async fn hidden(connection: &mut AsyncPgConnection, service: Option<&str>) -> StoreResult<Option<MissingRows>> {
    let statement = sql_file!("hidden.sql", tables = [TABLES, MIGRATION_TABLES].concat(), service);
    let found = unless_denied(statement.load::<(String, bool, Vec<String>)>(connection).await)?;
    let first = found.into_iter().flatten().next();
    Ok(first.map(|(role, is_service, tables)| MissingRows::Hidden { role, is_service, tables }))
}

/// Finds tables that are hidden from the service, or else emptied ones, or else those hidden only from this connection's
/// role. The database must be migrated.
pub async fn find(connection: &mut AsyncPgConnection, service: Option<&str>) -> StoreResult<Option<MissingRows>> {
    let hidden = hidden(connection, service).await?;
    if matches!(hidden, Some(MissingRows::Hidden { is_service: true, .. })) {
        return Ok(hidden);
    }
    let tables = emptied(connection, service).await?;
    Ok(if tables.is_empty() { hidden } else { Some(MissingRows::Emptied { tables }) })
}

/// Finds nothing if one of the tables is locked or this role isn't allowed to read it.
async fn emptied(connection: &mut AsyncPgConnection, service: Option<&str>) -> StoreResult<Vec<String>> {
    let found = connection.transaction(async |connection| {
        sql!("select set_config('lock_timeout', '1ms', true)").execute(connection).await?;
        StoreResult::Ok(sql_file!("emptied.sql", service).load::<String>(connection).await?)
    });
    match found.await {
        Err(StoreError::Temporary { sqlstate, .. }) if sqlstate == LOCK_NOT_AVAILABLE => Ok(Vec::new()),
        found => Ok(unless_denied(found)?.unwrap_or_default()),
    }
}
