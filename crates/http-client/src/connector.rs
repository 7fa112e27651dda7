//! Opens a connection: resolves the host, checks its addresses, and connects only to those that passed.

use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use hyper::Uri;
use hyper_rustls::{HttpsConnector, MaybeHttpsStream};
use hyper_util::rt::TokioIo;
use judge_relay_protocol::webhook::address::{AddressPolicy, AddressRefused};
use socket2::{SockRef, TcpKeepalive};
use tokio::net::TcpStream;
use tokio::time::Instant;
use tower::util::BoxCloneSyncService;
use tower::{BoxError, ServiceBuilder};
use url::Url;

/// How long the addresses of a host are reused.
const DNS_TTL: Duration = Duration::from_secs(10);
/// The next address is tried beside one that has been silent for this long.
const HEAD_START: Duration = Duration::from_millis(250);
/// A quiet connection with a silence limit is probed this often.
const PROBE_INTERVAL: Duration = Duration::from_secs(1);

/// How a client avoids the dead ones of several servers behind one address. By default, it does not.
#[derive(Clone, Copy, Default)]
pub(super) struct Failover {
    /// The addresses are tried again until there have been this many tries.
    pub tries: usize,
    /// A connection fails when the server's kernel has acknowledged nothing for this long.
    pub silence_limit: Option<Duration>,
}

/// The addresses of a host name; none if the lookup fails. It may block.
pub type Resolver = fn(&str) -> Vec<IpAddr>;

/// The system's resolver.
pub fn resolve(host: &str) -> Vec<IpAddr> {
    (host, 0).to_socket_addrs().into_iter().flatten().map(|address| address.ip()).collect()
}

/// The addresses of all these `host:port`, without those whose lookup fails.
pub async fn addresses_of(authorities: &[String]) -> Vec<SocketAddr> {
    join_all(authorities.iter().map(tokio::net::lookup_host)).await.into_iter().flatten().flatten().collect()
}

/// The host has no address that may be used.
#[derive(Debug, thiserror::Error)]
pub enum NoAddress {
    #[error("the URL {0}")]
    Refused(AddressRefused),
    #[error("the host name cannot be resolved")]
    Unresolved,
}

pub type Connector = BoxCloneSyncService<Uri, MaybeHttpsStream<TokioIo<TcpStream>>, BoxError>;

/// `timeout` covers the lookup, TCP and TLS.
pub(super) fn connector(
    policy: AddressPolicy,
    timeout: Duration,
    tls: Arc<rustls::ClientConfig>,
    resolver: Resolver,
    failover: Failover,
) -> Connector {
    let hosts = Arc::new(Hosts { policy, resolver, failover, resolved: Mutex::default() });
    let tcp = tower::service_fn(move |origin: Uri| Arc::clone(&hosts).connect(origin));
    BoxCloneSyncService::new(ServiceBuilder::new().timeout(timeout).service(HttpsConnector::from((tcp, tls))))
}

/// Connects to one of these `host:port`, whatever the URL's host is. TLS still verifies that host.
pub(super) fn redirected(authorities: Vec<String>, timeout: Duration, tls: Arc<rustls::ClientConfig>) -> Connector {
    let tcp = tower::service_fn(move |_: Uri| {
        let authorities = authorities.clone();
        async move { connect_any(addresses_of(&authorities).await).await }
    });
    BoxCloneSyncService::new(ServiceBuilder::new().timeout(timeout).service(HttpsConnector::from((tcp, tls))))
}

async fn connect_any(addresses: Vec<SocketAddr>) -> Result<TokioIo<TcpStream>, BoxError> {
    let mut untried = addresses.into_iter();
    let mut connecting = FuturesUnordered::new();
    let mut error = BoxError::from(NoAddress::Unresolved);
    loop {
        if let Some(address) = untried.next() {
            connecting.push(TcpStream::connect(address));
        }
        match tokio::time::timeout(HEAD_START, connecting.next()).await {
            Ok(Some(Ok(stream))) => {
                stream.set_nodelay(true)?;
                return Ok(TokioIo::new(stream));
            }
            Ok(Some(Err(cause))) => error = cause.into(),
            Ok(None) => return Err(error),
            Err(_silent) => {}
        }
    }
}

type Resolved = HashMap<String, (Instant, Vec<IpAddr>)>;

struct Hosts {
    policy: AddressPolicy,
    resolver: Resolver,
    failover: Failover,
    resolved: Mutex<Resolved>,
}

impl Hosts {
    /// hyper's own connector would not show us an IP address in a URL, and tries the addresses of one family only in turn.
    async fn connect(self: Arc<Self>, origin: Uri) -> Result<TokioIo<TcpStream>, BoxError> {
        let url = Url::parse(&origin.to_string())?;
        let found = self.lookup(&url).await.unwrap_or_default();
        let allowed = self.policy.check(&url, |_| found).map_err(NoAddress::Refused)?;
        let port = url.port_or_known_default().unwrap_or_default();
        let tries = allowed.len().max(self.failover.tries);
        let addresses = allowed.into_iter().map(|address| SocketAddr::new(address, port));
        let stream = connect_any(addresses.cycle().take(tries).collect()).await?;
        if let Some(limit) = self.failover.silence_limit {
            limit_silence(stream.inner(), limit)?;
        }
        Ok(stream)
    }

    async fn lookup(&self, url: &Url) -> Option<Vec<IpAddr>> {
        let host = url.domain()?;
        if let Some((_, addresses)) = self.fresh().get(host) {
            return Some(addresses.clone());
        }
        let (resolver, name) = (self.resolver, host.to_owned());
        let addresses = tokio::task::spawn_blocking(move || resolver(&name)).await.ok()?;
        self.fresh().insert(host.to_owned(), (Instant::now(), addresses.clone()));
        Some(addresses)
    }

    fn fresh(&self) -> MutexGuard<'_, Resolved> {
        let mut resolved = self.resolved.lock().unwrap_or_else(PoisonError::into_inner);
        resolved.retain(|_, (at, addresses)| at.elapsed() < DNS_TTL && !addresses.is_empty());
        resolved
    }
}

/// The user timeout covers a request that is not acknowledged. The probes extend it to the wait for the answer.
fn limit_silence(stream: &TcpStream, limit: Duration) -> std::io::Result<()> {
    let socket = SockRef::from(stream);
    #[cfg(target_os = "linux")]
    socket.set_tcp_user_timeout(Some(limit))?;
    socket.set_tcp_keepalive(&TcpKeepalive::new().with_time(PROBE_INTERVAL).with_interval(PROBE_INTERVAL))
}
