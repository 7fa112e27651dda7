//! Uploads that wait for their trial. A candidate is a hidden variant of its problem that a verification names.
//!
//! A problem has at most one candidate, and every other change of the problem withdraws it. Only an upload promotes a
//! candidate, so none becomes current after its uploader was told that the previous version stays.

use diesel::OptionalExtension;
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use serde_json::json;
use uuid::Uuid;

use super::upload::{self, Addition, NewVersion};
use super::verifications::{self, NewVerification};
use crate::db::hidden_tenant::HiddenTenant;
use crate::db::sql::{sql, sql_file};
use crate::{Pool, StoreError, StoreResult};

/// Returns the ID of the candidate's verification. An earlier upload of the same content lends its own.
pub async fn enter(pool: &Pool, new: NewVerification<'_>) -> StoreResult<Uuid> {
    let version = new.version;
    let same = sql_file!(
        "same_candidate.sql",
        variants_tenant = HiddenTenant::Variants.of(&version.tenant),
        problem_id = &version.problem_id,
        definition = json!(version.definition),
        details = json!(version.details),
        is_checker_only = new.is_checker_only,
        plan = new.plan.clone()
    );
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            upload::lock(connection, &version.tenant).await?;
            if let Some(id) = same.get_result(connection).await.optional()? {
                return Ok(id);
            }
            withdraw(connection, &version.tenant, &version.problem_id, new.by).await?;
            let added = verifications::insert(connection, new).await?;
            added.ok_or_else(|| StoreError::unexpected("a new candidate already has verifications"))
        })
        .await
}

/// Makes the candidate of this verification the current version, which also takes over the verification.
pub async fn promote(pool: &Pool, verification: Uuid, new: NewVersion<'_>) -> StoreResult<Addition> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            upload::lock(connection, new.tenant).await?;
            let waiting = lock_waiting(connection, new.tenant, new.problem_id).await?;
            let Some((_, candidate)) = waiting.into_iter().find(|(id, _)| *id == verification) else {
                // Another upload of the same content may have promoted it.
                let current = super::numbered(connection, new.tenant, new.problem_id, None).await?;
                let same = current.filter(|current| current.has_content(new.definition, new.details));
                return Ok(same.map_or(Addition::Overtaken, Addition::Unchanged));
            };
            let addition = upload::add_locked(connection, new).await?;
            if let Addition::Added(version) | Addition::Unchanged(version) = &addition {
                upload::take_over_trial(connection, version.id, candidate).await?;
                let statement = sql!(
                    "update verifications set version_id = {version}, revision = revision + 1 where id = {verification}",
                    version = version.id,
                    verification
                );
                statement.execute(connection).await?;
            }
            Ok(addition)
        })
        .await
}

/// Withdraws the candidate of this verification, so that the next upload is tried afresh.
pub async fn discard(pool: &Pool, verification: Uuid, of: NewVersion<'_>) -> StoreResult<()> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            upload::lock(connection, of.tenant).await?;
            let waiting = lock_waiting(connection, of.tenant, of.problem_id).await?;
            if waiting.iter().any(|(id, _)| *id == verification) {
                remove(connection, verification, of.by).await?;
            }
            Ok(())
        })
        .await
}

/// The caller holds the tenant's lock.
pub(super) async fn withdraw(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    problem_id: &str,
    by: &str,
) -> StoreResult<()> {
    for (verification, _) in lock_waiting(connection, tenant, problem_id).await? {
        remove(connection, verification, by).await?;
    }
    Ok(())
}

/// The IDs of the verification and of the candidate.
async fn lock_waiting(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    problem_id: &str,
) -> StoreResult<Vec<(Uuid, Uuid)>> {
    let statement = sql!(
        "select v.id, v.version_id from verifications v join problem_versions p on p.id = v.version_id
         where (p.tenant, p.problem_id) = ({variants_tenant}, {problem_id}) for update of v",
        variants_tenant = HiddenTenant::Variants.of(tenant),
        problem_id
    );
    Ok(statement.load(connection).await?)
}

/// Cancels its open trials. Retention deletes the variant.
async fn remove(connection: &mut AsyncPgConnection, verification: Uuid, by: &str) -> StoreResult<()> {
    verifications::end_early(connection, verification, None, "its upload was withdrawn", by).await?;
    sql!("delete from verifications where id = {verification}", verification).execute(connection).await?;
    Ok(())
}
