//! Connection failures, classified by what an operator must do about them.

use std::time::Duration;

use judge_relay_base::tls::certificate_fault;
use judge_relay_protocol::health::HealthCause;
use tokio_postgres::error::SqlState;

use crate::db::error::with_sqlstate;

/// The class of a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConnectCause {
    /// No answer, or the server is starting or stopping.
    Unreachable,
    /// A standby, or a database that is set read-only.
    ReadOnly,
    /// A connection limit of the server, the database or the role is reached.
    TooManyConnections,
    /// Wrong credentials, database, setting or certificate.
    Rejected,
    /// A primary that a failover has replaced.
    Outdated,
    /// Version, encoding or pooler mode; waiting does not help.
    Unsupported,
}

impl ConnectCause {
    /// A sentence without addresses or text of the server, for readers without a token.
    pub const fn sentence(self) -> &'static str {
        match self {
            ConnectCause::Unreachable => "PostgreSQL cannot be reached",
            ConnectCause::ReadOnly => "PostgreSQL is read-only",
            ConnectCause::TooManyConnections => "PostgreSQL has no free connection",
            ConnectCause::Rejected => "PostgreSQL rejects the login, or its certificate is not trusted",
            ConnectCause::Outdated => "PostgreSQL is an old primary that a failover has replaced",
            ConnectCause::Unsupported => "this PostgreSQL is not supported",
        }
    }
}

/// A failure to connect.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{text}")]
pub struct ConnectError {
    /// Its class.
    pub cause: ConnectCause,
    /// For the log: it may name hosts and quote the server.
    pub text: String,
    /// A server has not answered in time, so it may only be slow.
    is_timeout: bool,
    /// `target_session_attrs=read-write` has ruled out a standby.
    pub(super) is_standby: bool,
}

impl ConnectError {
    pub fn new(cause: ConnectCause, text: impl Into<String>) -> ConnectError {
        ConnectError { cause, text: text.into(), is_timeout: false, is_standby: false }
    }

    pub(crate) fn no_answer(limit: Duration) -> ConnectError {
        ConnectError::timeout(format!("no answer within {limit:?}"))
    }

    pub(crate) fn timeout(text: String) -> ConnectError {
        ConnectError { is_timeout: true, ..ConnectError::new(ConnectCause::Unreachable, text) }
    }

    pub(super) fn standby() -> ConnectError {
        let text = "the database does not allow writes: it is a standby";
        ConnectError { is_standby: true, ..ConnectError::new(ConnectCause::ReadOnly, text) }
    }

    /// The same failure, with `context` before its text.
    pub(crate) fn after(self, context: impl std::fmt::Display) -> ConnectError {
        ConnectError { text: format!("{context}: {}", self.text), ..self }
    }

    /// The failures of several hosts as one, with the most specific cause.
    pub(super) fn and(self, other: ConnectError) -> ConnectError {
        ConnectError {
            cause: self.cause.max(other.cause),
            text: format!("{self}; {other}"),
            is_timeout: self.is_timeout || other.is_timeout,
            is_standby: self.is_standby && other.is_standby,
        }
    }
}

impl From<tokio_postgres::Error> for ConnectError {
    fn from(error: tokio_postgres::Error) -> ConnectError {
        let code = error.code().cloned();
        let mut text = format!("{:#}", anyhow::Error::new(error));
        if let Some(code) = &code {
            text = with_sqlstate(&text, code.code());
        }
        if let Some(fault) = certificate_fault(&text) {
            return ConnectError::new(ConnectCause::Rejected, format!("{text}; {fault}"));
        }
        // tokio-postgres keeps the kind of its own errors private.
        let (cause, advice) = match code {
            Some(SqlState::TOO_MANY_CONNECTIONS) => {
                (ConnectCause::TooManyConnections, "; raise that limit or lower JUDGE_RELAY_DATABASE_CONNECTIONS")
            }
            Some(SqlState::INVALID_PASSWORD) => {
                (ConnectCause::Rejected, "; check DATABASE_URL, and PGPASSWORD or the password file if you use one")
            }
            Some(code) if ["22", "28", "3D", "42"].iter().any(|class| code.code().starts_with(class)) => {
                (ConnectCause::Rejected, "; check DATABASE_URL")
            }
            _ if text.contains("not valid for name") => {
                (ConnectCause::Rejected, "; use a host name of the certificate, or sslmode=verify-ca with sslrootcert")
            }
            _ if text.contains("invalid peer certificate") => (
                ConnectCause::Rejected,
                "; name the server's certificate authority with sslrootcert in DATABASE_URL or with \
                 JUDGE_RELAY_DATABASE_CA_FILE, and check that the server sends its intermediate certificates",
            ),
            _ if text.contains("does not support TLS") => {
                (ConnectCause::Rejected, "; turn it on there, or change sslmode")
            }
            _ if text.contains("password missing") => (
                ConnectCause::Rejected,
                "; add it to DATABASE_URL, or set PGPASSWORD or JUDGE_RELAY_DATABASE_PASSWORD_FILE",
            ),
            _ => (ConnectCause::Unreachable, ""),
        };
        ConnectError::new(cause, text + advice)
    }
}

impl From<ConnectError> for crate::StoreError {
    fn from(error: ConnectError) -> Self {
        let cause = match error.cause {
            ConnectCause::Unreachable if error.is_timeout => HealthCause::PostgresSlow,
            ConnectCause::Unreachable => HealthCause::PostgresUnreachable,
            ConnectCause::ReadOnly => HealthCause::PostgresReadOnly,
            ConnectCause::TooManyConnections => HealthCause::PostgresConnections,
            ConnectCause::Rejected => HealthCause::PostgresDenied,
            ConnectCause::Outdated => HealthCause::OutdatedServer,
            ConnectCause::Unsupported => HealthCause::PostgresError,
        };
        Self::Unavailable { cause, message: error.text }
    }
}
