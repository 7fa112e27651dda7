//! Runs. Each is a submission in a hidden tenant, so it is delivered as usual, but is in no list, counter or event.

use chrono::{DateTime, Utc};
use diesel::sql_types::{BigInt, Integer, Jsonb, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel::{OptionalExtension, Queryable};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::job::run::StoredRun;
use judge_relay_protocol::submission::State;
use judge_relay_protocol::{SubmissionId, Verdict};
use uuid::Uuid;

use crate::rejudge_batches::shadows::tenant_of_shadows;
use crate::statement::{command, statement};
use crate::{OrUnknown, Pool, StoreError, StoreResult, cancel};

/// The most unfinished runs of a tenant.
pub const OPEN_MAX: i64 = 100;
/// A run fails if it has not ended after this time, and is deleted so long after its end.
pub const LIFETIME_MINUTES: i32 = 10;

/// The hidden tenant of a tenant's runs. It holds nothing else, because shadows have no shadows.
fn tenant_of_runs(tenant: &str) -> String {
    tenant_of_shadows(&tenant_of_shadows(tenant))
}

/// Stores a run with its intent. `None`: the tenant has [`OPEN_MAX`] unfinished ones.
pub async fn add(pool: &Pool, tenant: &str, run: &StoredRun) -> StoreResult<Option<SubmissionId>> {
    let tenant = tenant_of_runs(tenant);
    let text = serde_json::to_string(run).map_err(|error| StoreError::Refused(error.to_string()))?;
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let one_at_a_time = "select pg_advisory_xact_lock(hashtextextended('judge-relay runs ' || $1, 0))";
            command(one_at_a_time).bind::<Text, _>(&tenant).execute(connection).await?;
            let added: Option<Uuid> = statement::<SqlUuid>(include_str!("add.sql"))
                .bind::<SqlUuid, _>(SubmissionId::of_run(Uuid::now_v7()).0)
                .bind::<SqlUuid, _>(Uuid::now_v7())
                .bind::<Text, _>(&tenant)
                .bind::<Text, _>(&text)
                .bind::<Integer, _>(i32::try_from(run.case_count()).unwrap_or(i32::MAX))
                .bind::<Integer, _>(run.limits.time_ms.cast_signed())
                .bind::<Integer, _>(StoredRun::COMPILE_MS.cast_signed())
                .bind::<BigInt, _>(OPEN_MAX)
                .get_result(connection)
                .await
                .optional()?;
            Ok(added.map(SubmissionId))
        })
        .await
}

#[derive(Queryable)]
pub struct RunRow {
    pub state: OrUnknown<State>,
    pub verdict: Option<OrUnknown<Verdict>>,
    pub created_at: DateTime<Utc>,
    pub report: Option<serde_json::Value>,
    /// Why the service gave up, if it did.
    pub failure: Option<FailureRow>,
}

#[derive(Queryable)]
pub struct FailureRow {
    pub cause_class: String,
    /// Without foreign text.
    pub summary: String,
    /// For operators.
    pub message: String,
}

pub async fn read(pool: &Pool, tenant: &str, id: Uuid) -> StoreResult<Option<RunRow>> {
    type Types = (Text, Nullable<Text>, Timestamptz, Nullable<Jsonb>, Nullable<(Text, Text, Text)>);
    let found =
        statement::<Types>(include_str!("read.sql")).bind::<SqlUuid, _>(id).bind::<Text, _>(tenant_of_runs(tenant));
    Ok(found.get_result(&mut pool.get().await?).await.optional()?)
}

/// Cancels up to `limit` overdue runs and deletes as many expired ones. Returns the deleted rows by table.
pub(crate) async fn sweep(pool: &Pool, limit: i32) -> StoreResult<Vec<(String, i64)>> {
    let mut connection = pool.get().await?;
    let overdue: Vec<(String, Uuid)> = statement::<(Text, SqlUuid)>(include_str!("overdue.sql"))
        .bind::<Integer, _>(LIFETIME_MINUTES)
        .bind::<Integer, _>(limit)
        .load(&mut connection)
        .await?;
    for (tenant, id) in overdue {
        let ids = [SubmissionId(id)];
        connection
            .transaction(async |connection| cancel::withdraw(connection, &tenant, &ids, "RetentionSweeper").await)
            .await?;
    }
    connection.transaction(async |connection| delete_expired(connection, limit).await).await
}

async fn delete_expired(connection: &mut AsyncPgConnection, limit: i32) -> StoreResult<Vec<(String, i64)>> {
    command("select set_config('judge_relay.skip_archive', 'on', true)").execute(connection).await?;
    Ok(statement::<(Text, BigInt)>(include_str!("delete_expired.sql"))
        .bind::<Integer, _>(LIFETIME_MINUTES)
        .bind::<Integer, _>(limit)
        .load(connection)
        .await?)
}
