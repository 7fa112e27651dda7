//! Exclude and include: a judged submission leaves the counters or returns to them, and the consumers get an event.

use diesel::sql_types::{Array, Bool, Integer, Nullable, Text, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use crate::StoreResult;
use crate::exclusions::{ExclusionChange, ExclusionOrder};
use crate::statement::command;

/// Changes the submissions. Each event takes one of the unused `generations`.
pub async fn set_excluded(
    connection: &mut AsyncPgConnection,
    ids: &[Uuid],
    generations: &[i32],
    asked: &ExclusionOrder<'_>,
) -> StoreResult<()> {
    command(include_str!("exclude.sql"))
        .bind::<Array<SqlUuid>, _>(ids)
        .bind::<Array<Integer>, _>(generations)
        .bind::<Array<SqlUuid>, _>(ids.iter().map(|_| Uuid::now_v7()).collect::<Vec<_>>())
        .bind::<Bool, _>(asked.change == ExclusionChange::Exclude)
        .bind::<Nullable<Text>, _>(asked.reason)
        .bind::<Text, _>(asked.change.outcome())
        .execute(connection)
        .await?;
    Ok(())
}
