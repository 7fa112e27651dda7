//! Retention: deletes expired data in small batches. Unfinished work, and everything that it depends on, is never
//! deleted.
//!
//! Independent rows are found through an index, oldest first, and deleted by `ctid`, so that wrong planner statistics
//! cannot cause a full scan.
//!
//! The rows of a finished submission are deleted together: first its history and later, if configured, its report or
//! the whole submission. A cursor in `sweeps` cycles through the old submissions, so those that must stay do not block
//! the others.

use diesel_async::RunQueryDsl;
use judge_relay_base::kill_point::KillPoint;

use crate::db::hidden_tenant::{HiddenTenant, owner_unless_run};
use crate::db::sql::{Sql, sql, sql_file};
use crate::problems::runs;
use crate::{Pool, StoreResult};

/// Retention periods in days; 0 means forever.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Keep {
    /// The history of a finished submission: outbox rows, attempts, results other than the current verdict, and
    /// requests of older generations. Also resolved dead letters, inbox rows and repaired stream losses.
    pub history: i32,
    /// The controller's report for the current verdict.
    pub reports: i32,
    /// A finished submission with everything that belongs to it.
    pub submissions: i32,
    /// Records of operator commands: the audit log, repairs, finished batches and replays, and revoked tokens.
    pub actions: i32,
}

/// Rows that were removed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Swept {
    pub table: String,
    /// The count.
    pub rows: usize,
}

/// A table whose rows expire independently. `sql` deletes up to `limit` rows that are older than `days`. It computes
/// the cutoff in a subquery, because an index can only be searched for a value that is evaluated once.
struct Kind {
    table: &'static str,
    days: fn(&Keep) -> i32,
    sql: fn(days: i32, limit: i32) -> Sql<'static>,
}

const KINDS: &[Kind] = &[
    // A concurrent heartbeat changes the row's `ctid`, so a replica that has just returned is not deleted.
    Kind {
        table: "instances",
        days: |_| 1,
        sql: |days, limit| {
            sql!(
                "delete from instances where ctid = any(array(
                 select ctid from instances
                 where heartbeat_at < (select clock_timestamp() - {days} * interval '1 day')
                 limit {limit}))",
                days,
                limit
            )
        },
    },
    Kind {
        table: "recent_erasures",
        days: |_| 7,
        sql: |days, limit| {
            sql!(
                "delete from recent_erasures where ctid = any(array(
                 select ctid from recent_erasures
                 where erased_at < (select clock_timestamp() - {days} * interval '1 day')
                 limit {limit}))",
                days,
                limit
            )
        },
    },
    Kind {
        table: "erased_submissions",
        days: |_| 7,
        sql: |days, limit| sql_file!("expire_erased_submissions.sql", days, limit),
    },
    Kind {
        table: "journey_statistics",
        days: |_| 1,
        sql: |days, limit| sql_file!("expire_journey_statistics.sql", days, limit),
    },
    Kind {
        table: "processed_events",
        days: |keep| keep.history,
        sql: |days, limit| sql_file!("expire_processed_events.sql", days, limit),
    },
    Kind {
        table: "stream_losses",
        days: |keep| keep.history,
        sql: |days, limit| {
            sql!(
                "delete from stream_losses where ctid = any(array(
                 select ctid from stream_losses
                 where recovered_at is not null and found_at < (select clock_timestamp() - {days} * interval '1 day')
                 limit {limit}))",
                days,
                limit
            )
        },
    },
    Kind {
        table: "dead_letters",
        days: |keep| keep.history,
        sql: |days, limit| {
            sql!(
                "delete from dead_letters where ctid = any(array(
                 select ctid from dead_letters
                 where resolved_at < (select clock_timestamp() - {days} * interval '1 day')
                 order by resolved_at limit {limit}))",
                days,
                limit
            )
        },
    },
    Kind {
        table: "results",
        days: |keep| keep.history,
        sql: |days, limit| sql_file!("expire_results.sql", days, limit),
    },
    Kind {
        table: "own_events",
        days: |keep| keep.history,
        sql: |days, limit| sql_file!("expire_own_events.sql", days, limit),
    },
    Kind {
        table: "restored_events",
        days: |keep| keep.history,
        sql: |days, limit| sql_file!("expire_restored_events.sql", days, limit),
    },
    Kind {
        table: "operator_actions",
        days: |keep| keep.actions,
        sql: |days, limit| {
            sql!(
                "delete from operator_actions where ctid = any(array(
                 select ctid from operator_actions
                 where at < (select clock_timestamp() - {days} * interval '1 day')
                 order by at limit {limit}))",
                days,
                limit
            )
        },
    },
    Kind {
        table: "rejudge_keys",
        days: |keep| keep.actions,
        sql: |days, limit| {
            sql!(
                "delete from rejudge_keys where ctid = any(array(
                 select ctid from rejudge_keys
                 where created_at < (select clock_timestamp() - {days} * interval '1 day')
                 order by created_at limit {limit}))",
                days,
                limit
            )
        },
    },
    Kind {
        table: "outbox_repairs",
        days: |keep| keep.actions,
        sql: |days, limit| {
            sql!(
                "delete from outbox_repairs where ctid = any(array(
                 select ctid from outbox_repairs
                 where repaired_at < (select clock_timestamp() - {days} * interval '1 day')
                 limit {limit}))",
                days,
                limit
            )
        },
    },
    Kind {
        table: "api_tokens",
        days: |keep| keep.actions,
        sql: |days, limit| {
            sql!(
                "delete from api_tokens where ctid = any(array(
                 select ctid from api_tokens
                 where revoked_at < (select clock_timestamp() - {days} * interval '1 day')
                 limit {limit}))",
                days,
                limit
            )
        },
    },
    // The other rows are deleted with their submissions.
    Kind {
        table: "hand_ins",
        days: |keep| keep.submissions,
        sql: |days, limit| {
            sql!(
                "delete from hand_ins where ctid = any(array(
                 select ctid from hand_ins
                 where submission_id is null and graded_at < (select clock_timestamp() - {days} * interval '1 day')
                 limit {limit}))",
                days,
                limit
            )
        },
    },
    // Items are deleted before their batch or replay, because a cascade could hit a million rows.
    Kind {
        table: "rejudge_items",
        days: |keep| keep.actions,
        sql: |days, limit| sql_file!("expire_rejudge_items.sql", days, limit),
    },
    Kind {
        table: "rejudge_batches",
        days: |keep| keep.actions,
        sql: |days, limit| sql_file!("expire_rejudge_batches.sql", days, limit),
    },
    Kind {
        table: "event_replay_items",
        days: |keep| keep.actions,
        sql: |days, limit| sql_file!("expire_event_replay_items.sql", days, limit),
    },
    Kind {
        table: "event_replays",
        days: |keep| keep.actions,
        sql: |days, limit| sql_file!("expire_event_replays.sql", days, limit),
    },
    Kind {
        table: "problem_versions",
        days: |_| 1,
        sql: |days, limit| {
            sql_file!(
                "expire_problem_versions.sql",
                days,
                limit,
                is_variant = HiddenTenant::Variants.matches_column("v.tenant")
            )
        },
    },
    Kind { table: "problem_files", days: |_| 1, sql: |days, limit| sql_file!("expire_problem_files.sql", days, limit) },
    Kind {
        table: "problem_file_chunks",
        days: |_| 1,
        sql: |days, limit| sql_file!("expire_problem_file_chunks.sql", days, limit),
    },
];

/// Deletes up to `limit` expired rows of each table, and the expired data of up to `limit` submissions. A table that
/// fails does not stop the others. Returns what was deleted, and the first error.
pub async fn sweep(pool: &Pool, keep: &Keep, limit: i32) -> (Vec<Swept>, StoreResult<()>) {
    let (mut swept, mut failure) = (Vec::new(), None);
    for kind in KINDS {
        let days = (kind.days)(keep);
        if days == 0 {
            continue;
        }
        match delete_expired(pool, kind, days, limit).await {
            Ok(rows) => swept.push(Swept { table: kind.table.to_owned(), rows }),
            Err(error) => _ = failure.get_or_insert(error),
        }
        KillPoint::Sweeping.pass();
    }
    match sweep_submissions(pool, keep, limit).await {
        Ok(more) => swept.extend(more),
        Err(error) => _ = failure.get_or_insert(error),
    }
    swept.retain(|swept| swept.rows > 0);
    (swept, failure.map_or(Ok(()), Err))
}

async fn delete_expired(pool: &Pool, kind: &Kind, days: i32, limit: i32) -> StoreResult<usize> {
    let mut connection = pool.get().await?;
    Ok((kind.sql)(days, limit).execute(&mut connection).await?)
}

fn deletable() -> Sql<'static> {
    sql_file!("deletable.sql", is_hidden = HiddenTenant::Shadows.matches_column("s.tenant"))
}

/// Deletes the expired data of up to `limit` runs, and of as many submissions.
async fn sweep_submissions(pool: &Pool, keep: &Keep, limit: i32) -> StoreResult<Vec<Swept>> {
    let mut swept = runs::sweep(pool, limit).await?;
    let statements = [
        (
            sql_file!(
                "delete_submissions.sql",
                days = keep.submissions,
                limit,
                deletable = deletable(),
                owner = owner_unless_run("d.tenant"),
                is_hidden = HiddenTenant::Shadows.matches_column("d.tenant")
            ),
            keep.submissions,
        ),
        (sql_file!("delete_histories.sql", days = keep.history, limit, deletable = deletable()), keep.history),
        (sql_file!("delete_reports.sql", days = keep.reports, limit), keep.reports),
    ];
    for (statement, days) in statements {
        if days == 0 {
            continue;
        }
        let rows: Vec<(String, i64)> = statement.load(&mut pool.get().await?).await?;
        swept.extend(rows);
    }
    Ok(swept.into_iter().map(|(table, rows)| Swept { table, rows: usize::try_from(rows).unwrap_or(0) }).collect())
}
