//! Tables of a new installation: PostgreSQL plans by how full it takes them to be, and keeps a plan that was made while they were empty.
//! Autovacuum tells it better, but looks only once a minute; a first contest should not wait for that.

use diesel::sql_types::{BigInt, Text};
use diesel_async::RunQueryDsl;

use super::statement::{command, statement};
use super::{Pool, StoreResult};

/// The tables that every submission writes to, and how each is analysed.
const TABLES: [(&str, &str); 5] = [
    ("submissions", "analyze submissions"),
    ("judge_requests", "analyze judge_requests"),
    ("outbox_events", "analyze outbox_events"),
    ("judge_attempts", "analyze judge_attempts"),
    ("results", "analyze results"),
];

/// Fewer rows say nothing yet.
const ROWS_MIN: i64 = 500;
/// With so many they may soon be enough. Whoever has fewer for long is served by autovacuum as well.
const ROWS_SOON: i64 = 50;

/// How new the tables are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TableState {
    /// All are known; nobody need ask again.
    Analysed,
    /// One is being filled just now: it is worth asking again soon.
    Filling,
    /// Some are empty, or nearly.
    Empty,
}

/// Never analysed, or while there was nearly nothing in them: a restore or a clean-up does that.
const TAKEN_FOR_SMALL: &str = "
    select s.relname::text, s.n_live_tup from pg_stat_user_tables s join pg_class c on c.oid = s.relid
    where s.schemaname = current_schema() and c.reltuples < $1";

/// Analyses those that have more rows by now than PostgreSQL takes them to have.
pub async fn analyse(pool: &Pool) -> StoreResult<TableState> {
    let mut connection = pool.get().await?;
    let new: Vec<(String, i64)> =
        statement::<(Text, BigInt)>(TAKEN_FOR_SMALL).bind::<BigInt, _>(ROWS_MIN).load(&mut connection).await?;
    let mut newness = TableState::Analysed;
    for (table, analyse) in TABLES {
        match new.iter().find(|(name, _)| name == table) {
            Some((_, ROWS_MIN..)) => drop(command(analyse).execute(&mut connection).await?),
            Some((_, ROWS_SOON..)) => newness = TableState::Filling,
            Some(_) if newness == TableState::Analysed => newness = TableState::Empty,
            _ => {}
        }
    }
    Ok(newness)
}
