//! The `instances` table: which processes run.

pub mod actors;
pub mod health_checks;

use chrono::{DateTime, Utc};
use diesel::sql_types::{Bool, Integer, Text, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use super::reports::decoded;
use super::statement::{command, statement};
use super::{Pool, StoreResult};

/// A heartbeat older than this many seconds is a dead process. They are sent every two seconds.
pub const DEAD_AFTER_SECONDS: i32 = 6;

/// A process whose last beat is older than this many seconds when it beats again had a gap: it begins anew. Less than the above by
/// more than a beat's period and the wait after a failed one, so that after an outage that was no gap nobody looks dead.
const GAP_SECONDS: i32 = 3;

/// Says that this process lives. The row's `started_at` is the instant since which it has been heard of without a gap; a clock that
/// jumped back is a gap, too.
pub async fn heartbeat(pool: &Pool, instance: Uuid, hostname: &str) -> StoreResult<()> {
    let sql = "insert into instances (instance_id, hostname, version) values ($1, $2, $3)
               on conflict (instance_id) do update
               set heartbeat_at = clock_timestamp(),
                   started_at = case when instances.heartbeat_at >= clock_timestamp() - $4 * interval '1 second'
                                      and instances.heartbeat_at <= clock_timestamp()
                                     then instances.started_at else clock_timestamp() end";
    command(sql)
        .bind::<SqlUuid, _>(instance)
        .bind::<Text, _>(hostname)
        .bind::<Text, _>(env!("CARGO_PKG_VERSION"))
        .bind::<Integer, _>(GAP_SECONDS)
        .execute(&mut pool.get().await?)
        .await?;
    Ok(())
}

/// The processes whose heartbeat is fresh. One further in the future than a beat is old when it dies was written by a clock
/// that has jumped back since.
pub async fn alive(pool: &Pool) -> StoreResult<Vec<Uuid>> {
    let sql = "select instance_id from instances
               where heartbeat_at > clock_timestamp() - $1 * interval '1 second'
                 and heartbeat_at < clock_timestamp() + $1 * interval '1 second'";
    let alive = statement::<SqlUuid>(sql).bind::<Integer, _>(DEAD_AFTER_SECONDS).load(&mut pool.get().await?).await?;
    Ok(alive)
}

/// A process of the service, for people.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InstanceReport {
    /// Its id: the owner of leases, the name of its consumers.
    pub instance_id: Uuid,
    /// Its host; in Kubernetes the pod.
    pub hostname: String,
    /// The version of the software.
    pub version: String,
    /// Since when it has been heard of without a gap.
    pub started_at: DateTime<Utc>,
    /// When it was last heard of.
    pub heartbeat_at: DateTime<Utc>,
    /// Is its heartbeat fresh? Others take over what a dead one held.
    pub is_alive: bool,
    /// May its actors be made to fail on purpose? Null: it has not told yet.
    pub drills: Option<bool>,
    /// Its actors that are not running, by name; a process that works has none.
    pub troubled_actors: Vec<String>,
    /// Attempts whose POST it has under way, or had when it died.
    pub sending: i64,
}

/// Those that live, and those that died within a day without a word. The newest first.
pub async fn list(pool: &Pool) -> StoreResult<Vec<InstanceReport>> {
    let sql = "select row_to_json(r)::text from (
                   select i.instance_id, i.hostname, i.version, i.started_at, i.heartbeat_at, a.drills,
                          i.heartbeat_at > clock_timestamp() - $1 * interval '1 second'
                              and i.heartbeat_at < clock_timestamp() + $1 * interval '1 second' as is_alive,
                          array(select actor ->> 'name' from jsonb_array_elements(a.actors) actor
                                where actor ->> 'state' <> 'running') as troubled_actors,
                          coalesce(t.sending, 0) as sending
                   from instances i left join instance_actors a using (instance_id)
                   left join (select instance_id, count(*) as sending from judge_attempts
                              where state = 'sending' and finished_at is null group by 1) t
                        using (instance_id)
                   order by is_alive desc, i.heartbeat_at desc limit 1000
               ) r";
    let rows: Vec<String> =
        statement::<Text>(sql).bind::<Integer, _>(DEAD_AFTER_SECONDS).load(&mut pool.get().await?).await?;
    rows.iter().map(|text| decoded(text)).collect()
}

/// May this process take others for dead? Only if it has itself been heard of without a gap for as long as a dead one is silent:
/// after an outage of PostgreSQL every heartbeat is old, and nobody is dead.
pub async fn may_declare_others_dead(pool: &Pool, instance: Uuid) -> StoreResult<bool> {
    let sql = "select exists (
                   select 1 from instances
                   where instance_id = $1 and started_at <= clock_timestamp() - $2 * interval '1 second'
                     and heartbeat_at > clock_timestamp() - $3 * interval '1 second'
                     and heartbeat_at <= clock_timestamp())";
    let may = statement::<Bool>(sql)
        .bind::<SqlUuid, _>(instance)
        .bind::<Integer, _>(DEAD_AFTER_SECONDS)
        .bind::<Integer, _>(GAP_SECONDS)
        .get_result(&mut pool.get().await?)
        .await?;
    Ok(may)
}

/// Says that this process has ended: others may take its work at once.
pub async fn leave(pool: &Pool, instance: Uuid) -> StoreResult<()> {
    command("delete from instances where instance_id = $1")
        .bind::<SqlUuid, _>(instance)
        .execute(&mut pool.get().await?)
        .await?;
    Ok(())
}

/// Does PostgreSQL take writes at all just now? Writes something that changes nothing.
pub async fn takes_writes(pool: &Pool) -> StoreResult<()> {
    command("update controller_state set only_row = only_row").execute(&mut pool.get().await?).await?;
    Ok(())
}
