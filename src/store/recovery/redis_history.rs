//! Which Redis master counts. Each has a history (its replication id), and the replicas of the service agree on one in `stream_marks`.
//!
//! A history that nobody has seen before replaces the current one. A replaced one counts again only when no replica reaches the
//! current one any more. So two masters do not take turns.

use std::time::Duration;

use diesel::sql_types::{Bool, Integer, Text};
use diesel_async::{AsyncConnection, RunQueryDsl};

use crate::store::outbox::milliseconds;
use crate::store::statement::{command, statement};
use crate::store::{Pool, StoreResult};

/// What a history is to the service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Seen {
    /// It counts, and there is nothing new to compare.
    Current,
    /// It counts from now on. Events that were published before may be missing in it.
    New,
    /// Another one has replaced it. What is published to it will be lost.
    Replaced,
}

const STILL_CURRENT: &str = "
    update stream_marks set history_seen_at = clock_timestamp()
    where destination = 'events' and history = $1 and (select set_config('synchronous_commit', 'off', true)) is not null";

/// Locks the row. Is this history the current one, and has one replaced it that is still in use?
const COMPARE: &str = "
    insert into stream_marks as m (destination, settled_until, history) values ('events', clock_timestamp(), $1)
    on conflict (destination) do update set history = coalesce(m.history, $1)
    returning history = $1,
              replaced_histories ? $1 and coalesce(abs(extract(epoch from clock_timestamp() - history_seen_at)) < 10, false)";

const REPLACE: &str = "
    update stream_marks
    set history = $1, history_seen_at = clock_timestamp(), settled_until = clock_timestamp() - $2 * interval '1 ms',
        replaced_histories = (jsonb_build_array(history) || (replaced_histories - $1::text)) - 8
    where destination = 'events'";

/// The comparison continues where it ended, within the window.
const CONTINUE: &str = "
    update stream_marks set settled_until = greatest(settled_until, clock_timestamp() - $2 * interval '1 ms')
    where destination = 'events' and history <> $1";

const RECORD_LOSS: &str = "
    insert into stream_losses (id, stream, what) select gen_random_uuid(), 'events', 'history'
    where exists (select 1 from outbox_events where destination = 'events' and published_at is not null)
    on conflict (stream) where recovered_at is null
    do update set found_at = clock_timestamp(), what = excluded.what";

/// Notes that this replica is connected to a master with this history. Unless it is the current one, a loss is recorded or
/// prolonged, so that the events of the last `window` are compared with the stream.
pub async fn note(pool: &Pool, history: &str, window: Duration) -> StoreResult<Seen> {
    let mut connection = pool.get().await?;
    if command(STILL_CURRENT).bind::<Text, _>(history).execute(&mut connection).await? > 0 {
        return Ok(Seen::Current);
    }
    connection
        .transaction(async |connection| {
            let (is_current, is_replaced): (bool, bool) =
                statement::<(Bool, Bool)>(COMPARE).bind::<Text, _>(history).get_result(connection).await?;
            if is_current {
                return Ok(Seen::Current);
            }
            command(if is_replaced { CONTINUE } else { REPLACE })
                .bind::<Text, _>(history)
                .bind::<Integer, _>(milliseconds(window))
                .execute(connection)
                .await?;
            let has_events = command(RECORD_LOSS).execute(connection).await? > 0;
            Ok(match (is_replaced, has_events) {
                (true, _) => Seen::Replaced,
                (false, true) => Seen::New,
                (false, false) => Seen::Current,
            })
        })
        .await
}

/// The history that counts, if one is known.
pub async fn current(pool: &Pool) -> StoreResult<Option<String>> {
    let sql = "select history from stream_marks where destination = 'events' and history is not null";
    Ok(statement::<Text>(sql).load::<String>(&mut pool.get().await?).await?.pop())
}
