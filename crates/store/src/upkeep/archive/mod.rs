//! The archive's side in PostgreSQL: its switch, the queue of deleted rows, and putting archived events back.

use chrono::{DateTime, Utc};
use diesel::{ExpressionMethods, QueryDsl};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl, SimpleAsyncConnection};
use uuid::Uuid;

use crate::audit::{self, Action, Creation, DONE};
use crate::db::sql::{clock_timestamp, row, sql, sql_file};
use crate::events::event_replays::{NewReplay, create_in};
use crate::schema::{archive_queue, archive_switch, event_replays};
use crate::{Pool, StoreResult};

row! {
    /// A deleted row that is in no file yet.
    #[derive(Clone, Debug)]
    pub struct ArchiveRow {
        /// Its id in the queue.
        pub id: i64,
        /// Its line of JSON.
        pub line: String,
        /// When it was deleted.
        pub queued_at: DateTime<Utc>,
    }
}

/// An event from the archive.
#[derive(Clone, Debug)]
pub struct Restored {
    pub event_id: Uuid,
    /// Whether it belongs to `own_events` rather than `outbox_events`.
    pub is_own: bool,
    /// Its row as JSON.
    pub row: String,
}

/// From now on, deleted history is queued.
pub async fn start(pool: &Pool) -> StoreResult<()> {
    let insert = diesel::insert_into(archive_switch::table).values(archive_switch::is_on.eq(true));
    insert.on_conflict_do_nothing().execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Turns the archive off and discards the queue. Returns how many rows it held.
pub async fn stop(pool: &Pool, by: &str) -> StoreResult<usize> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            diesel::delete(archive_switch::table).execute(connection).await?;
            let discarded = diesel::delete(archive_queue::table).execute(connection).await?;
            let details = serde_json::json!({ "count": discarded });
            let action = Action { actor: by, action: "archive.stop", target: "archive", outcome: DONE, details };
            audit::record(connection, &action).await?;
            Ok(discarded)
        })
        .await
}

/// The number of rows that [`stop`] would discard.
pub async fn count_queued(pool: &Pool) -> StoreResult<i64> {
    Ok(archive_queue::table.count().get_result(&mut pool.get().await?).await?)
}

/// The rows of the next file: up to 20,000, or about 8 MB.
pub async fn queued(pool: &Pool) -> StoreResult<Vec<ArchiveRow>> {
    let statement = sql!(
        "select id, line, queued_at
         from (select *, sum(octet_length(line)) over (order by id) - octet_length(line) as bytes_before
               from archive_queue order by id limit 20000) oldest
         where bytes_before < 8000000 order by id"
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}

/// Deletes rows that are in a verified file.
pub async fn dequeue(pool: &Pool, ids: &[i64]) -> StoreResult<usize> {
    let rows = archive_queue::table.filter(archive_queue::id.eq_any(ids));
    Ok(diesel::delete(rows).execute(&mut pool.get().await?).await?)
}

/// Puts events back into their tables as published, and creates a replay of them, all in one transaction.
pub async fn replay(
    pool: &Pool,
    replay: &NewReplay,
    path: &str,
    batches: impl Iterator<Item = anyhow::Result<Vec<Restored>>> + Send,
) -> anyhow::Result<Creation> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async move |connection| {
            // Files are read between the statements.
            connection.batch_execute("set local idle_in_transaction_session_timeout = 0").await?;
            let creation = create_in(connection, replay, Some(path)).await?;
            if creation == Creation::New {
                for batch in batches {
                    restore(connection, replay.id, &batch?).await?;
                }
                sql_file!("log_again.sql", replay = replay.id).execute(connection).await?;
                let row = event_replays::table.find(replay.id);
                let selected_at = diesel::NullableExpressionMethods::nullable(clock_timestamp());
                diesel::update(row).set(event_replays::selected_at.eq(selected_at)).execute(connection).await?;
            }
            Ok(creation)
        })
        .await
}

async fn restore(connection: &mut AsyncPgConnection, replay: Uuid, events: &[Restored]) -> StoreResult<()> {
    let rows_of = |is_own: bool| events.iter().filter(move |event| event.is_own == is_own).map(|event| &*event.row);
    let own: Vec<&str> = rows_of(true).collect();
    let of_submissions: Vec<&str> = rows_of(false).collect();
    if !own.is_empty() {
        sql_file!("restore_aggregates.sql", rows = &own).execute(connection).await?;
        sql_file!("restore_own_events.sql", rows = &own, replay).execute(connection).await?;
    }
    if !of_submissions.is_empty() {
        sql_file!("restore_outbox_events.sql", rows = &of_submissions, replay).execute(connection).await?;
        sql_file!("mark_published.sql", rows = &of_submissions).execute(connection).await?;
    }
    Ok(())
}
