//! Connection failures, classified by what an operator must do about them.

use std::time::Duration;

use judge_relay_base::tls::{TlsCause, TlsFailure, with_hangup_hint};
use judge_relay_protocol::health::HealthCause;
use tokio_postgres::error::SqlState;

use crate::db::error::with_sqlstate;

/// What PgBouncer and Supavisor say when they are full. Neither has an SQLSTATE for it.
const POOLER_REFUSALS: [&str; 3] = ["no more connections allowed", "max clients reached", "max client connections"];

/// What PgBouncer says when it rejects a login. It uses the SQLSTATE of a lost connection for everything.
const POOLER_REJECTIONS: [&str; 5] =
    ["authentication failed", "no such database", "no such user", "login rejected", "ssl required"];

/// The class of a failure. Of several hosts' failures, the last in this order counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConnectCause {
    /// The server responds, but it isn't the primary. That only matters if no other host may be the primary.
    NotPrimary,
    /// No answer.
    Unreachable,
    /// The login was accepted, but the first statement got no answer. PgBouncer makes clients wait like that.
    PoolerQueue,
    /// The server is shutting down or starting. Its open connections may still work.
    NoLogins,
    /// The server responded to the login with an error that has no class of its own.
    Failed,
    /// The server has no disk space for a new session.
    DiskFull,
    /// A pooler refuses further clients.
    PoolerFull,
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
    pub(super) const fn is_connection_limit(self) -> bool {
        matches!(self, ConnectCause::TooManyConnections | ConnectCause::PoolerFull | ConnectCause::PoolerQueue)
    }

    /// A sentence without addresses or text of the server, for readers without a token.
    pub const fn sentence(self) -> &'static str {
        match self {
            ConnectCause::NotPrimary => "no PostgreSQL host is a usable primary",
            ConnectCause::Failed => "PostgreSQL responds to the login with an error",
            ConnectCause::DiskFull => "the disk of PostgreSQL is full",
            ConnectCause::Unreachable => "PostgreSQL cannot be reached",
            ConnectCause::PoolerQueue => "the pooler is full, or PostgreSQL does not answer",
            ConnectCause::NoLogins => "PostgreSQL is shutting down or starting",
            ConnectCause::PoolerFull => "the pooler is full",
            ConnectCause::ReadOnly => "PostgreSQL is read-only",
            ConnectCause::TooManyConnections => "PostgreSQL has no free connection",
            ConnectCause::Rejected => "PostgreSQL rejects the login, or the TLS handshake fails",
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

    pub(super) fn pooler_queue() -> ConnectError {
        let text = "the login was accepted, but the first statement got no answer. A pooler does that if it is full or \
                    cannot reach PostgreSQL; check its log and its pool size (default_pool_size in PgBouncer). \
                    Without a pooler, PostgreSQL is overloaded";
        ConnectError::new(ConnectCause::PoolerQueue, text)
    }

    /// The session's options could not be set.
    pub(super) fn of_settings(error: tokio_postgres::Error) -> ConnectError {
        // A lost connection, a lack of resources and a shutdown say nothing about the settings.
        let is_refusal = error.code().is_some_and(|code| !matches!(code.code().get(..2), Some("08" | "53" | "57")));
        let error = ConnectError::from(error);
        if !is_refusal {
            return error;
        }
        ConnectError::new(ConnectCause::Rejected, format!("the server or a proxy refuses to SET an option: {error}"))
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
        if let Some(failure) = TlsFailure::of(&text) {
            return ConnectError::new(ConnectCause::Rejected, format!("{failure}{}", tls_advice(failure.cause)));
        }
        let says = |phrases: &[&str]| phrases.iter().any(|phrase| text.to_lowercase().contains(phrase));
        if code.is_some() && text.contains("query_wait_timeout") {
            return ConnectError::pooler_queue();
        }
        // tokio-postgres keeps the kind of its own errors private.
        let (cause, advice) = match code {
            Some(SqlState::TOO_MANY_CONNECTIONS) => {
                (ConnectCause::TooManyConnections, "; raise that limit or lower JUDGE_RELAY_DATABASE_CONNECTIONS")
            }
            Some(_) if says(&POOLER_REFUSALS) => (
                ConnectCause::PoolerFull,
                "; the pooler is full, so raise its limit or lower JUDGE_RELAY_DATABASE_CONNECTIONS",
            ),
            Some(SqlState::CANNOT_CONNECT_NOW) => (
                ConnectCause::NoLogins,
                "; PostgreSQL is shutting down or starting. A smart shutdown waits for the replicas' connections, so \
                 use a fast one (with CloudNativePG, a short smartShutdownTimeout)",
            ),
            Some(SqlState::INVALID_PASSWORD) => {
                (ConnectCause::Rejected, "; check DATABASE_URL, and PGPASSWORD or the password file if you use one")
            }
            Some(code) if ["22", "28", "3D", "42"].iter().any(|class| code.code().starts_with(class)) => {
                (ConnectCause::Rejected, "; check DATABASE_URL")
            }
            Some(_) if says(&POOLER_REJECTIONS) => (ConnectCause::Rejected, "; check DATABASE_URL"),
            Some(SqlState::DISK_FULL) => (ConnectCause::DiskFull, ""),
            Some(code) if code.code().starts_with("57P") => (ConnectCause::NoLogins, ""),
            // Class 08 is a pooler that can't reach PostgreSQL.
            Some(code) if code.code().starts_with("08") => (ConnectCause::Unreachable, ""),
            Some(_) => (ConnectCause::Failed, "; PostgreSQL's log may say more"),
            _ if text.contains("does not support TLS") => {
                (ConnectCause::Rejected, "; turn it on there, or change sslmode")
            }
            _ if text.contains("password missing") => (
                ConnectCause::Rejected,
                "; add it to DATABASE_URL, or set PGPASSWORD or JUDGE_RELAY_DATABASE_PASSWORD_FILE",
            ),
            _ if says(&["authentication error"]) => {
                (ConnectCause::Rejected, "; check the login method in pg_hba.conf, and channel_binding in DATABASE_URL")
            }
            _ if says(&["tls handshake"]) => {
                return ConnectError::new(ConnectCause::Unreachable, with_hangup_hint(&text));
            }
            _ => (ConnectCause::Unreachable, ""),
        };
        ConnectError::new(cause, text + advice)
    }
}

/// The fixes that are specific to PostgreSQL.
const fn tls_advice(cause: TlsCause) -> &'static str {
    match cause {
        TlsCause::WrongName => "; use a host name of the certificate, or sslmode=verify-ca with sslrootcert",
        TlsCause::Untrusted => {
            "; name the server's certificate authority with sslrootcert in DATABASE_URL or with \
             JUDGE_RELAY_DATABASE_CA_FILE, and check that the server sends its intermediate certificates"
        }
        TlsCause::ClientCertificate => "; name a client certificate that the server trusts with sslcert and sslkey",
        _ => "",
    }
}

impl From<ConnectError> for crate::StoreError {
    fn from(error: ConnectError) -> Self {
        let cause = match error.cause {
            ConnectCause::Unreachable if error.is_timeout => HealthCause::PostgresSlow,
            ConnectCause::Unreachable => HealthCause::PostgresUnreachable,
            ConnectCause::NoLogins => HealthCause::PostgresRestarting,
            ConnectCause::DiskFull => HealthCause::PostgresDiskFull,
            ConnectCause::ReadOnly | ConnectCause::NotPrimary => HealthCause::PostgresReadOnly,
            ConnectCause::TooManyConnections | ConnectCause::PoolerFull | ConnectCause::PoolerQueue => {
                HealthCause::PostgresConnections
            }
            ConnectCause::Rejected => HealthCause::PostgresDenied,
            ConnectCause::Outdated => HealthCause::OutdatedServer,
            ConnectCause::Failed | ConnectCause::Unsupported => HealthCause::PostgresError,
        };
        Self::Unavailable { cause, message: error.text }
    }
}
