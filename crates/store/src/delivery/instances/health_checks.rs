//! Checks whether PostgreSQL would accept a submission, and stores each replica's findings in `instances.troubles`.

use diesel_async::{RunQueryDsl, SimpleAsyncConnection};
use judge_relay_protocol::health::{HealthCause, HealthReport, StoreFault};
use uuid::Uuid;

use crate::db::denied::unless_denied;
use crate::db::sql::{Sql, decoded, sql};
use crate::delivery::instances::DEAD_AFTER_SECONDS;
use crate::{Pool, StoreResult};

const WRITE_BLOCKERS: &str = "
    select current_setting('transaction_read_only')::bool,
           exists (select 1 from pg_stat_activity
                   where wait_event = 'SyncRep' and query_start < clock_timestamp() - interval '2 seconds')";
/// The same without `pg_stat_activity`.
const READ_ONLY: &str = "select current_setting('transaction_read_only')::bool, false";

/// Why a reachable server cannot commit, if it reports a reason.
pub async fn write_blocker(pool: &Pool) -> StoreResult<Option<HealthCause>> {
    let mut connection = pool.get().await?;
    let (is_read_only, waits): (bool, bool) =
        match unless_denied(Sql::fixed(WRITE_BLOCKERS).get_result(&mut connection).await)? {
            Some(found) => found,
            None => Sql::fixed(READ_ONLY).get_result(&mut connection).await?,
        };
    Ok(is_read_only.then_some(HealthCause::PostgresReadOnly).or(waits.then_some(HealthCause::PostgresNoStandby)))
}

/// EXPLAIN needs the locks and privileges of the insert, and writes nothing. The statements are one implicit transaction.
const TRY_INSERTS: &str = "
    select set_config('lock_timeout', '500ms', true);
    explain insert into submissions default values;
    explain insert into judge_requests default values;
    explain insert into outbox_events default values";

/// Fails if a table that a submission needs is locked, missing or not writable for this role.
pub async fn try_inserts(pool: &Pool) -> StoreResult<()> {
    Ok(pool.get().await?.batch_execute(TRY_INSERTS).await?)
}

/// Stores the problems that one replica has found, and whether it counts `fsync=off` as one.
pub async fn write(pool: &Pool, instance: Uuid, troubles: &[StoreFault], requires_fsync: bool) -> StoreResult<()> {
    let statement = sql!(
        "update instances set troubles = {troubles}, requires_fsync = {requires_fsync}
         where instance_id = {instance} and (troubles <> {troubles} or requires_fsync <> {requires_fsync})",
        instance,
        requires_fsync,
        troubles = serde_json::json!(troubles)
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Whether the server has `fsync` off although a live replica requires it. A command doesn't have the replicas' variables.
pub async fn lacks_fsync(pool: &Pool) -> StoreResult<bool> {
    let statement = sql!(
        "select not current_setting('fsync')::bool and exists (
             select from instances
             where requires_fsync and abs(extract(epoch from clock_timestamp() - heartbeat_at)) < {dead_after_seconds})",
        dead_after_seconds = DEAD_AFTER_SECONDS
    );
    Ok(statement.get_result(&mut pool.get().await?).await?)
}

/// The reports of the live replicas that have found problems.
pub async fn reports(pool: &Pool) -> StoreResult<Vec<HealthReport>> {
    let statement = sql!(
        "select json_build_object('hostname', hostname, 'troubles', troubles)::text from instances
         where troubles <> '[]' and abs(extract(epoch from clock_timestamp() - heartbeat_at)) < {dead_after_seconds}",
        dead_after_seconds = DEAD_AFTER_SECONDS
    );
    let rows: Vec<String> = statement.load(&mut pool.get().await?).await?;
    rows.iter().map(|text| decoded(text)).collect()
}
