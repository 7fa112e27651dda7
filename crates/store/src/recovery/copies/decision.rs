//! The `deployment_marks` table: whether a replica belongs to this database, or an operator must say "original" or "copy".

use chrono::{DateTime, Utc};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl, SimpleAsyncConnection};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::callback_url::CallbackKeys;
use sha2::{Digest, Sha256};
use uuid::Uuid;

use crate::audit::{self, Action, DONE};
use crate::db::denied::unless_denied;
use crate::db::sql::{Sql, sql, sql_file};
use crate::delivery::instances::DEAD_AFTER_SECONDS;
use crate::{Pool, StoreResult};

/// The mark that accepts the next replica. It names the database and this run of its server, so it is void in every copy.
fn permit() -> Sql<'static> {
    sql!("current_database() || ' ' || extract(epoch from pg_postmaster_start_time())")
}

/// The mark of the database itself, unless the server hides it. A failover and a clone of the disk keep it, but loading
/// a dump into a new database, logical replication and `pg_upgrade` change it.
async fn identity(connection: &mut AsyncPgConnection) -> StoreResult<Option<String>> {
    let statement = sql!(
        "select 'identity ' || system_identifier::text || ' ' || d.oid::text
         from pg_catalog.pg_control_system(), pg_catalog.pg_database d
         where d.datname = current_database()"
    );
    unless_denied(statement.get_result::<String>(connection).await)
}

/// Remembers this database in place of the one that its rows came from.
async fn record_identity(connection: &mut AsyncPgConnection) -> StoreResult<()> {
    let Some(identity) = identity(connection).await? else { return Ok(()) };
    let statement = sql!(
        "with former as (delete from deployment_marks where starts_with(mark, 'identity ') and mark <> {identity})
         insert into deployment_marks (mark) values ({identity}) on conflict do nothing",
        identity
    );
    statement.execute(connection).await?;
    Ok(())
}

/// Whether a replica with this address and these keys may send jobs and webhooks. If so, they are known from now on.
pub async fn admit(connection: &mut AsyncPgConnection, address: &str, keys: &CallbackKeys) -> StoreResult<bool> {
    let identity = identity(connection).await?;
    let is_accepted = decide(connection, address, keys, identity).await?;
    if is_accepted {
        record_identity(connection).await?;
    }
    Ok(is_accepted)
}

async fn decide(
    connection: &mut AsyncPgConnection,
    address: &str,
    keys: &CallbackKeys,
    identity: Option<String>,
) -> StoreResult<bool> {
    // A URL can hold a password.
    let hash: String = Sha256::digest(address).iter().map(|byte| format!("{byte:02x}")).collect();
    let address = format!("address {hash}");
    let keys: Vec<String> = keys.fingerprints().map(|key| format!("key {key}")).collect();
    Ok(sql_file!("decision_admit.sql", address, keys, identity, permit = permit()).get_result(connection).await?)
}

/// What [`admit`] would answer. Nothing is stored.
pub async fn would_admit(connection: &mut AsyncPgConnection, address: &str, keys: &CallbackKeys) -> StoreResult<bool> {
    // If it's hidden, reading it would abort the transaction.
    let identity = identity(connection).await?;
    connection.batch_execute("begin").await?;
    let answer = decide(connection, address, keys, identity).await;
    connection.batch_execute("rollback").await?;
    answer
}

/// Records for the status whether this replica waits for the decision.
pub async fn set_waiting(connection: &mut AsyncPgConnection, instance: Uuid, is_waiting: bool) -> StoreResult<()> {
    let statement = sql!(
        "update instances set awaits_decision = {is_waiting}
         where instance_id = {instance} and awaits_decision <> {is_waiting}",
        instance,
        is_waiting
    );
    statement.execute(connection).await?;
    Ok(())
}

/// The hosts of the live replicas that wait for the decision.
pub async fn waiting_hosts(pool: &Pool) -> StoreResult<Vec<String>> {
    let statement = sql!(
        "select distinct hostname from instances
         where awaits_decision and abs(extract(epoch from clock_timestamp() - heartbeat_at)) < {dead_after_seconds}
         order by 1",
        dead_after_seconds = DEAD_AFTER_SECONDS
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}

/// The newest fresh heartbeat of a replica that does not wait for the decision.
pub async fn working_heartbeat(pool: &Pool) -> StoreResult<Option<DateTime<Utc>>> {
    let newest = sql!(
        "select max(heartbeat_at) from instances
         where not awaits_decision
             and abs(extract(epoch from clock_timestamp() - heartbeat_at)) < {dead_after_seconds}",
        dead_after_seconds = DEAD_AFTER_SECONDS
    );
    Ok(newest.get_result(&mut pool.get().await?).await?)
}

/// The role of the replica that was accepted last. If row-level security hides that, it's the role of a connected one.
pub async fn service_role(connection: &mut AsyncPgConnection) -> StoreResult<Option<String>> {
    let statement =
        sql!("select (select role from deployment_marks where role is not null order by seen_at desc limit 1)");
    if let Some(role) = statement.get_result::<Option<String>>(connection).await? {
        return Ok(Some(role));
    }
    let connected = sql!(
        "select min(usename::text) from pg_stat_activity
         where datname = current_database() and application_name = 'judge-relay engine'"
    );
    Ok(unless_denied(connected.get_result::<Option<String>>(connection).await)?.flatten())
}

/// The tenants and ids of the rejudge batches that would begin further judgings.
pub async fn running_batches(pool: &Pool) -> StoreResult<Vec<(String, Uuid)>> {
    Ok(sql!("select tenant, id from rejudge_batches where state = 'running'").load(&mut pool.get().await?).await?)
}

/// All submissions that wait for a verdict, sorted by tenant. It reads the whole table, and so finds orphaned ones too.
pub async fn open_submissions(pool: &Pool) -> StoreResult<Vec<(String, SubmissionId)>> {
    let statement = sql!("select tenant, id from submissions where state in ('pending', 'judging', 'parked')");
    let mut rows: Vec<(String, Uuid)> = statement.load(&mut pool.get().await?).await?;
    rows.sort_unstable();
    Ok(rows.into_iter().map(|(tenant, id)| (tenant, SubmissionId(id))).collect())
}

/// Accepts the next replica that asks, beside the known ones.
pub async fn record_original(pool: &Pool, by: &str, details: serde_json::Value) -> StoreResult<()> {
    let insert = sql!("insert into deployment_marks (mark) select {permit} on conflict do nothing", permit = permit());
    record(pool, insert, Action { actor: by, action: "database.original", target: "database", outcome: DONE, details })
        .await
}

/// Forgets the replicas of the original, so that the next one that asks is the first, and its consumer groups.
pub async fn record_copy(pool: &Pool, by: &str, details: serde_json::Value) -> StoreResult<()> {
    let action = Action { actor: by, action: "database.copy", target: "database", outcome: DONE, details };
    record(pool, sql!("with forgotten as (delete from consumer_groups) delete from deployment_marks"), action).await
}

async fn record(pool: &Pool, statement: Sql<'_>, action: Action<'_>) -> StoreResult<()> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            statement.execute(connection).await?;
            audit::record(connection, &action).await
        })
        .await
}
