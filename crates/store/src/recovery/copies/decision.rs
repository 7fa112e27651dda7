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

/// Whether a replica with this address and these keys may send jobs and webhooks. If so, they are known from now on.
pub async fn admit(connection: &mut AsyncPgConnection, address: &str, keys: &CallbackKeys) -> StoreResult<bool> {
    // A URL can hold a password.
    let hash: String = Sha256::digest(address).iter().map(|byte| format!("{byte:02x}")).collect();
    let marks: Vec<String> =
        keys.fingerprints().map(|key| format!("key {key}")).chain([format!("address {hash}")]).collect();
    Ok(sql_file!("decision_admit.sql", marks, permit = permit()).get_result(connection).await?)
}

/// What [`admit`] would answer. Nothing is stored.
pub async fn would_admit(connection: &mut AsyncPgConnection, address: &str, keys: &CallbackKeys) -> StoreResult<bool> {
    connection.batch_execute("begin").await?;
    let answer = admit(connection, address, keys).await;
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
