//! Erases a user from the events in the log and the outbox, and keeps track of what's left to delete from Redis.

use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use super::{UserInScope, batch_size};
use crate::db::sql::{Sql, sql, sql_file};
use crate::{Pool, StoreResult};

/// Blanks the events of the user's submissions, and queues their entries for deletion from Redis.
pub(super) async fn erase(connection: &mut AsyncPgConnection, user: UserInScope<'_>, ids: &[Uuid]) -> StoreResult<()> {
    let statement = sql_file!(
        "erase_events.sql",
        ids = ids.to_vec(),
        tenant = user.tenant,
        user_id = user.user_id,
        blanked = sql_file!("blanked.sql"),
        logged_under_wanted_id = sql_file!("logged_under.sql", id = Sql::fixed("wanted.id"))
    );
    statement.execute(connection).await?;
    Ok(())
}

/// Selects the next submissions that no longer exist, but whose logged events still name the user.
pub(super) fn of_missing_submissions(user: UserInScope<'_>) -> Sql<'_> {
    sql!(
        "select distinct aggregateid::uuid
         from (
             {logged}
         ) event
         where {of_user} and {in_scope} and not exists (select from submissions where id = aggregateid::uuid offset 0)
         limit {limit}",
        logged = sql_file!("logged_under.sql", id = user.user_id),
        of_user = user.of_user(),
        in_scope = user.in_scope(),
        limit = batch_size()
    )
}

/// Whether Redis may still have entries of the tenant's erased submissions. Nothing links those to their users anymore.
pub(super) async fn are_in_redis(connection: &mut AsyncPgConnection, tenant: &str) -> StoreResult<bool> {
    let statement =
        sql!("select exists (select from erased_submissions where due_at is not null and tenant = {tenant})", tenant);
    Ok(statement.get_result(connection).await?)
}

/// Up to `limit` erased submissions whose entries can now be deleted from Redis.
pub async fn due_in_redis(pool: &Pool, limit: i32) -> StoreResult<Vec<Uuid>> {
    let statement = sql!(
        "select submission_id from erased_submissions where due_at <= (select clock_timestamp()) limit {limit}",
        limit
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}

/// Records that Redis has only blanked entries of these submissions.
pub async fn mark_gone_from_redis(pool: &Pool, ids: Vec<Uuid>) -> StoreResult<()> {
    let statement = sql!("update erased_submissions set due_at = null where submission_id = any({ids})", ids);
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}
