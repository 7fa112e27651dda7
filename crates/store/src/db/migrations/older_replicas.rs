//! Finds the replicas of the releases that must be stopped before an upgrade: all before 0.13.0.
//!
//! Every release writes its version and a heartbeat into `instances`. The query names only the columns of the first
//! migration, so it works before the others.

use diesel_async::{AsyncPgConnection, RunQueryDsl};

use super::history::History;
use crate::StoreResult;
use crate::db::denied::unless_denied;
use crate::db::sql::sql;

/// The hosts of those that are alive. In all of these releases, a heartbeat counts for six seconds.
pub async fn hosts(connection: &mut AsyncPgConnection) -> StoreResult<Vec<String>> {
    let statement = sql!(
        "select distinct hostname from instances
         where version ~ '^0[.]([0-9]|1[0-2])[.]' and abs(extract(epoch from clock_timestamp() - heartbeat_at)) < 6
         order by hostname"
    );
    Ok(statement.load(connection).await?)
}

/// Why this version must neither migrate the database nor start on it yet, even if no migration is pending.
pub async fn refusal(connection: &mut AsyncPgConnection) -> StoreResult<Option<String>> {
    if History::in_use(connection).await?.is_none() {
        return Ok(None);
    }
    // A role that may not read the table cannot migrate either, and the later steps say what it lacks.
    let hosts = unless_denied(hosts(connection).await)?.unwrap_or_default();
    if hosts.is_empty() {
        return Ok(None);
    }
    Ok(Some(format!("a replica older than 0.13.0 runs on {}; stop it first", hosts.join(", "))))
}
