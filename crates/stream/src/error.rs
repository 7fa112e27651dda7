//! Classifies Redis errors by the reaction that they need. It uses their codes, not their messages.
//!
//! If Redis rejects an entry, its outbox row is retried instead of quarantined. A rejection is caused by the state of
//! the server, not by anything in the row.

use judge_relay_base::stale_connections::StaleConnectionCheck;
use judge_relay_base::tls::TlsFailure;
use judge_relay_protocol::health::HealthCause;
use redis::{RedisError, RedisResult};

/// The error codes of a server that was demoted in a failover.
const TAKES_NO_WRITES: [&str; 2] = ["READONLY", "MASTERDOWN"];

/// Connections may lead to such a server.
pub(super) static NO_WRITES: StaleConnectionCheck = StaleConnectionCheck::none();

/// Redis's code for a stream or a group that is not there.
const NO_GROUP: &str = "NOGROUP";

/// A Redis error, classified by the reaction that it needs.
#[derive(Debug, thiserror::Error)]
pub enum StreamError {
    /// Redis did not answer, or refused for a reason of its own. It may have happened; try again later.
    #[error("{}", worded(*cause, message))]
    Unavailable {
        /// What the status reports.
        cause: HealthCause,
        message: String,
    },
    /// The stream or its group is gone: record the loss, create it, make the lost work due again.
    #[error("stream {0} or its group is missing")]
    Missing(String),
    /// The stream has reached its size limit.
    #[error("stream {0} is full")]
    Full(String),
}

fn worded(cause: HealthCause, message: &str) -> String {
    match cause.is_response() {
        true => format!("Redis error: {message}"),
        false => format!("Redis is unavailable: {message}"),
    }
}

impl StreamError {
    /// There is no connection, or no answer.
    pub fn unreachable(message: impl Into<String>) -> StreamError {
        StreamError::Unavailable { cause: HealthCause::RedisUnreachable, message: message.into() }
    }

    /// An error reply that a script has passed on as text.
    pub fn of_reply(reply: &str) -> StreamError {
        StreamError::Unavailable {
            cause: cause_of_code(reply.split(' ').next().unwrap_or_default()),
            message: reply.to_owned(),
        }
    }

    /// What the status reports.
    pub const fn cause(&self) -> HealthCause {
        match self {
            StreamError::Unavailable { cause, .. } => *cause,
            StreamError::Missing(_) | StreamError::Full(_) => HealthCause::RedisError,
        }
    }
}

/// The result of a stream operation.
pub type StreamResult<T> = Result<T, StreamError>;

/// Starts the stale-connection check if the error code shows a read-only server.
pub(super) fn note_code(refusal: &str) {
    if refusal.split(' ').next().is_some_and(|code| TAKES_NO_WRITES.contains(&code)) {
        NO_WRITES.note();
    }
}

/// For a command that the service can do without. `None`: an ACL forbids it, or the server does not have it.
pub(super) fn unless_forbidden<T>(answer: RedisResult<T>) -> RedisResult<Option<T>> {
    match answer {
        Err(error) if matches!(error.code(), Some("NOPERM" | "ERR")) => Ok(None),
        other => other.map(Some),
    }
}

/// A failed pipeline has no code of its own. A missing group in any of its commands takes precedence.
pub(super) fn classify(error: RedisError, key: &str) -> StreamError {
    let message = error.to_string();
    let cause = cause_of(&error);
    let code = error.code().map(str::to_owned).or_else(|| {
        let failures = error.into_server_errors()?;
        failures.iter().for_each(|(_, failure)| note_code(failure.code()));
        failures.iter().find_map(|(_, failure)| (failure.code() == NO_GROUP).then(|| NO_GROUP.to_owned()))
    });
    note_code(code.as_deref().unwrap_or_default());
    match code.as_deref() {
        Some(NO_GROUP) => StreamError::Missing(key.to_owned()),
        _ => StreamError::Unavailable { cause, message },
    }
}

/// What the status reports for an error.
pub(super) fn cause_of(error: &RedisError) -> HealthCause {
    let of_pipeline = error.clone().into_server_errors();
    match error.code().or_else(|| Some(of_pipeline.as_deref()?.first()?.1.code())) {
        Some(code) => cause_of_code(code),
        None if error.is_io_error() && TlsFailure::of(&error.to_string()).is_none() => HealthCause::RedisUnreachable,
        None => HealthCause::RedisError,
    }
}

fn cause_of_code(code: &str) -> HealthCause {
    match code {
        "OOM" => HealthCause::RedisFull,
        "READONLY" | "MASTERDOWN" | "NOREPLICAS" | "MISCONF" | "NOPERM" => HealthCause::RedisReadOnly,
        _ => HealthCause::RedisError,
    }
}
