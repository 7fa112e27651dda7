//! The exchange with one server: login, session options, and what kind of server it is.

use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use std::time::{Duration, Instant};

use diesel::connection::InstrumentationEvent;
use diesel_async::pooled_connection::PoolableConnection;
use diesel_async::{AsyncConnection, AsyncPgConnection, SimpleAsyncConnection};
use judge_relay_base::stale_connections::monotonic_ms;
use judge_relay_protocol::position::Timeline;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_postgres::config::TargetSessionAttrs;
use tokio_postgres::{Client, SimpleQueryMessage};

use super::link::{Link, Owner, Server};
use super::target::Target;
use super::{ConnectCause, ConnectError, Connector, liveness, socket};
use crate::db::wal_timeline;

/// Makes the server end the session of a client whose host has died. By default, that takes over two hours.
///
/// Keepalives end an idle connection after 40 s, and the user timeout one with unacknowledged data. The check lets a
/// running statement notice that; some operating systems do not support it. Any role may set all of these, and
/// PostgreSQL ignores the TCP settings on a Unix socket.
const END_WITH_CLIENT: &str = "\
    SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 10; SET tcp_keepalives_count = 3; \
    SET tcp_user_timeout = 40000; \
    DO $$ BEGIN SET client_connection_check_interval = 10000; \
    EXCEPTION WHEN invalid_parameter_value THEN NULL; END $$;";

/// Makes commits wait for the disk, whatever the server, the role or the URL says. Statements that can afford to lose
/// their commit turn this off for their own transaction.
///
/// It also sets `on` if that's already the value, so that reloading the server's configuration can't turn it off. The
/// other values are durable too, and they're the operator's choice of how long to wait for a standby.
const COMMIT_DURABLY: &str = "\
    DO $$ BEGIN IF current_setting('synchronous_commit') IN ('off', 'on') THEN SET synchronous_commit = on; END IF; END $$;";

/// The share of the time limit for connecting after which an unanswered first statement points to a pooler. If the login
/// itself was slow, the whole limit ends first, and the server counts as slow.
const FIRST_STATEMENT_SHARE: f64 = 0.9;

/// What a connection is opened for.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Purpose {
    pub(crate) application_name: &'static str,
    pub(crate) statement_limit: Option<Duration>,
    pub(crate) owner: Option<Owner>,
}

impl Purpose {
    /// Outside every pool. Migrations leave connections of this name open.
    pub(super) const SINGLE: Purpose = Purpose { application_name: "judge-relay", statement_limit: None, owner: None };
}

/// A connection on which nothing is set yet.
pub(super) struct Login {
    client: Client,
    pub(super) link: Arc<Link>,
    /// Owns the socket: dropping it closes the connection.
    tasks: JoinSet<()>,
    pub(super) is_read_only: bool,
    pub(super) is_standby: bool,
}

impl Login {
    /// The caller limits the time.
    pub(super) async fn to(target: &Target, server: Server, purpose: Purpose) -> Result<Login, ConnectError> {
        let (client, socket) = socket::open(target, server, purpose.application_name).await?;
        let (link, mut tasks) = (Arc::new(Link::new(server, purpose.owner)), JoinSet::new());
        let driven = Arc::clone(&link);
        tasks.spawn(async move {
            tokio::select! {
                biased;
                () = driven.closing() => {}
                _ = socket => driven.close(),
            }
        });
        let mut login = Login { client, link, tasks, is_read_only: false, is_standby: false };
        login.identify(target.connect_limit.mul_f64(FIRST_STATEMENT_SHARE)).await?;
        match (target.common.get_target_session_attrs(), login.is_read_only) {
            (TargetSessionAttrs::ReadWrite, true) if login.is_standby => Err(ConnectError::standby()),
            (TargetSessionAttrs::ReadWrite, true) => {
                Err(ConnectError::new(ConnectCause::ReadOnly, "the database does not allow writes"))
            }
            (TargetSessionAttrs::ReadOnly, false) => Err(ConnectError::new(
                ConnectCause::NotPrimary,
                "it takes writes, which target_session_attrs rules out",
            )),
            _ => Ok(login),
        }
    }

    async fn identify(&mut self, first_limit: Duration) -> Result<(), ConnectError> {
        let first = self.row(
            "SELECT current_setting('transaction_read_only'), pg_is_in_recovery(),
                    extract(epoch FROM pg_postmaster_start_time())",
        );
        let [read_only, standby, started] =
            timeout(first_limit, first).await.map_err(|_| ConnectError::pooler_queue())??;
        self.link.state().server_started = started;
        (self.is_read_only, self.is_standby) = (read_only == "on", standby == "t");
        if self.is_standby {
            return Ok(());
        }
        match self.row(wal_timeline::SQL).await {
            Ok([system, number]) => {
                let parsed = system.parse().ok().zip(number.parse().ok());
                self.link.state().timeline = parsed.map(|(system, number)| Timeline { system, number });
            }
            // Some managed servers forbid these functions.
            Err(error) if error.code().is_some_and(|code| ["42", "0A", "55"].contains(&&code.code()[..2])) => {
                log::debug!("the server does not tell its timeline: {error}");
            }
            Err(error) => return Err(error.into()),
        }
        Ok(())
    }

    /// The first row as text, empty for null. It prepares no statement, so it works through any pooler.
    pub(super) async fn row<const N: usize>(&self, sql: &str) -> Result<[String; N], tokio_postgres::Error> {
        let row = self.client.simple_query(sql).await?.into_iter().find_map(|message| match message {
            SimpleQueryMessage::Row(row) => Some(row),
            _ => None,
        });
        Ok(std::array::from_fn(|at| row.as_ref().and_then(|row| row.get(at)).unwrap_or_default().to_owned()))
    }

    /// Sets the session options and begins to watch for silence.
    pub(super) async fn into_session(
        self,
        connector: &Connector,
        purpose: Purpose,
    ) -> Result<ReadyConnection, ConnectError> {
        let [limit_ms] = self.row(&options(connector.target(), purpose)).await.map_err(ConnectError::of_settings)?;
        // The URL may have changed the limit.
        let limit = limit_ms.parse().ok().filter(|ms| *ms > 0).map(Duration::from_millis);
        let Login { client, link, mut tasks, .. } = self;
        let mut connection = AsyncPgConnection::try_from(client)
            .await
            .map_err(|error| ConnectError::new(ConnectCause::Unreachable, error.to_string()))?;
        link.state().answered_at = Some(Instant::now());
        let observer = Arc::clone(&link);
        connection.set_instrumentation(move |event: InstrumentationEvent<'_>| observer.observe(&event));
        tasks.spawn(liveness::watch(connector.clone(), Arc::clone(&link), limit));
        Ok(ReadyConnection { connection, made_at: monotonic_ms(), link, _tasks: tasks })
    }
}

/// Sets our options, then those of the URL, and returns the resulting statement limit in milliseconds.
///
/// No jit: tables of a few rows are never analysed, so statements over the lanes look expensive, and compiling them takes half a second.
/// One plan for all values: our statements are written to need no other, and planning one of them takes longer than running it.
/// No sequential scans where an index will do: a plan that was made while a table was empty would read all of it when it is full.
fn options(target: &Target, purpose: Purpose) -> String {
    let limit = purpose.statement_limit.unwrap_or_default().as_millis();
    let applies = |name: &str| limit > 0 || !name.eq_ignore_ascii_case("statement_timeout");
    let from_url = set_all(target.settings.iter().filter(|(name, _)| applies(name)), false);
    format!(
        "SET statement_timeout = {limit}; SET lock_timeout = {limit}; SET idle_in_transaction_session_timeout = 10000; \
         SET default_transaction_isolation = 'read committed'; SET jit = off; SET enable_seqscan = off; \
         SET plan_cache_mode = force_generic_plan; {END_WITH_CLIENT} {from_url}{COMMIT_DURABLY} \
         SELECT (1000 * extract(epoch FROM current_setting('statement_timeout')::interval))::bigint"
    )
}

/// Statements without rows that apply these settings, to the transaction if `is_local` and otherwise to the session.
pub(super) fn set_all<'a>(settings: impl Iterator<Item = &'a (String, String)>, is_local: bool) -> String {
    let quoted = |text: &str| format!("E'{}'", text.replace('\\', "\\\\").replace('\'', "''"));
    settings
        .map(|(name, value)| {
            format!("SELECT WHERE set_config({}, {}, {is_local}) IS NULL; ", quoted(name), quoted(value))
        })
        .collect()
}

/// A connection that is ready for the store's statements. Dropping it closes it.
pub struct ReadyConnection {
    pub(crate) connection: AsyncPgConnection,
    pub(crate) made_at: u64,
    link: Arc<Link>,
    _tasks: JoinSet<()>,
}

impl ReadyConnection {
    /// Notes that it enters or leaves its pool. False: it must be closed, because it is broken or its last user gave up on an answer.
    pub(crate) fn set_idle(&mut self, is_idle: bool) -> bool {
        let mut state = self.link.state();
        state.is_idle = is_idle;
        state.raised_limit = Duration::ZERO;
        !state.is_retired && state.unanswered == 0 && !self.connection.is_broken()
    }

    /// Lets a statement take this long, until the connection returns to its pool.
    pub(crate) fn raise_limit(&self, limit: Duration) {
        self.link.state().raised_limit = limit;
    }

    /// Whether its user gave up on an answer, and it is otherwise fit for the next user.
    pub(crate) fn only_owes_answers(&mut self) -> bool {
        let state = self.link.state();
        !state.is_retired && state.unanswered > 0 && !self.connection.is_broken()
    }

    /// Whether the server has answered all that its user has sent.
    pub(crate) fn has_answered(&mut self) -> bool {
        self.link.state().unanswered == 0 && !self.connection.is_broken()
    }

    /// Waits for the outstanding answers. The server answers in order, so they precede that of a new statement.
    pub(crate) async fn discard_answers(&mut self) {
        if self.connection.batch_execute("select 1").await.is_ok() {
            self.link.state().unanswered = 0;
        }
    }
}

impl Deref for ReadyConnection {
    type Target = AsyncPgConnection;

    fn deref(&self) -> &AsyncPgConnection {
        &self.connection
    }
}

impl DerefMut for ReadyConnection {
    fn deref_mut(&mut self) -> &mut AsyncPgConnection {
        &mut self.connection
    }
}
