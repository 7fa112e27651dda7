//! Tracks the current Redis master. A master's *history* is its replication id, and all replicas agree on one in
//! `stream_marks`.
//!
//! An unknown history replaces the current one. A replaced history becomes current again only when no replica reaches
//! the current one any more, so two masters cannot alternate.

use std::time::Duration;

use diesel::sql_types::{Bool, Integer, Text};
use diesel::{OptionalExtension, QueryDsl};
use diesel_async::{AsyncConnection, RunQueryDsl};

use crate::outbox::milliseconds;
use crate::schema::stream_marks;
use crate::statement::{command, statement};
use crate::{Pool, StoreResult};

/// How a history relates to the current one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Seen {
    /// It is current, and no events need to be compared.
    Current,
    /// It has just become current, and may lack events that were published earlier.
    New,
    /// Another one has replaced it. What is published to it will be lost.
    Replaced,
}

const STILL_CURRENT: &str = "
    update stream_marks set history_seen_at = clock_timestamp()
    where destination = 'events' and history = $1 and (select set_config('synchronous_commit', 'off', true)) is not null";

/// Locks the row. Returns whether this history is current, and whether its replacement is still in use.
const COMPARE: &str = "
    insert into stream_marks as m (destination, settled_until, history) values ('events', clock_timestamp(), $1)
    on conflict (destination) do update set history = coalesce(m.history, $1)
    returning history = $1,
              replaced_histories ? $1 and coalesce(abs(extract(epoch from clock_timestamp() - history_seen_at)) < 10, false)";

/// Makes `$1` the current history, remembers the last eight replaced ones, and moves the mark back by `$2` ms.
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

/// The current history, if one is known.
pub async fn current(pool: &Pool) -> StoreResult<Option<String>> {
    let history = stream_marks::table.find("events").select(stream_marks::history);
    Ok(history.get_result::<Option<String>>(&mut pool.get().await?).await.optional()?.flatten())
}
