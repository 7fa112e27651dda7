//! Runs. Each is a submission in a hidden tenant, so it is delivered as usual, but is in no list, counter or event.

use chrono::{DateTime, Utc};
use diesel::sql_types::{BigInt, Integer, Jsonb, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel::{OptionalExtension, Queryable};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::job::run::StoredRun;
use judge_relay_protocol::submission::State;
use judge_relay_protocol::{Generation, SubmissionId, Verdict};
use uuid::Uuid;

use crate::hidden_tenant::HiddenTenant;
use crate::statement::{command, statement};
use crate::transitions::{self, Park};
use crate::{OrUnknown, Pool, StoreError, StoreResult, cancel};

/// The most unfinished runs of a tenant.
pub const OPEN_MAX: i64 = 100;
/// The most unfinished runs with one `user_id`, so that no user fills the default cap of the lane.
pub const OPEN_OF_USER_MAX: i64 = 5;
/// A run fails if it has not ended after this time, and is deleted so long after its end.
pub const LIFETIME_MINUTES: i32 = 10;

/// Stores a run with its intent. `None`: the tenant or the user has too many unfinished ones.
pub async fn add(
    pool: &Pool,
    tenant: &str,
    user_id: Option<&str>,
    run: &StoredRun,
) -> StoreResult<Option<SubmissionId>> {
    let text = serde_json::to_string(run).map_err(|error| StoreError::Refused(error.to_string()))?;
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            lock(connection, tenant).await?;
            let added: Option<Uuid> = statement::<SqlUuid>(include_str!("add.sql"))
                .bind::<SqlUuid, _>(SubmissionId::of_run(Uuid::now_v7()).0)
                .bind::<SqlUuid, _>(Uuid::now_v7())
                .bind::<Text, _>(HiddenTenant::Runs.of(tenant))
                .bind::<Text, _>(&text)
                .bind::<Integer, _>(i32::try_from(run.case_count()).unwrap_or(i32::MAX))
                .bind::<Integer, _>(run.limits.time_ms.cast_signed())
                .bind::<Integer, _>(StoredRun::COMPILE_MS.cast_signed())
                .bind::<BigInt, _>(OPEN_MAX)
                .bind::<Nullable<Text>, _>(user_id)
                .bind::<BigInt, _>(OPEN_OF_USER_MAX)
                .bind::<Nullable<SqlUuid>, _>(run.problem.as_ref().map(|problem| problem.version))
                .get_result(connection)
                .await
                .optional()?;
            if run.problem.is_some() {
                // The problem may have been deleted since it was read.
                fail_for_deleted_problems(connection, tenant).await?;
            }
            Ok(added.map(SubmissionId))
        })
        .await
}

/// Keeps others from adding runs of the tenant until the transaction ends.
async fn lock(connection: &mut AsyncPgConnection, tenant: &str) -> StoreResult<()> {
    let lock = command("select pg_advisory_xact_lock(hashtextextended('judge-relay runs ' || $1, 0))");
    lock.bind::<Text, _>(HiddenTenant::Runs.of(tenant)).execute(connection).await?;
    Ok(())
}

/// Ends the tenant's runs whose problem is deleted, inside the caller's transaction.
pub(crate) async fn fail_for_deleted_problems(connection: &mut AsyncPgConnection, tenant: &str) -> StoreResult<()> {
    const REASON: &str = "its problem was deleted";
    lock(connection, tenant).await?;
    let runs: Vec<(Uuid, i32)> = statement::<(SqlUuid, Integer)>(include_str!("of_deleted_problems.sql"))
        .bind::<Text, _>(HiddenTenant::Runs.of(tenant))
        .bind::<Text, _>(HiddenTenant::DeletedProblems.of(tenant))
        .load(connection)
        .await?;
    let failure = |(id, generation)| Park {
        submission: SubmissionId(id),
        generation: Generation(generation),
        boundary: "problem deletion",
        cause_class: "problem_deleted".to_owned(),
        summary: REASON,
        message: REASON.to_owned(),
        event_id: None,
    };
    transitions::park(connection, &runs.into_iter().map(failure).collect::<Vec<_>>()).await
}

/// Cancels a run of the tenant, unless it has ended.
pub async fn withdraw(pool: &Pool, tenant: &str, id: Uuid) -> StoreResult<()> {
    let tenant = HiddenTenant::Runs.of(tenant);
    let ids = [SubmissionId(id)];
    let mut connection = pool.get().await?;
    connection.transaction(async |connection| cancel::withdraw(connection, &tenant, &ids, "client").await).await?;
    Ok(())
}

#[derive(Queryable)]
pub struct RunRow {
    pub state: OrUnknown<State>,
    pub verdict: Option<OrUnknown<Verdict>>,
    pub created_at: DateTime<Utc>,
    pub updated_at: DateTime<Utc>,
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
    type Types = (Text, Nullable<Text>, Timestamptz, Timestamptz, Nullable<Jsonb>, Nullable<(Text, Text, Text)>);
    let found = statement::<Types>(include_str!("read.sql"))
        .bind::<SqlUuid, _>(id)
        .bind::<Text, _>(HiddenTenant::Runs.of(tenant));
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
