//! Opens a connection: resolves the host, checks its addresses, and connects only to those that passed.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use hyper::Uri;
use hyper_rustls::{HttpsConnector, MaybeHttpsStream};
use hyper_util::rt::TokioIo;
use judge_relay_base::dns::{Dns, Resolver};
use judge_relay_protocol::webhook::address::{AddressPolicy, AddressRefused};
use socket2::{SockRef, TcpKeepalive};
use tokio::net::TcpStream;
use tower::util::BoxCloneSyncService;
use tower::{BoxError, ServiceBuilder, ServiceExt};
use url::Url;

/// How long the addresses of a host are reused.
const DNS_TTL: Duration = Duration::from_secs(10);
/// The next address is tried beside one that has been silent for this long.
const HEAD_START: Duration = Duration::from_millis(250);
/// A quiet connection with a silence limit is probed this often.
const PROBE_INTERVAL: Duration = Duration::from_secs(1);

/// How a client gets past dead servers. By default, it does not.
#[derive(Clone, Copy, Default)]
pub(super) struct Failover {
    /// The addresses are tried again until there have been this many tries.
    pub tries: usize,
    /// A connection fails when the server's kernel has acknowledged nothing for this long.
    pub silence_limit: Option<Duration>,
    /// The time limit for connecting begins after the lookup. Otherwise a slow lookup serves only the next request.
    pub waits_for_dns: bool,
}

/// The addresses of all these `host:port`, without those whose lookup fails.
pub async fn addresses_of(dns: &Dns, authorities: &[String]) -> Vec<SocketAddr> {
    join_all(authorities.iter().map(|authority| dns.socket_addresses(authority))).await.concat()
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

/// `timeout` covers TCP and TLS, and the lookup unless [`Failover::waits_for_dns`].
pub(super) fn connector(
    policy: AddressPolicy,
    timeout: Duration,
    tls: Arc<rustls::ClientConfig>,
    resolver: Resolver,
    failover: Failover,
) -> Connector {
    let hosts = Arc::new(Hosts { policy, failover, dns: Dns::new(resolver, DNS_TTL) });
    let tcp = tower::service_fn({
        let hosts = Arc::clone(&hosts);
        move |origin: Uri| Arc::clone(&hosts).connect(origin)
    });
    let limited = ServiceBuilder::new().timeout(timeout).service(HttpsConnector::from((tcp, tls)));
    BoxCloneSyncService::new(tower::service_fn(move |origin: Uri| {
        let hosts = Arc::clone(&hosts);
        let limited = limited.clone();
        async move {
            if let Some(host) = origin.host().filter(|_| failover.waits_for_dns) {
                // The connection reuses the result.
                hosts.dns.addresses(host).await.map_err(|_| NoAddress::Unresolved)?;
            }
            limited.oneshot(origin).await
        }
    }))
}

/// Connects to one of these `host:port`, whatever the URL's host is. TLS still verifies that host.
pub(super) fn redirected(authorities: Vec<String>, timeout: Duration, tls: Arc<rustls::ClientConfig>) -> Connector {
    let dns = Arc::new(Dns::default());
    let tcp = tower::service_fn(move |_: Uri| {
        let authorities = authorities.clone();
        let dns = Arc::clone(&dns);
        async move { connect_any(addresses_of(&dns, &authorities).await).await }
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

struct Hosts {
    policy: AddressPolicy,
    failover: Failover,
    dns: Dns,
}

impl Hosts {
    /// hyper's own connector would not show us an IP address in a URL, and tries the addresses of one family only in turn.
    async fn connect(self: Arc<Self>, origin: Uri) -> Result<TokioIo<TcpStream>, BoxError> {
        let url = Url::parse(&origin.to_string())?;
        let found = match url.domain() {
            Some(host) => self.dns.addresses(host).await.unwrap_or_default(),
            None => Vec::new(),
        };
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
}

/// The user timeout covers a request that is not acknowledged. The probes extend it to the wait for the answer.
fn limit_silence(stream: &TcpStream, limit: Duration) -> std::io::Result<()> {
    let socket = SockRef::from(stream);
    #[cfg(target_os = "linux")]
    socket.set_tcp_user_timeout(Some(limit))?;
    socket.set_tcp_keepalive(&TcpKeepalive::new().with_time(PROBE_INTERVAL).with_interval(PROBE_INTERVAL))
}
