//! The intents of [deferred](judge_relay_protocol::flow::deferral) jobs. Their fair tag says what they wait for.

use diesel_async::RunQueryDsl;
use judge_relay_protocol::controller::Time;
use judge_relay_protocol::fair_order::FairTag;
use judge_relay_protocol::flow::deferral::Missing;

use crate::db::sql::{Sql, column, sql, sql_file};
use crate::{Pool, StoreResult};

/// The most intents that one statement releases.
pub const RELEASED_MAX: i64 = 2_000;
const COUNTED_MAX: i64 = 100_000;

/// What deferred jobs wait for.
pub async fn awaited(pool: &Pool) -> StoreResult<Vec<Missing>> {
    let statement = sql_file!("deferred_awaited.sql", first_tag = FairTag::DEFERRED);
    let numbers: Vec<i64> = statement.load(&mut pool.get().await?).await?;
    Ok(numbers.into_iter().filter_map(|number| u32::try_from(number).ok()).map(Missing).collect())
}

/// A subquery for the first intents that wait for one of these.
fn intents(missing: &[Missing], limit: i64) -> Sql<'static> {
    sql_file!("deferred_intents.sql", tags = column(missing, |missing| FairTag::deferred(*missing).0), limit)
}

/// How many jobs wait for this; counted up to 100,000.
pub async fn count(pool: &Pool, missing: Missing) -> StoreResult<usize> {
    let statement = sql!("select count(*) from ({intents}) deferred", intents = intents(&[missing], COUNTED_MAX));
    let count: i64 = statement.get_result(&mut pool.get().await?).await?;
    Ok(usize::try_from(count).unwrap_or_default())
}

/// Returns jobs to their users' queues, if they were deferred before the repair was seen. Returns how many.
pub async fn release(pool: &Pool, repaired: &[Missing], seen_at: Time) -> StoreResult<usize> {
    let statement = sql_file!("deferred_release.sql", intents = intents(repaired, RELEASED_MAX), seen_at);
    Ok(statement.execute(&mut pool.get().await?).await?)
}
