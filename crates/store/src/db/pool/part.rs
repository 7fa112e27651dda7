//! One part of a pool: when its connections are opened, checked and closed.

use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use diesel_async::RunQueryDsl;
use judge_relay_base::pool_gate::Gate;
use tokio::time::{Instant, sleep, timeout};

use super::{Connection, NO_WRITES, PoolOptions};
use crate::db::connect::{ConnectCause, ConnectError, Connector, Owner, Purpose, ReadyConnection};
use crate::db::sql::sql;
use crate::{StoreError, StoreResult};

/// A replica's unused connections close after this, so that others can have them.
const IDLE_LIMIT: Duration = Duration::from_secs(10);
/// The same for a tool, which keeps no connection open.
const TOOL_IDLE_LIMIT: Duration = Duration::from_mins(5);
/// The connections of requests are renewed at this age. That shows whether the name has moved to another server, and all
/// parts then follow. The others have no age limit, because a full pooler would give their place away.
const AGE_LIMIT: Duration = Duration::from_mins(30);
const MAINTAIN_EVERY: Duration = Duration::from_secs(1);

/// Who uses a part.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartKind {
    /// Intake or results. Its first connection is opened before all others, and is never given up.
    Reserved,
    /// Periodic actors. They share one connection while they have little to do.
    Periodic,
    /// All other HTTP requests.
    Requests,
    /// A command, which opens connections only when it needs them.
    Tool,
}

/// The connections of one thread, or of several if there are more threads than parts.
pub struct Part {
    manager: Manager,
    pub(super) options: PoolOptions,
    kind: PartKind,
    owner: Owner,
    pool: OnceLock<bb8::Pool<Manager>>,
    gate: Arc<Gate>,
}

impl Part {
    pub fn new(connector: &Connector, options: PoolOptions, kind: PartKind) -> Part {
        let owner = Owner::new(kind == PartKind::Reserved);
        let purpose = Purpose {
            application_name: options.application_name,
            statement_limit: Some(options.statement_limit),
            owner: Some(owner),
        };
        let manager =
            Manager { connector: connector.clone(), purpose, failure: Arc::default(), connecting: Arc::default() };
        Part { manager, gate: Gate::new(options.size), options, kind, owner, pool: OnceLock::new() }
    }

    pub(super) async fn get(&self) -> StoreResult<Connection> {
        let get = async {
            let turn = self.gate.enter().await?;
            Some(Connection::new(self.pool().get_owned().await.ok()?, turn))
        };
        timeout(self.options.connect_limit, get).await.ok().flatten().ok_or_else(|| no_connection(self.why_none()))
    }

    /// Never returns. See [`super::Pool::maintain`].
    pub(super) async fn maintain(&self) {
        tokio::join!(self.keep_one_open(), self.adjust_gate());
    }

    /// Borrowing a connection sends no statement. It restarts its idle time, and replaces it if it is closed or stale.
    async fn keep_one_open(&self) {
        let connector = &self.manager.connector;
        connector.keep_one_for(self.owner);
        loop {
            if self.gate.is_unused()
                && connector.may_keep_one(self.owner)
                && let Err(error) = self.get().await
            {
                log::debug!("cannot keep a connection open: {error}");
            }
            timeout(MAINTAIN_EVERY, connector.first_connections_wanted()).await.ok();
        }
    }

    async fn adjust_gate(&self) {
        if self.kind != PartKind::Periodic {
            return;
        }
        let mut adjusted_at = Instant::now();
        loop {
            self.gate.adjust(adjusted_at.elapsed());
            adjusted_at = Instant::now();
            sleep(MAINTAIN_EVERY).await;
        }
    }

    /// `None` before its first use.
    pub(super) fn state(&self) -> Option<bb8::State> {
        self.pool.get().map(bb8::Pool::state)
    }

    fn pool(&self) -> &bb8::Pool<Manager> {
        self.pool.get_or_init(|| {
            let idle_limit = if self.kind == PartKind::Tool { TOOL_IDLE_LIMIT } else { IDLE_LIMIT };
            bb8::Pool::builder()
                .max_size(self.options.size)
                .connection_timeout(self.options.connect_limit)
                .idle_timeout(idle_limit)
                .reaper_rate(idle_limit / 10)
                .max_lifetime(matches!(self.kind, PartKind::Requests | PartKind::Tool).then_some(AGE_LIMIT))
                // The most recently used connection has the statements prepared. The extra ones from a burst stay idle
                // and time out.
                .queue_strategy(bb8::QueueStrategy::Lifo)
                .build_unchecked(self.manager.clone())
        })
    }

    /// bb8 itself reports nothing but a time-out.
    fn why_none(&self) -> ConnectError {
        let PoolOptions { size, connect_limit, .. } = self.options;
        match self.last_failure() {
            _ if self.pool().state().connections == size => self.all_busy(),
            Some(failure) => failure,
            None => match self.manager.connector.dns_faults().pop() {
                Some(fault) => ConnectError::new(ConnectCause::Unreachable, fault.to_string()),
                None => ConnectError::no_answer(connect_limit),
            },
        }
    }

    pub(super) fn last_failure(&self) -> Option<ConnectError> {
        self.manager.failure.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(super) fn all_busy(&self) -> ConnectError {
        ConnectError::timeout(format!(
            "all for this kind of work stayed busy for {:?}; look for slow statements, or raise \
             JUDGE_RELAY_DATABASE_CONNECTIONS",
            self.options.connect_limit
        ))
    }
}

pub(super) fn no_connection(why: ConnectError) -> StoreError {
    why.after("no connection").into()
}

#[derive(Clone)]
pub(super) struct Manager {
    connector: Connector,
    purpose: Purpose,
    /// Of the last attempt to connect.
    failure: Arc<Mutex<Option<ConnectError>>>,
    /// A part opens one connection at a time. On a starved server, many logins at once would all miss their time limit.
    connecting: Arc<tokio::sync::Mutex<()>>,
}

impl bb8::ManageConnection for Manager {
    type Connection = ReadyConnection;
    type Error = ConnectCause;

    async fn connect(&self) -> Result<ReadyConnection, ConnectCause> {
        let _turn = self.connecting.lock().await;
        let opened = self.connector.open_pooled(self.purpose).await;
        *self.failure.lock().unwrap_or_else(PoisonError::into_inner) = opened.as_ref().err().cloned();
        let mut session = opened.map_err(|error| error.cause)?;
        session.set_idle(true);
        Ok(session)
    }

    /// Asks the server only after another connection was refused a write.
    async fn is_valid(&self, session: &mut ReadyConnection) -> Result<(), ConnectCause> {
        if !session.set_idle(false) {
            return Err(ConnectCause::Unreachable);
        }
        if !NO_WRITES.reaches(session.made_at) {
            return Ok(());
        }
        let question = sql!("select current_setting('transaction_read_only')::bool");
        match question.get_result::<bool>(&mut session.connection).await {
            Ok(false) => Ok(()),
            Ok(true) => Err(ConnectCause::ReadOnly),
            Err(_) => Err(ConnectCause::Unreachable),
        }
    }

    fn has_broken(&self, session: &mut ReadyConnection) -> bool {
        !session.set_idle(true)
    }
}
