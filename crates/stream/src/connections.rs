//! Opens, checks and closes connections to Redis.
//!
//! A connection with an outstanding reply is never reused. When one fails, all are closed: they lead to the same
//! server, and detecting each failure separately would cost a timeout each.
//!
//! We don't use bb8-redis's connection manager, because it would time out on slow DNS lookups, reuse a connection
//! that's still waiting for a reply, and send a ping before every use. It also doesn't support Sentinel or our
//! certificate verifier, so we only use it to open connections without TLS.

use std::collections::HashMap;
use std::ops::{Deref, DerefMut};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bb8::ManageConnection;
use futures_util::future::join_all;
use judge_relay_base::dns::{Dns, DnsFault};
use judge_relay_base::stale_connections::monotonic_ms;
use judge_relay_protocol::health::HealthCause;
use redis::aio::{ConnectionLike, MultiplexedConnection};
use redis::{Cmd, ConnectionInfo, Pipeline, RedisFuture, RedisResult, Value};

use super::address::{Address, Route, tcp, with_password};
use super::diagnosis::{AT_CLIENT_LIMIT, ConnectFailure};
use super::error::{NO_WRITES, StreamError, unless_forbidden};
use super::scripts;
use super::sentinel::{Master, Sentinels};
use super::transport::{self, Driver};

/// For the whole exchange with one server: TCP, TLS, login and scripts.
const CONNECT_LIMIT: Duration = Duration::from_secs(2);
/// A connection is pinged before use at most this often: a ping costs as much as most commands.
const PING_EVERY_MS: u64 = 5_000;
/// A master that is cut off from its Sentinels continues taking writes, so they are asked again this often.
const ASK_SENTINELS_EVERY_MS: u64 = 2_000;
/// Work continues with the known master if they take longer.
const ASK_SENTINELS_LIMIT: Duration = Duration::from_millis(400);

/// Makes the connections of one pool, on all its threads.
#[derive(Clone)]
pub(super) struct Connections(Arc<Shared>);

struct Shared {
    address: Address,
    dns: Dns,
    sentinels: Sentinels,
    response_limit: Duration,
    known: Mutex<Known>,
}

#[derive(Default)]
struct Known {
    /// Connections of an earlier generation are closed instead of used.
    generation: u64,
    master: Option<Master>,
    master_asked_at: u64,
    /// The error of the last connection attempt; bb8 itself only reports a timeout.
    failure: Option<ConnectFailure>,
}

impl Connections {
    pub(super) fn new(url: &str, response_limit: Duration) -> anyhow::Result<Connections> {
        let address = Address::parse(url).map_err(|problem| anyhow::anyhow!("REDIS_URL {problem:#}"))?;
        Ok(Connections(Arc::new(Shared {
            address,
            dns: Dns::default(),
            sentinels: Sentinels::default(),
            response_limit,
            known: Mutex::default(),
        })))
    }

    pub(super) fn response_limit(&self) -> Duration {
        self.0.response_limit
    }

    /// Why the pool had no connection.
    pub(super) fn failure(&self) -> StreamError {
        let unknown = "no answer in time; if Redis runs, check host, port and TLS (redis:// or rediss://) in REDIS_URL";
        let failure = self.known().failure.clone();
        let of_lookup = || self.dns_faults().pop().map_or(unknown.to_owned(), |fault| fault.to_string());
        let ConnectFailure { cause, message } = failure.unwrap_or_else(|| ConnectFailure::unreachable(of_lookup()));
        StreamError::Unavailable { cause, message: format!("no connection: {message}") }
    }

    pub(super) fn dns_faults(&self) -> Vec<DnsFault> {
        self.0.dns.faults()
    }

    /// A failure is reported by the connection that follows.
    pub(super) async fn look_up(&self) {
        let servers = match &self.0.address.route {
            Route::Server(server) => std::slice::from_ref(&**server),
            Route::Sentinels { sentinels, .. } => &sentinels[..],
        };
        join_all(servers.iter().map(|server| transport::look_up(server, &self.0.dns))).await;
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.0.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The server to connect to, and the generation of connections to it.
    async fn server(&self) -> Result<(ConnectionInfo, u64), ConnectFailure> {
        let (sentinels, name, login, has_tls) = match &self.0.address.route {
            Route::Server(server) => return Ok((*server.clone(), self.known().generation)),
            Route::Sentinels { sentinels, master, login, has_tls } => (sentinels, master, login, *has_tls),
        };
        let named = self.0.sentinels.master(sentinels, name, &self.0.address, &self.0.dns).await;
        let mut known = self.known();
        // Without any Sentinel there is no failover either.
        let master = named.or_else(|failure| known.master.clone().ok_or(failure))?;
        if known.master.replace(master.clone()).is_some_and(|before| before != master) {
            log::info!("Redis's master is now {}:{}", master.0, master.1);
            known.generation += 1;
        }
        let server = tcp(&master.0, master.1, has_tls, login);
        Ok((server.map_err(|error| ConnectFailure::unusable(error.to_string()))?, known.generation))
    }

    async fn follow_sentinels(&self) {
        {
            let mut known = self.known();
            if known.master.is_none() || monotonic_ms() < known.master_asked_at + ASK_SENTINELS_EVERY_MS {
                return;
            }
            known.master_asked_at = monotonic_ms();
        }
        drop(tokio::time::timeout(ASK_SENTINELS_LIMIT, self.server()).await);
    }

    async fn open(&self) -> Result<Pooled, ConnectFailure> {
        let made_at = monotonic_ms();
        let (server, generation) = self.server().await?;
        let server = with_password(server, self.0.address.password_file.as_ref()).map_err(ConnectFailure::unusable)?;
        let addresses = transport::look_up(&server, &self.0.dns).await.map_err(ConnectFailure::unreachable)?;
        let exchange = async {
            let (mut connection, driver) = transport::connect(&server, &addresses, &self.0.address.tls).await?;
            connection.set_response_timeout(self.0.response_limit);
            // A restarted server has no scripts. Load them now, so that no batch fails on that.
            scripts::load(&connection).await?;
            let is_usable = matches!(self.0.address.route, Route::Server(_)) || is_master(&mut connection).await?;
            RedisResult::Ok(is_usable.then_some((connection, driver)))
        };
        let opened = tokio::time::timeout(CONNECT_LIMIT, exchange).await;
        let (inner, driver) = match opened.unwrap_or_else(|elapsed| Err(std::io::Error::from(elapsed).into())) {
            Ok(Some(opened)) => opened,
            Ok(None) => {
                let message = format!("{}: the Sentinels name it as master, but it is a replica", server.addr());
                return Err(ConnectFailure { cause: HealthCause::RedisReadOnly, message });
            }
            Err(error) if !error.is_timeout() && transport::is_at_client_limit(&addresses).await => {
                return Err(ConnectFailure::unusable(format!("{}: {AT_CLIENT_LIMIT}", server.addr())));
            }
            Err(error) => return Err(ConnectFailure::of(&server, &error)),
        };
        Ok(Pooled {
            connection: Watched { inner, state: State::Ready },
            _driver: driver,
            generation,
            made_at,
            pinged_at: monotonic_ms(),
        })
    }
}

impl ManageConnection for Connections {
    type Connection = Pooled;
    type Error = ();

    async fn connect(&self) -> Result<Pooled, ()> {
        let opened = self.open().await;
        self.known().failure = opened.as_ref().err().cloned();
        opened.map_err(drop)
    }

    async fn is_valid(&self, pooled: &mut Pooled) -> Result<(), ()> {
        self.follow_sentinels().await;
        if pooled.generation != self.known().generation {
            return Err(());
        }
        pooled.set_response_timeout(self.0.response_limit);
        let may_be_replica = NO_WRITES.reaches(pooled.made_at);
        if !may_be_replica && monotonic_ms() < pooled.pinged_at + PING_EVERY_MS {
            return Ok(());
        }
        // Set first, because the pool may time out before the reply does.
        pooled.state = State::Failed;
        redis::cmd("PING").exec_async(&mut pooled.inner).await.map_err(drop)?;
        if may_be_replica && !is_master(&mut pooled.inner).await.map_err(drop)? {
            return Err(());
        }
        pooled.state = State::Ready;
        pooled.pinged_at = monotonic_ms();
        Ok(())
    }

    fn has_broken(&self, pooled: &mut Pooled) -> bool {
        if pooled.state == State::Failed {
            let mut known = self.known();
            known.generation = known.generation.max(pooled.generation + 1);
        }
        pooled.state != State::Ready
    }
}

/// Asks with `HELLO`, which no ACL can forbid. A server without it counts as a master until it refuses a write.
async fn is_master(connection: &mut MultiplexedConnection) -> RedisResult<bool> {
    let hello: Option<HashMap<String, Value>> = unless_forbidden(redis::cmd("HELLO").query_async(connection).await)?;
    Ok(!matches!(hello.unwrap_or_default().get("role"), Some(Value::BulkString(role)) if role != b"master"))
}

/// A connection with what its pool knows about it.
pub(super) struct Pooled {
    connection: Watched,
    _driver: Driver,
    generation: u64,
    made_at: u64,
    pinged_at: u64,
}

impl Deref for Pooled {
    type Target = Watched;

    fn deref(&self) -> &Watched {
        &self.connection
    }
}

impl DerefMut for Pooled {
    fn deref_mut(&mut self) -> &mut Watched {
        &mut self.connection
    }
}

/// A connection that remembers how its last command ended.
pub(super) struct Watched {
    inner: MultiplexedConnection,
    state: State,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Ready,
    /// A reply is outstanding, even if the caller has stopped waiting.
    Waiting,
    Failed,
}

impl State {
    async fn during<T>(&mut self, command: RedisFuture<'_, T>) -> RedisResult<T> {
        let before = std::mem::replace(self, State::Waiting);
        let answer = command.await;
        let has_failed = answer.as_ref().is_err_and(|error| error.is_io_error() || error.is_unrecoverable_error());
        *self = if has_failed { State::Failed } else { before };
        answer
    }
}

impl Watched {
    pub(super) fn set_response_timeout(&mut self, limit: Duration) {
        self.inner.set_response_timeout(limit);
    }
}

impl ConnectionLike for Watched {
    fn req_packed_command<'a>(&'a mut self, command: &'a Cmd) -> RedisFuture<'a, Value> {
        Box::pin(self.state.during(self.inner.req_packed_command(command)))
    }

    fn req_packed_commands<'a>(
        &'a mut self,
        pipeline: &'a Pipeline,
        offset: usize,
        count: usize,
    ) -> RedisFuture<'a, Vec<Value>> {
        Box::pin(self.state.during(self.inner.req_packed_commands(pipeline, offset, count)))
    }

    fn get_db(&self) -> i64 {
        self.inner.get_db()
    }
}
