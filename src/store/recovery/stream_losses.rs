//! The `stream_losses` table: what of Redis was found missing, and whether its repair is finished. Who repairs it is not decided here.

use chrono::{DateTime, Utc};
use diesel::sql_types::{Integer, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use std::time::Duration;
use uuid::Uuid;

use crate::store::outbox::milliseconds;
use crate::store::statement::{command, statement};
use crate::store::{Pool, StoreResult};

/// A loss whose repair is not finished.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Loss {
    /// Its row.
    pub id: Uuid,
    /// The destination whose stream it was.
    pub stream: String,
    /// When it was found, the last time if it was found again before it was repaired.
    pub found_at: DateTime<Utc>,
}

/// A stream in which nothing ever was cannot be lost: a fresh installation, or a new lane, only has to be given one.
const RECORD: &str = "
    insert into stream_losses (id, stream, what)
    select gen_random_uuid(), $1, $2
    where case when $1 = 'results' then exists (select 1 from judge_attempts)
               else exists (select 1 from outbox_events where destination = $1 and published_at is not null) end
    on conflict (stream) where recovered_at is null
    do update set found_at = clock_timestamp(), what = excluded.what";

/// Records that a stream or its group was found missing, before it is created again. False: nothing can have been in it.
pub async fn record(pool: &Pool, stream: &str, what: &str) -> StoreResult<bool> {
    let recorded =
        command(RECORD).bind::<Text, _>(stream).bind::<Text, _>(what).execute(&mut pool.get().await?).await?;
    Ok(recorded > 0)
}

/// Losses whose repair is not finished, the oldest first.
pub async fn open(pool: &Pool) -> StoreResult<Vec<Loss>> {
    let sql = "select id, stream, found_at from stream_losses where recovered_at is null order by found_at";
    let rows: Vec<(Uuid, String, DateTime<Utc>)> =
        statement::<(SqlUuid, Text, Timestamptz)>(sql).load(&mut pool.get().await?).await?;
    Ok(rows.into_iter().map(|(id, stream, found_at)| Loss { id, stream, found_at }).collect())
}

/// Notes how many rows this repair made due again, and ends it once the loss was found so long ago, and not again since it was read.
const REPAIRED: &str = "
    update stream_losses
    set due_again = coalesce(due_again, 0) + $2,
        recovered_at = case when found_at = $3 and found_at <= clock_timestamp() - $4 * interval '1 ms'
                            then clock_timestamp() end
    where id = $1 and recovered_at is null";

/// A look at everything that the loss concerns has ended.
pub async fn repaired(pool: &Pool, loss: &Loss, due_again: usize, age: Duration) -> StoreResult<()> {
    command(REPAIRED)
        .bind::<SqlUuid, _>(loss.id)
        .bind::<Integer, _>(i32::try_from(due_again).unwrap_or(i32::MAX))
        .bind::<Timestamptz, _>(loss.found_at)
        .bind::<Integer, _>(milliseconds(age))
        .execute(&mut pool.get().await?)
        .await?;
    Ok(())
}
