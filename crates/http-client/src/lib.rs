//! The HTTP client of the webhooks and the judger. It connects only to allowed addresses, and knows no redirects or proxies.

mod connector;

use std::error::Error;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
pub use connector::{NoAddress, Resolver, resolve};
use http_body_util::Full;
use hyper_util::client::legacy;
pub use hyper_util::client::legacy::Error as RequestError;
use hyper_util::client::legacy::connect::HttpInfo;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use judge_relay_protocol::webhook::address::AddressPolicy;

pub const USER_AGENT: &str = concat!("judge-relay/", env!("CARGO_PKG_VERSION"));
/// Shorter than the idle timeouts of common servers: a request on a connection that the server is closing fails.
const KEEP_ALIVE: Duration = Duration::from_secs(1);

/// Its clones share one pool of connections. Dropping a request closes its connection.
pub type HttpClient = legacy::Client<connector::Connector, Full<Bytes>>;

/// `connect_limit` covers the lookup, TCP and TLS. The caller limits the rest.
pub fn http_client(
    policy: AddressPolicy,
    connect_limit: Duration,
    tls: Arc<rustls::ClientConfig>,
    resolver: Resolver,
) -> HttpClient {
    legacy::Client::builder(TokioExecutor::new())
        .pool_timer(TokioTimer::new())
        .pool_idle_timeout(KEEP_ALIVE)
        // Like browsers, the client accepts an answer in spite of a malformed header line.
        .http1_allow_obsolete_multiline_headers_in_responses(true)
        .http1_allow_spaces_after_header_name_in_responses(true)
        .http1_ignore_invalid_headers_in_responses(true)
        .build(connector::connector(policy, connect_limit, tls, resolver))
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
