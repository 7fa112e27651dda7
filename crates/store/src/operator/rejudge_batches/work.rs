//! The bounded steps of a rejudge batch. Each is one transaction under the batch's row lock; a replica skips a batch
//! that is locked. All progress is in the tables, so any replica can continue after a crash.

use std::collections::HashMap;

use diesel::{ExpressionMethods, QueryDsl};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::states::BatchState;
use judge_relay_protocol::{Generation, SubmissionId};
use uuid::Uuid;

use super::shadows;
use crate::db::sql::{Sql, column, row, sql, sql_file};
use crate::delivery::replaced_imports;
use crate::delivery::transitions::{RejudgeItem, RejudgeOrder};
use crate::operator::rejudge;
use crate::reports::selection::{self, Selection};
use crate::schema::rejudge_batches;
use crate::{Pool, StoreError, StoreResult};

row! {
    /// A batch that is not finished.
    #[derive(Clone, Debug, PartialEq)]
    pub struct OpenBatch {
        pub id: Uuid,
        pub tenant: String,
        /// Whether it may start more items.
        pub is_running: bool,
        /// Whether it judges shadow copies and keeps the current verdicts.
        pub is_shadow: bool,
        /// Whether it judges each shadow several times.
        pub is_repeated: bool,
        /// Are the verdicts of its shadows being applied?
        pub is_applying: bool,
        /// Whether the selection is complete.
        pub is_selected: bool,
        /// How many submissions were selected so far.
        pub item_count: i32,
        /// The patch for every request.
        pub patch: Option<String>,
        /// The number of pages in its group of [`open`].
        pub pages: i64,
    }
}

/// Lists one page of the active batches of each lane, and one of its other unfinished batches. After a group's last page
/// comes its first again, so counting `page` up reaches every batch.
pub async fn open(pool: &Pool, page_size: i32, page: u32) -> StoreResult<Vec<OpenBatch>> {
    let query = sql_file!("open.sql", page_size, page = i64::from(page));
    Ok(query.load(&mut pool.get().await?).await?)
}

/// Adds the matches among the next `limit` submissions to a running batch, and returns their number. `None` if the
/// batch is locked or not running.
pub async fn select(pool: &Pool, batch: Uuid, limit: i32) -> StoreResult<Option<usize>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let found: Vec<(String, serde_json::Value, Option<Uuid>)> = rejudge_batches::table
                .find(batch)
                .filter(rejudge_batches::state.eq(BatchState::Running.as_str()))
                .filter(rejudge_batches::selected_at.is_null())
                .select((rejudge_batches::tenant, rejudge_batches::selection, rejudge_batches::selected_until))
                .for_update()
                .skip_locked()
                .load(connection)
                .await?;
            let Some((tenant, selection, cursor)) = found.into_iter().next() else { return Ok(None) };
            let selection: Selection = serde_json::from_value(selection).map_err(|error| {
                StoreError::refused(format!("the selection of batch {batch} cannot be read: {error}"))
            })?;
            let (added, cursor) =
                selection::add_batch_items(connection, batch, &tenant, &selection, cursor, limit).await?;
            let moved = sql!(
                "update rejudge_batches
                 set selected_until = coalesce({cursor}, selected_until), item_count = item_count + {added},
                     selected_at = case when {cursor} is null then clock_timestamp() end,
                     updated_at = clock_timestamp()
                 where id = {batch}",
                batch,
                cursor,
                added = i32::try_from(added).unwrap_or(i32::MAX)
            );
            moved.execute(connection).await?;
            Ok(Some(added))
        })
        .await
}

/// An item that may be begun now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Next {
    pub submission: SubmissionId,
    /// The submission's generation; `None` if the submission no longer exists.
    pub from: Option<Generation>,
    /// Whether its request is stored.
    pub has_request: bool,
    /// The request, if the batch has a patch.
    pub body: Option<String>,
    /// The parts of the request that were patched by rejudges that are newer than the batch.
    pub newer_parts: Vec<String>,
    /// Has a newer rejudge or cancellation left the batch nothing to do, whatever its patch has?
    pub is_overtaken: bool,
}

/// Returns up to `limit` waiting items that the batch may start now.
pub async fn next(pool: &Pool, batch: Uuid, limit: i32) -> StoreResult<Vec<Next>> {
    type Row = (Uuid, Option<i32>, bool, Option<String>, Vec<String>, bool);
    let rows: Vec<Row> = sql_file!("next_items.sql", batch, limit, is_replaced = replaced_imports::is_replaced())
        .load(&mut pool.get().await?)
        .await?;
    let next = |(id, generation, has_request, body, newer_parts, is_overtaken): Row| Next {
        submission: SubmissionId(id),
        from: generation.map(Generation),
        has_request,
        body,
        newer_parts,
        is_overtaken,
    };
    Ok(rows.into_iter().map(next).collect())
}

/// Starts and marks these items in one transaction, and returns their number. It skips items that no longer wait, whose
/// submission has changed, or that exceed `open_max`. `None` if the batch is locked or not running.
pub async fn begin(pool: &Pool, batch: Uuid, items: &[RejudgeItem]) -> StoreResult<Option<usize>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let found: Vec<(String, String, String, i32, bool)> = rejudge_batches::table
                .find(batch)
                .filter(rejudge_batches::state.eq(BatchState::Running.as_str()))
                .select((
                    rejudge_batches::tenant,
                    rejudge_batches::lane,
                    rejudge_batches::created_by,
                    rejudge_batches::open_max,
                    rejudge_batches::is_shadow,
                ))
                .for_update()
                .skip_locked()
                .load(connection)
                .await?;
            let Some((tenant, lane, by, open_max, is_shadow)) = found.into_iter().next() else { return Ok(None) };
            let items = still_waiting(connection, batch, items, open_max).await?;
            let command = RejudgeOrder { tenant: &tenant, lane: &lane, by: &by, patch: None, reason: None };
            if is_shadow {
                return shadows::begin(connection, batch, &items, &command).await.map(Some);
            }
            let started = rejudge::start_generations(connection, &items, &command, Some(batch)).await?;
            mark_begun(connection, batch, &started).await?;
            Ok(Some(started.len()))
        })
        .await
}

/// Reads with a snapshot that is newer than the lock, so that items that another replica has started are not started
/// again.
async fn still_waiting(
    connection: &mut AsyncPgConnection,
    batch: Uuid,
    items: &[RejudgeItem],
    open_max: i32,
) -> StoreResult<Vec<RejudgeItem>> {
    let ids: Vec<Uuid> = items.iter().map(|item| item.submission.0).collect();
    let statement = sql!(
        "select m.id from unnest({ids}::uuid[]) as m (id)
         where (select state from rejudge_items where batch_id = {batch} and submission_id = m.id) = 'waiting'",
        batch,
        ids
    );
    let waiting: Vec<Uuid> = statement.load(connection).await?;
    let statement = sql!("select count(*) from rejudge_items where batch_id = {batch} and state = 'begun'", batch);
    let begun: i64 = statement.get_result(connection).await?;
    let room = usize::try_from(i64::from(open_max) - begun).unwrap_or(0);
    Ok(items.iter().filter(|item| waiting.contains(&item.submission.0)).take(room).cloned().collect())
}

/// The condition of an update that `i` is the batch's item for submission `m.id`, and is in this state.
pub(super) fn is_item(batch: Uuid, state: Sql<'_>) -> Sql<'_> {
    sql_file!("is_item.sql", batch, state)
}

async fn mark_begun(
    connection: &mut AsyncPgConnection,
    batch: Uuid,
    started: &HashMap<SubmissionId, Generation>,
) -> StoreResult<()> {
    let statement = sql!(
        "update rejudge_items i
         set state = 'begun', generation = m.generation, verdict_before = s.verdict, score_before = s.score,
             updated_at = clock_timestamp()
         from unnest({ids}::uuid[], {generations}::int[]) as m (id, generation) join submissions s using (id)
         where {is_item}",
        is_item = is_item(batch, sql!("'waiting'")),
        ids = started.keys().map(|id| id.0).collect::<Vec<_>>(),
        generations = started.values().map(|generation| generation.0).collect::<Vec<_>>()
    );
    statement.execute(connection).await?;
    Ok(())
}

/// Marks items that cannot be started or applied as failed, each with its reason. The other items continue.
pub async fn fail(pool: &Pool, batch: Uuid, failed: &[(SubmissionId, String)]) -> StoreResult<usize> {
    let state = sql!(
        "(select case state when 'running' then 'waiting' when 'applying' then 'judged' end
          from rejudge_batches where id = {batch})",
        batch
    );
    let statement = sql!(
        "update rejudge_items i set state = 'failed', message = m.message, updated_at = clock_timestamp()
         from unnest({ids}::uuid[], {messages}::text[]) as m (id, message)
         where {is_item}",
        is_item = is_item(batch, state),
        ids = column(failed, |item| item.0.0),
        messages = column(failed, |item| &*item.1)
    );
    let marked = statement.execute(&mut pool.get().await?).await?;
    Ok(marked)
}

/// Marks waiting items as overtaken, each by the generation that its submission has. Returns their number.
pub async fn skip(pool: &Pool, batch: Uuid, skipped: &[(SubmissionId, Generation)]) -> StoreResult<usize> {
    let statement = sql!(
        "update rejudge_items i set state = 'overtaken', generation = m.generation, updated_at = clock_timestamp()
         from unnest({ids}::uuid[], {generations}::int[]) as m (id, generation)
         where {is_item}",
        is_item = is_item(batch, sql!("'waiting'")),
        ids = column(skipped, |(id, _)| id.0),
        generations = column(skipped, |(_, generation)| generation.0)
    );
    let marked = statement.execute(&mut pool.get().await?).await?;
    Ok(marked)
}

/// Records how started items ended, and returns the new state of each.
pub async fn settle(pool: &Pool, batch: Uuid) -> StoreResult<Vec<String>> {
    let statement = sql_file!("settle.sql", batch, is_item = is_item(batch, sql!("'begun'")));
    Ok(statement.load(&mut pool.get().await?).await?)
}

/// Finishes a batch that has no work left, and returns whether this call did. A shadow batch then waits for an
/// operator.
pub async fn finish(pool: &Pool, batch: Uuid) -> StoreResult<bool> {
    Ok(sql_file!("finish.sql", batch).execute(&mut pool.get().await?).await? > 0)
}
