//! What is over and older than its keeping time, removed in small batches. What is unfinished, and what something unfinished rests on,
//! is never removed here.
//!
//! Each deletion finds its rows through an index in the order of their age and takes them by their place (`ctid`): no statistics, however
//! wrong, make it read a whole table. What belongs to a submission goes together: see `histories`.

mod histories;

use diesel::sql_types::Integer;
use diesel_async::RunQueryDsl;

use super::statement::command;
use super::{Pool, StoreResult};
use crate::kill_point::KillPoint;

/// How many days what is over is kept; 0: for ever.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Keep {
    /// The history of a finished submission, beside what stands: outbox rows, attempts, other results, texts of older generations; resolved
    /// dead letters, inbox rows, repaired losses.
    pub history: i32,
    /// The controller's report behind what stands.
    pub reports: i32,
    /// A finished submission with everything that belongs to it.
    pub submissions: i32,
    /// What people did by hand: actions, repairs, finished batches and replays, deleted tokens.
    pub actions: i32,
}

/// Rows that were removed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Swept {
    /// Of which table.
    pub table: String,
    /// How many.
    pub rows: usize,
}

/// Rows that expire by themselves: their table, for how many days they are kept, and how the oldest are deleted, `$1` at a time.
struct Kind {
    table: &'static str,
    days: fn(&Keep) -> i32,
    sql: &'static str,
}

/// Deletes the first `$1` rows of a selection that is ordered by an index. `$2` are the days; the time before which rows have expired is
/// computed once, so that an index can be searched for it.
macro_rules! oldest {
    ($table:literal, $which:literal) => {
        concat!(
            "delete from ",
            $table,
            " where ctid = any(array(select ctid from ",
            $table,
            " where ",
            $which,
            " limit $1))"
        )
    };
}

const KINDS: &[Kind] = &[
    // One that has come back meanwhile has another place, and stays.
    Kind {
        table: "instances",
        days: |_| 1,
        sql: oldest!("instances", "heartbeat_at < (select clock_timestamp() - $2 * interval '1 day')"),
    },
    // By the width of their spans; the table is small.
    Kind {
        table: "journey_statistics",
        days: |_| 1,
        sql: oldest!(
            "journey_statistics",
            "from_at < clock_timestamp() - case span_seconds when 60 then $2 * interval '3 hours' when 600 then interval '3 days'
                                                             else interval '1 year' end"
        ),
    },
    // Older than any redelivery; the submission's own row keeps an old result out even then.
    Kind {
        table: "processed_events",
        days: |keep| keep.history,
        sql: "with gone as (
                  delete from processed_events where ctid = any(array(
                      select ctid from processed_events
                      where processed_at < (select clock_timestamp() - $2 * interval '1 day') order by processed_at limit $1))
                  returning consumer_name
              ), counted as (
                  update sweeps set removed = removed + (select count(*) from gone where consumer_name = 'judge-relay')
                  where kind = 'inbox' and exists (select 1 from gone)
              )
              select 1 from gone",
    },
    Kind {
        table: "stream_losses",
        days: |keep| keep.history,
        sql: oldest!(
            "stream_losses",
            "recovered_at is not null and found_at < (select clock_timestamp() - $2 * interval '1 day')"
        ),
    },
    Kind {
        table: "dead_letters",
        days: |keep| keep.history,
        sql: oldest!(
            "dead_letters",
            "resolved_at < (select clock_timestamp() - $2 * interval '1 day') order by resolved_at"
        ),
    },
    // Of submissions that are not there, or whose history was removed before these came; all others go with their history.
    Kind {
        table: "results",
        days: |keep| keep.history,
        sql: oldest!(
            "results",
            "disposition not in ('applied', 'system_error')
             and applied_at < (select clock_timestamp() - $2 * interval '1 day')
             and not exists (select 1 from submissions s where s.id = results.submission_id
                             and (s.swept_at is null or s.state not in ('judged', 'cancelled')))
             order by applied_at"
        ),
    },
    Kind {
        table: "operator_actions",
        days: |keep| keep.actions,
        sql: oldest!("operator_actions", "at < (select clock_timestamp() - $2 * interval '1 day') order by at"),
    },
    Kind {
        table: "rejudge_keys",
        days: |keep| keep.actions,
        sql: oldest!("rejudge_keys", "created_at < (select clock_timestamp() - $2 * interval '1 day') order by created_at"),
    },
    Kind {
        table: "outbox_repairs",
        days: |keep| keep.actions,
        sql: oldest!("outbox_repairs", "repaired_at < (select clock_timestamp() - $2 * interval '1 day')"),
    },
    Kind {
        table: "api_tokens",
        days: |keep| keep.actions,
        sql: oldest!("api_tokens", "revoked_at < (select clock_timestamp() - $2 * interval '1 day')"),
    },
    // The items of a batch or replay first: there may be a million of them.
    Kind {
        table: "rejudge_items",
        days: |keep| keep.actions,
        sql: oldest!(
            "rejudge_items",
            "batch_id = any(array(select id from rejudge_batches
                                  where finished_at < (select clock_timestamp() - $2 * interval '1 day')))"
        ),
    },
    Kind {
        table: "rejudge_batches",
        days: |keep| keep.actions,
        sql: oldest!(
            "rejudge_batches",
            "finished_at < (select clock_timestamp() - $2 * interval '1 day')
             and not exists (select 1 from rejudge_items i where i.batch_id = rejudge_batches.id)"
        ),
    },
    Kind {
        table: "event_replay_items",
        days: |keep| keep.actions,
        sql: oldest!(
            "event_replay_items",
            "replay_id = any(array(select id from event_replays
                                   where finished_at < (select clock_timestamp() - $2 * interval '1 day')))"
        ),
    },
    Kind {
        table: "event_replays",
        days: |keep| keep.actions,
        sql: oldest!(
            "event_replays",
            "finished_at < (select clock_timestamp() - $2 * interval '1 day')
             and not exists (select 1 from event_replay_items i where i.replay_id = event_replays.id)"
        ),
    },
];

/// Removes what has expired: up to `limit` rows of each kind, and what belongs to up to `limit` submissions. One kind that fails does not
/// keep the others back: what was removed is returned, and the first error beside it.
pub async fn sweep(pool: &Pool, keep: &Keep, limit: i32) -> (Vec<Swept>, StoreResult<()>) {
    let (mut swept, mut failure) = (Vec::new(), None);
    for kind in KINDS {
        let days = (kind.days)(keep);
        if days == 0 {
            continue;
        }
        match expired(pool, kind, days, limit).await {
            Ok(rows) => swept.push(Swept { table: kind.table.to_owned(), rows }),
            Err(error) => _ = failure.get_or_insert(error),
        }
        KillPoint::Sweeping.pass();
    }
    match histories::sweep(pool, keep, limit).await {
        Ok(more) => swept.extend(more),
        Err(error) => _ = failure.get_or_insert(error),
    }
    swept.retain(|swept| swept.rows > 0);
    (swept, failure.map_or(Ok(()), Err))
}

async fn expired(pool: &Pool, kind: &Kind, days: i32, limit: i32) -> StoreResult<usize> {
    let mut connection = pool.get().await?;
    Ok(command(kind.sql).bind::<Integer, _>(limit).bind::<Integer, _>(days).execute(&mut connection).await?)
}
