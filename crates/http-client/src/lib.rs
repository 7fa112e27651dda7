//! The HTTP client that the service, the judger and the commands share. See this crate's README.md.

mod connector;
mod exchange;
mod proxy;

use std::error::Error;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use connector::Failover;
pub use connector::{NoAddress, addresses_of};
pub use exchange::{ExchangeError, read_whole, send, send_body};
use http_body_util::Full;
use http_body_util::combinators::UnsyncBoxBody;
use hyper::body::Body;
use hyper_util::client::legacy;
pub use hyper_util::client::legacy::Error as RequestError;
use hyper_util::client::legacy::connect::{Connect, HttpInfo};
use hyper_util::rt::{TokioExecutor, TokioTimer};
pub use judge_relay_base::dns::{Resolver, resolve};
use judge_relay_protocol::webhook::address::AddressPolicy;
pub use proxy::Proxy;

pub const USER_AGENT: &str = concat!("judge-relay/", env!("CARGO_PKG_VERSION"));
/// Shorter than the idle timeouts of common servers: a request on a connection that the server is closing fails.
const KEEP_ALIVE: Duration = Duration::from_secs(1);
/// heng-controller closes idle connections after five seconds, and a POST on one that it is closing has an unknown outcome.
/// This still lets a poll in every second keep its connection.
const TRUSTED_KEEP_ALIVE: Duration = Duration::from_secs(2);
/// go-judge never closes an idle connection, and the number that it needs changes with every case.
const SANDBOX_KEEP_ALIVE: Duration = Duration::from_secs(10);
/// Tries for one connection through a load balancer. They begin within four seconds.
const BALANCED_TRIES: usize = 16;

/// Its clones share one pool of connections. Dropping a request closes its connection.
pub type HttpClient<RequestBody = Full<Bytes>> = legacy::Client<connector::Connector, RequestBody>;
/// The same for a command, whose requests may pass through a proxy and stream their bodies.
pub type CommandClient = legacy::Client<proxy::CommandConnector, UnsyncBoxBody<Bytes, std::io::Error>>;

/// `connect_limit` covers the lookup, TCP and TLS. The caller limits the rest.
pub fn http_client(
    policy: AddressPolicy,
    connect_limit: Duration,
    tls: Arc<rustls::ClientConfig>,
    resolver: Resolver,
) -> HttpClient {
    pooled(connector::connector(policy, connect_limit, tls, resolver, Failover::default()), KEEP_ALIVE)
}

/// A client for a server that the operator has named, at any address. `connect_limit` is as in [`http_client`].
pub fn trusted_client(connect_limit: Duration, tls: Arc<rustls::ClientConfig>) -> HttpClient {
    pooled(
        connector::connector(AddressPolicy::any(), connect_limit, tls, resolve, Failover::default()),
        TRUSTED_KEEP_ALIVE,
    )
}

/// Like [`trusted_client`], for go-judge at the addresses that the policy allows.
pub fn sandbox_client<RequestBody: Body<Data = Bytes> + Send>(
    policy: AddressPolicy,
    connect_limit: Duration,
    tls: Arc<rustls::ClientConfig>,
) -> HttpClient<RequestBody> {
    pooled(connector::connector(policy, connect_limit, tls, resolve, Failover::default()), SANDBOX_KEEP_ALIVE)
}

/// Like [`trusted_client`], for a command that may send only one request: `connect_limit` begins after the lookup.
/// A `silence_limit` is as in [`balanced_client`].
pub fn command_client(
    connect_limit: Duration,
    silence_limit: Option<Duration>,
    tls: Arc<rustls::ClientConfig>,
    proxy: Option<Proxy>,
) -> CommandClient {
    let failover = Failover { tries: 0, silence_limit, waits_for_dns: true };
    let direct = connector::connector(AddressPolicy::any(), connect_limit, Arc::clone(&tls), resolve, failover);
    pooled(proxy::through(proxy, direct, 2 * connect_limit, tls), TRUSTED_KEEP_ALIVE)
}

/// A client for replicas behind a load balancer, which may still give connections to a dead one.
///
/// While no connection is made, it starts further ones, and takes the first that works. With a `silence_limit`, a
/// request fails when the replica's host has acknowledged nothing for that long. A slow answer is no silence, but a
/// server that leaves a large request unread is. `connect_limit` begins after the lookup.
pub fn balanced_client(
    policy: AddressPolicy,
    connect_limit: Duration,
    silence_limit: Option<Duration>,
    tls: Arc<rustls::ClientConfig>,
) -> HttpClient {
    let failover = Failover { tries: BALANCED_TRIES, silence_limit, waits_for_dns: true };
    pooled(connector::connector(policy, connect_limit, tls, resolve, failover), KEEP_ALIVE)
}

/// Like [`trusted_client`], but it connects to one of these `host:port` instead of a URL's host.
pub fn trusted_client_at(
    authorities: Vec<String>,
    connect_limit: Duration,
    tls: Arc<rustls::ClientConfig>,
) -> HttpClient {
    pooled(connector::redirected(authorities, connect_limit, tls), TRUSTED_KEEP_ALIVE)
}

fn pooled<Connector: Connect + Clone, RequestBody: Body<Data = Bytes> + Send>(
    connector: Connector,
    keep_alive: Duration,
) -> legacy::Client<Connector, RequestBody> {
    legacy::Client::builder(TokioExecutor::new())
        .pool_timer(TokioTimer::new())
        .pool_idle_timeout(keep_alive)
        // Like browsers, the client accepts an answer in spite of a malformed header line.
        .http1_allow_obsolete_multiline_headers_in_responses(true)
        .http1_allow_spaces_after_header_name_in_responses(true)
        .http1_ignore_invalid_headers_in_responses(true)
        .build(connector)
}

/// The address that an answer came from.
pub fn peer_of<Body>(answer: &hyper::Response<Body>) -> Option<IpAddr> {
    answer.extensions().get::<HttpInfo>().map(|info| info.remote_addr().ip())
}

/// The innermost error; the outer ones only name hyper's steps.
pub fn root_cause<'a>(mut error: &'a (dyn Error + 'static)) -> &'a (dyn Error + 'static) {
    while let Some(inner) = error.source() {
        error = inner;
    }
    error
}
