//! The three classes of PostgreSQL's errors, by what the caller should do.

use std::time::Duration;

use diesel::result::{DatabaseErrorKind, Error};
use judge_relay_base::fair_queue::Refusal;
use judge_relay_protocol::health::HealthCause;

use crate::db::pool;

/// What a store function returns.
pub type StoreResult<T> = Result<T, StoreError>;

/// `query_canceled`, which is also the code of a statement timeout.
const TIMED_OUT: &str = "57014";
/// `lock_not_available`.
pub(crate) const LOCK_NOT_AVAILABLE: &str = "55P03";
/// `in_failed_sql_transaction`.
const FOLLOWS_ANOTHER_ERROR: &str = "25P02";
/// The constraint that `link_problem_version()` names in its errors.
const PROBLEM_TRIGGER: &str = "judge_requests_linked";

const MISSING_ROW: &str = "a row that the service needs is missing, so its table was probably truncated or is hidden by \
    row-level security; someone with access to the database can find the table with `judge-relay check`";

/// Causes by the beginning of PostgreSQL's error code.
const CAUSES: [(HealthCause, &[&str]); 6] = [
    (HealthCause::PostgresReadOnly, &["25006"]),
    (HealthCause::PostgresDiskFull, &["53100"]),
    (HealthCause::PostgresConnections, &["53300"]),
    (HealthCause::PostgresDenied, &["28", "42501"]),
    (HealthCause::PostgresSlow, &["40P01", "55P03", "57014"]),
    (HealthCause::PostgresRestarting, &["57P"]),
];

/// Why a statement or transaction failed.
#[derive(Clone, Debug, thiserror::Error)]
pub enum StoreError {
    /// There was no usable connection, or the response was lost or unexpected. The outcome is unknown; retry.
    #[error("{}", worded(*cause, message))]
    Unavailable {
        /// What the status reports.
        cause: HealthCause,
        /// For the log.
        message: String,
    },
    /// PostgreSQL refused because of its own state: a lock, a full disk, a shutdown, a missing privilege. Retry.
    #[error("PostgreSQL error: {message}")]
    Temporary {
        /// PostgreSQL's error code.
        sqlstate: String,
        /// Its message, which ends with the code.
        message: String,
    },
    /// It was refused because of the data, and would be refused again.
    #[error("PostgreSQL refused the rows: {0}")]
    Refused(RefusedRows),
}

/// The details of [`StoreError::Refused`].
#[derive(Clone, Debug, thiserror::Error)]
#[error("{message}")]
pub struct RefusedRows {
    pub message: String,
    pub rule: Option<OwnRule>,
}

/// A rule of ours that callers tell from other refusals.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OwnRule {
    /// The problem of a request is deleted, or does not take its language.
    Problem {
        /// The message for the user, without an error code.
        reason: String,
    },
    /// Another pipeline has taken over the submission.
    HandedOver,
}

fn worded(cause: HealthCause, message: &str) -> String {
    match cause.is_response() {
        true => format!("PostgreSQL error: {message}"),
        false => format!("PostgreSQL is unavailable: {message}"),
    }
}

impl StoreError {
    /// The data is at fault.
    pub fn refused(message: String) -> StoreError {
        StoreError::Refused(RefusedRows { message, rule: None })
    }

    /// There is no connection, or it has ended.
    pub fn unreachable(message: impl Into<String>) -> StoreError {
        StoreError::Unavailable { cause: HealthCause::PostgresUnreachable, message: message.into() }
    }

    /// PostgreSQL responded, but not as expected. No submission is to blame, so the work is retried.
    pub fn unexpected(message: impl Into<String>) -> StoreError {
        StoreError::Unavailable { cause: HealthCause::PostgresError, message: message.into() }
    }

    /// The caller stopped waiting for an answer after `limit`.
    pub fn no_answer(limit: Duration) -> StoreError {
        StoreError::Unavailable { cause: HealthCause::PostgresSlow, message: format!("no answer within {limit:?}") }
    }

    /// More requests wait for PostgreSQL than it can serve, so this one was not sent.
    pub fn overloaded() -> StoreError {
        let message = "more requests wait for PostgreSQL than this replica's connections can serve".to_owned();
        StoreError::Unavailable { cause: HealthCause::Overloaded, message }
    }

    /// A request got no answer from a queue in which it may wait for `limit`.
    pub fn of_queue(refusal: Refusal, limit: Duration) -> StoreError {
        match refusal {
            Refusal::Overloaded => StoreError::overloaded(),
            Refusal::Stalled => StoreError::no_answer(limit),
            Refusal::Abandoned => {
                let message = "the actor that sent the statement has crashed".to_owned();
                StoreError::Unavailable { cause: HealthCause::Internal, message }
            }
        }
    }

    /// Whether it is [`StoreError::overloaded`].
    pub fn is_overload(&self) -> bool {
        matches!(self, StoreError::Unavailable { cause: HealthCause::Overloaded, .. })
    }

    /// The caller stopped waiting although PostgreSQL takes other writes.
    pub fn timed_out(message: String) -> StoreError {
        StoreError::Temporary { sqlstate: TIMED_OUT.to_owned(), message }
    }

    /// What the status reports.
    pub fn cause(&self) -> HealthCause {
        match self {
            StoreError::Unavailable { cause, .. } => *cause,
            StoreError::Temporary { sqlstate, .. } => {
                let known = CAUSES.iter().find(|(_, codes)| codes.iter().any(|code| sqlstate.starts_with(code)));
                known.map_or(HealthCause::PostgresError, |(cause, _)| *cause)
            }
            StoreError::Refused(_) => HealthCause::PostgresError,
        }
    }

    /// The text, without the class.
    pub fn message(&self) -> &str {
        let (StoreError::Unavailable { message, .. }
        | StoreError::Temporary { message, .. }
        | StoreError::Refused(RefusedRows { message, .. })) = self;
        message
    }

    /// Would any other row fail too? Otherwise a failed batch is worth trying item by item.
    pub fn is_outage(&self) -> bool {
        // Read-only, missing schema, missing table or privilege, full disk, shutdown.
        const OUTAGES: [&str; 5] = ["25006", "3F", "42", "53100", "57P"];
        match self {
            StoreError::Unavailable { .. } => true,
            StoreError::Temporary { sqlstate, .. } => OUTAGES.iter().any(|code| sqlstate.starts_with(code)),
            StoreError::Refused(_) => false,
        }
    }

    /// The error that made the other pipelined statements fail, if any.
    pub(crate) fn cause_among(results: impl IntoIterator<Item = StoreResult<()>>) -> StoreResult<()> {
        let follows = |error: &StoreError| matches!(error, StoreError::Temporary { sqlstate, .. } if sqlstate == FOLLOWS_ANOTHER_ERROR);
        results.into_iter().filter_map(Result::err).min_by_key(follows).map_or(Ok(()), Err)
    }
}

/// Codes that are not listed count as temporary, because a retry loses nothing.
fn is_about_the_data(sqlstate: &str, names_a_table: bool) -> bool {
    match sqlstate {
        // A sequence is exhausted.
        "2200H" => false,
        // With a table, a value is too large for an index. Without, the server may be out of transaction ids.
        "54000" => names_a_table,
        // Cardinality, bad value, constraint, triggered change, view check, nesting too deep, an exception of a trigger.
        _ => ["21", "22", "23", "27", "44", "54001", "P0"].iter().any(|code| sqlstate.starts_with(code)),
    }
}

impl From<Error> for StoreError {
    fn from(error: Error) -> Self {
        let (kind, details) = match &error {
            Error::DatabaseError(kind, details) => (kind, details),
            Error::SerializationError(_) | Error::DeserializationError(_) | Error::QueryBuilderError(_) => {
                return StoreError::refused(error.to_string());
            }
            Error::NotFound => return StoreError::unexpected(MISSING_ROW),
            // A rollback fails if the connection is lost.
            Error::RollbackErrorOnCommit { .. } | Error::BrokenTransactionManager => {
                return StoreError::unreachable(error.to_string());
            }
            _ => return StoreError::unexpected(error.to_string()),
        };
        if matches!(kind, DatabaseErrorKind::ReadOnlyTransaction) {
            pool::NO_WRITES.note();
        }
        let Some(sqlstate) = details.sqlstate() else {
            return StoreError::unreachable(details.message());
        };
        let sqlstate = sqlstate.to_string();
        let message = with_sqlstate(details.message(), &sqlstate);
        // Class 08 is a lost connection, as a pooler reports it.
        if sqlstate.starts_with("08") {
            StoreError::unreachable(message)
        } else if is_about_the_data(&sqlstate, details.table_name().is_some()) {
            let is_of_problem = details.constraint_name() == Some(PROBLEM_TRIGGER);
            let rule = is_of_problem.then(|| OwnRule::Problem { reason: details.message().to_owned() });
            StoreError::Refused(RefusedRows { message, rule })
        } else {
            StoreError::Temporary { sqlstate, message }
        }
    }
}

/// Appends the code to a message of the server. Unlike the message, it does not depend on the server's language.
pub(crate) fn with_sqlstate(message: &str, sqlstate: &str) -> String {
    format!("{message} (SQLSTATE {sqlstate})")
}
