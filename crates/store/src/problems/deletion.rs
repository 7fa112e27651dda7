//! Deletes a problem. Its versions move to a hidden tenant and lose their files, which retention then deletes.
//!
//! Judged submissions keep the limits and case names of their version, and the newest version keeps its number taken.

use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use serde_json::json;
use uuid::Uuid;

use crate::audit::{self, Action, Answered, DONE};
use crate::db::hidden_tenant::HiddenTenant;
use crate::db::sql::{sql, sql_file};
use crate::delivery::controller;
use crate::problems::runs;
use crate::{Pool, StoreResult};

/// Why a rejudge is refused. The trigger `judge_requests_linked` raises the same text.
pub const DELETED: &str = "the problem was deleted; upload it again to judge its submissions";

/// Deletes all versions unless work is open on them, and writes the audit log. Returns their number.
///
/// Unfinished runs of the problem fail, and a notice about its checker ends.
pub async fn delete(pool: &Pool, tenant: &str, problem_id: &str, by: &str) -> StoreResult<Answered<usize>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            super::upload::lock(connection, tenant).await?;
            // This waits for the transactions that are adding a request, so the next statement sees their submissions.
            let lock = sql!(
                "select from problem_versions where (tenant, problem_id) = ({tenant}, {problem_id}) for update",
                tenant,
                problem_id
            );
            let versions = lock.execute(connection).await?;
            if versions == 0 {
                return Ok(Answered::Missing);
            }
            let refusal = open_work(connection, tenant, problem_id).await?;
            if refusal.is_none() {
                super::candidates::withdraw(connection, tenant, problem_id, by).await?;
                let hide = sql_file!(
                    "delete.sql",
                    tenant,
                    problem_id,
                    deleted_tenant = HiddenTenant::DeletedProblems.of(tenant),
                    variants_tenant = HiddenTenant::Variants.of(tenant)
                );
                hide.execute(connection).await?;
                runs::fail_for_deleted_problems(connection, tenant).await?;
                let mut model = controller::lock(connection).await?.model;
                model.failures.forget_checker(tenant, problem_id);
                controller::write(connection, &model).await?;
            }
            let details = json!({"tenant": tenant, "count": versions});
            let outcome = refusal.as_deref().unwrap_or(DONE);
            let action = Action { actor: by, action: "problem.delete", target: problem_id, outcome, details };
            audit::record(connection, &action).await?;
            Ok(refusal.map_or(Answered::Done(versions), Answered::Refused))
        })
        .await
}

/// Returns the number of versions that [`delete`] would delete now, or why it would be refused.
pub async fn preview(pool: &Pool, tenant: &str, problem_id: &str) -> StoreResult<Answered<usize>> {
    let mut connection = pool.get().await?;
    let statement =
        sql!("select from problem_versions where (tenant, problem_id) = ({tenant}, {problem_id})", tenant, problem_id);
    let versions = statement.execute(&mut connection).await?;
    Ok(open_work(&mut connection, tenant, problem_id).await?.map_or(Answered::Done(versions), Answered::Refused))
}

/// Why the problem cannot be deleted now.
async fn open_work(connection: &mut AsyncPgConnection, tenant: &str, problem_id: &str) -> StoreResult<Option<String>> {
    let statement = sql_file!("open_work.sql", tenant, problem_id, variants_tenant = HiddenTenant::Variants.of(tenant));
    let found: (Option<Uuid>, i64) = statement.get_result(connection).await?;
    Ok(match found {
        (Some(batch), _) => Some(format!("rejudge batch {batch} is unfinished; wait for it, apply it or cancel it")),
        (None, 0) => None,
        (None, open) => Some(format!("open or parked submissions need it: {open}; wait for them or cancel them")),
    })
}

/// Whether the problem is deleted, and none of its submissions has a request of its own to be judged by.
pub async fn prevents_rejudges(pool: &Pool, tenant: &str, problem_id: &str) -> StoreResult<bool> {
    let read = sql_file!(
        "prevents_rejudges.sql",
        tenant,
        problem_id,
        deleted_tenant = HiddenTenant::DeletedProblems.of(tenant)
    );
    Ok(read.get_result(&mut pool.get().await?).await?)
}

/// The number of the problem's next version, which follows deleted ones too.
pub async fn next_number(connection: &mut AsyncPgConnection, tenant: &str, problem_id: &str) -> StoreResult<i32> {
    let statement = sql!(
        "select coalesce(max(number), 0) + 1 from problem_versions
         where tenant in ({tenant}, {deleted_tenant}) and problem_id = {problem_id}",
        tenant,
        problem_id,
        deleted_tenant = HiddenTenant::DeletedProblems.of(tenant)
    );
    Ok(statement.get_result(connection).await?)
}
