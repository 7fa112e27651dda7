//! A live submission replaces the imported one that has its external id, user and problem, so that they count once.
//!
//! The imported one counts until the live one has a verdict, and is excluded in that verdict's transaction. There is no
//! event: a backend finds its row by the external id, and would exclude the live verdict. For the same reason, a
//! replaced submission is never rejudged, and a rejudge that is still open ends without an event.
//!
//! The imported one stays excluded for good. If an operator had already excluded it, the live one is excluded too.

use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::submission::operator;
use uuid::Uuid;

use super::lifecycle;
use super::transitions::{self, Exclude};
use crate::StoreResult;
use crate::db::sql::{Sql, sql, sql_file};

/// Expression: the id of the imported submission that the submission `s` has yet to replace, or null.
pub(crate) fn counterpart() -> Sql<'static> {
    sql_file!("counterpart.sql")
}

/// Condition: a live submission has replaced the submission `s`.
pub(crate) fn is_replaced() -> Sql<'static> {
    sql_file!("is_replaced.sql")
}

/// Locks these submissions and their counterparts, in id order like every other writer.
pub(crate) fn lock_with_counterparts(ids: &[Uuid]) -> Sql<'_> {
    sql!(
        "select judged.id from submissions judged
         where judged.id = any({ids}::uuid[] || array(select {counterpart} from submissions s where s.id = any({ids})))
         order by judged.id for update",
        ids,
        counterpart = counterpart()
    )
}

/// Replaces the counterparts of those of these locked submissions that have a verdict.
pub(crate) async fn replace(connection: &mut AsyncPgConnection, ids: &[Uuid]) -> StoreResult<()> {
    if ids.is_empty() {
        return Ok(());
    }
    type Row = (Uuid, Uuid, String, bool, Option<String>);
    let rows: Vec<Row> = sql_file!("replace.sql", ids, counterpart = counterpart()).load(connection).await?;
    let mut replaced = Vec::new();
    for (imported, live, tenant, was_excluded, reason) in rows {
        if was_excluded {
            exclude(connection, &tenant, SubmissionId(live), reason.as_deref()).await?;
        }
        replaced.push(imported);
    }
    transitions::end_open_work(connection, &replaced, "cancelled", "judge-relay").await
}

/// Passes an operator's exclusion on to the live submission. Its event follows that of the verdict.
async fn exclude(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    live: SubmissionId,
    reason: Option<&str>,
) -> StoreResult<()> {
    let found = lifecycle::lock(connection, tenant, &[live]).await?;
    let Some(row) = found.get(&live) else { return Ok(()) };
    let Ok(to) = operator::exclude(row.exclusion) else { return Ok(()) };
    transitions::set_excluded(connection, &[Exclude { id: live, row, to }], reason).await
}

/// Replaces what a verdict couldn't see because the import hadn't committed yet. Call it after that commit.
///
/// The lock waits for a verdict that is being written. A later verdict reads after its own lock, and sees the import.
pub(crate) async fn replace_overtaken(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    external_ids: &[&str],
) -> StoreResult<()> {
    let live = sql!(
        "select s.id from unnest({external_ids}::text[]) as item (external_id)
         cross join lateral (
             select * from submissions where tenant = {tenant} and external_id = item.external_id offset 0) s
         where {counterpart} is not null",
        tenant,
        external_ids = external_ids.to_vec(),
        counterpart = counterpart()
    );
    let ids: Vec<Uuid> = live.load(connection).await?;
    if ids.is_empty() {
        return Ok(());
    }
    connection
        .transaction(async |connection| {
            lock_with_counterparts(&ids).execute(connection).await?;
            replace(connection, &ids).await
        })
        .await
}
