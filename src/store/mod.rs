//! All SQL of the service, with one module per task.
//!
//! Each function is one statement or one transaction. A write repeats in its WHERE clause the state that it expects, and zero
//! affected rows is a normal outcome. Decisions belong in `protocol`; the exception is `attempts/begin_fast.sql`.
//!
//! * A long statement is a `.sql` file beside its module. Its header describes the result and the parameters.
//! * A simple statement uses diesel's query builder with [`schema`], so that the compiler checks it.
//! * A short statement stays a string if it is on the hot path (diesel does not cache its UPDATEs), uses SQL that the builder lacks,
//!   or needs a literal: the builder binds every value, and a generic plan cannot match a parameter to a partial index.

pub mod connect;
pub mod pool;
pub mod timeline;
mod transaction;

mod sql;
pub mod statement;

pub mod migrations;

#[allow(missing_docs, unreachable_pub)]
pub mod schema;

pub mod lanes;

pub mod submissions;

pub mod transitions;

pub mod outbox;

pub mod clock;

pub mod attempts;

pub mod controller;

pub mod results;

pub mod dead_letters;

pub mod instances;

pub mod recovery;

pub mod operator;

pub mod redrive;

pub mod quarantine;

pub mod cancel;

pub mod exclusions;

pub mod known_tenants;

pub mod rejudge;

pub mod rejudge_batches;

pub mod event_replays;

pub mod event_log;

pub mod consumer_lag;

pub mod retention;

pub mod tokens;

pub mod privileges;

pub mod reports;

pub mod outbox_reads;

pub mod selection;

pub mod gauges;
/// PostgreSQL's statistics of a new installation's tables.
pub mod new_tables;

pub mod statistics;

pub mod counters;

pub mod reconciliation;

pub mod open_work;

pub mod tooling;

use diesel::result::DatabaseErrorKind;

pub use pool::{Connection, Pool};

/// Why the store did not do it, by what follows from it.
#[derive(Clone, Debug, thiserror::Error)]
pub enum StoreError {
    /// PostgreSQL did not answer, or refused for a reason of its own. Nothing is known to have happened; try again later.
    #[error("PostgreSQL is unavailable: {0}")]
    Unavailable(String),
    /// The rows break a rule of the schema: the same again will fail again.
    #[error("PostgreSQL refused the rows: {0}")]
    Refused(String),
}

impl From<diesel::result::Error> for StoreError {
    fn from(error: diesel::result::Error) -> Self {
        use diesel::result::Error;
        if matches!(error, Error::DatabaseError(DatabaseErrorKind::ReadOnlyTransaction, _)) {
            pool::NO_WRITES.note();
        }
        match &error {
            Error::DatabaseError(
                DatabaseErrorKind::UniqueViolation
                | DatabaseErrorKind::ForeignKeyViolation
                | DatabaseErrorKind::NotNullViolation
                | DatabaseErrorKind::CheckViolation
                | DatabaseErrorKind::RestrictViolation
                | DatabaseErrorKind::ExclusionViolation,
                information,
            ) => {
                let constraint = information.constraint_name().unwrap_or("a constraint");
                StoreError::Refused(format!("{} ({constraint})", information.message()))
            }
            Error::SerializationError(_) | Error::DeserializationError(_) | Error::QueryBuilderError(_) => {
                StoreError::Refused(error.to_string())
            }
            // Lost connections, timeouts, deadlocks, read-only primaries, a server that shuts down: whatever the text says,
            // the transaction did not happen as far as anyone can know, and a later try may succeed.
            _ => StoreError::Unavailable(error.to_string()),
        }
    }
}

/// What a store function gives back.
pub type StoreResult<T> = Result<T, StoreError>;
