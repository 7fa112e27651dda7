//! What the judger's HTTP clients share: for callbacks, downloads and go-judge.

use std::sync::Arc;
use std::time::Duration;

use awc::http::Method;
use awc::http::header::{CONTENT_LENGTH, HeaderMap, USER_AGENT};
use awc::{Client, ClientRequest, Connector};
use percent_encoding::percent_decode_str;
use rustls::ClientConfig;
use url::Url;

const CONNECT_LIMIT: Duration = Duration::from_secs(5);
/// Shorter than the idle timeouts of common servers: a request on a connection that the server is closing fails.
const KEEP_ALIVE: Duration = Duration::from_secs(1);

/// A client without redirects or a timeout. It belongs to the thread that makes it.
pub fn client(tls: Option<&Arc<ClientConfig>>) -> Client {
    let connector =
        Connector::new().timeout(CONNECT_LIMIT).handshake_timeout(CONNECT_LIMIT).conn_keep_alive(KEEP_ALIVE).limit(0);
    let connector = match tls {
        Some(tls) => connector.rustls_0_23(Arc::clone(tls)),
        None => connector,
    };
    Client::builder()
        .connector(connector)
        .disable_redirects()
        .disable_timeout()
        .add_default_header((USER_AGENT, concat!("judge-relay/", env!("CARGO_PKG_VERSION"))))
        .finish()
}

/// A request that sends the URL's user and password as basic authentication.
pub fn request(client: &Client, method: Method, url: &Url) -> ClientRequest {
    let path = &url[url::Position::BeforePath..url::Position::AfterQuery];
    let request = client.request(method, format!("{}{path}", url.origin().ascii_serialization()));
    let decoded = |text| percent_decode_str(text).decode_utf8_lossy();
    match (url.username(), url.password()) {
        ("", None) => request,
        (user, password) => request.basic_auth(decoded(user), decoded(password.unwrap_or_default())),
    }
}

/// The announced size of a body. Compare it: awc takes a connection that closes early for the end of the body.
pub fn content_length(headers: &HeaderMap) -> Option<u64> {
    headers.get(CONTENT_LENGTH)?.to_str().ok()?.parse().ok()
}
