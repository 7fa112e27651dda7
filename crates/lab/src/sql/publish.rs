//! The two sides of the bench's part `publish`.

use diesel::QueryDsl;
use diesel::sql_types::Text;
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_store::schema::own_events;
use judge_relay_store::statement::command;
use judge_relay_store::{Pool, StoreResult};

/// One event through `publish()`.
pub const PUBLISH: &str = "select publish('order', $1, 'OrderChanged', $2)";
/// The same values in a table with only a primary key.
pub const INSERT: &str = "insert into plain_events values (default, 'order', $1, 'OrderChanged', $2::jsonb)";

/// Creates the table of [`INSERT`].
pub async fn prepare(pool: &Pool) -> StoreResult<()> {
    let sql = "create table plain_events (id bigserial primary key, aggregate_type text, aggregate_id text, type text, payload jsonb)";
    command(sql).execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Commits one event with one of the two statements.
pub async fn commit(connection: &mut AsyncPgConnection, sql: &'static str, order: usize) -> StoreResult<()> {
    let payload = r#"{"customer": "c-1042", "cents": 12900, "items": [{"article": "a-7", "count": 3}]}"#;
    command(sql).bind::<Text, _>(order.to_string()).bind::<Text, _>(payload).execute(connection).await?;
    Ok(())
}

/// The number of own events.
pub async fn count(pool: &Pool) -> StoreResult<i64> {
    Ok(own_events::table.count().get_result(&mut pool.get().await?).await?)
}
