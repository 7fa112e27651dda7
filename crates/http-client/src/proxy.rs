//! Connections through the proxy that `HTTPS_PROXY`, `HTTP_PROXY`, `ALL_PROXY` and `NO_PROXY` select. Only commands use one.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use hyper::Uri;
use hyper::header::HeaderValue;
use hyper::rt::{Read, ReadBufCursor, Write};
use hyper_rustls::HttpsConnector;
use hyper_util::client::legacy::connect::proxy::Tunnel;
use hyper_util::client::legacy::connect::{Connected, Connection};
use hyper_util::client::proxy::matcher::{Intercept, Matcher};
use tower::util::BoxCloneSyncService;
use tower::{BoxError, ServiceBuilder, ServiceExt};

use crate::connector::Connector;

/// The proxy for one server.
#[derive(Clone)]
pub struct Proxy {
    intercept: Intercept,
    /// A request for an `https` URL passes through a tunnel. The proxy reads and forwards any other.
    is_tunnel: bool,
}

impl Proxy {
    /// The one that this process's variables select for the URL.
    pub fn of(url: &Uri) -> Option<Proxy> {
        Some(Proxy { intercept: Matcher::from_env().intercept(url)?, is_tunnel: url.scheme_str() == Some("https") })
    }

    /// Its URL, without the credentials.
    pub fn url(&self) -> &Uri {
        self.intercept.uri()
    }

    /// The `Proxy-Authorization` of each request. A tunnel sends it once instead, so that the server doesn't get it.
    pub fn authorization(&self) -> Option<&HeaderValue> {
        self.intercept.basic_auth().filter(|_| !self.is_tunnel)
    }
}

pub type CommandConnector = BoxCloneSyncService<Uri, Link, BoxError>;

/// `limit` covers opening a tunnel and the TLS handshake inside it.
pub(super) fn through(
    proxy: Option<Proxy>,
    direct: Connector,
    limit: Duration,
    tls: Arc<rustls::ClientConfig>,
) -> CommandConnector {
    match proxy {
        None => BoxCloneSyncService::new(direct.map_response(|stream| Link::new(stream, false))),
        Some(Proxy { intercept, is_tunnel: false }) => {
            let to_proxy = direct.map_request(move |_: Uri| intercept.uri().clone());
            BoxCloneSyncService::new(to_proxy.map_response(|stream| Link::new(stream, true)))
        }
        Some(Proxy { intercept, is_tunnel: true }) => {
            let tunnel = Tunnel::new(intercept.uri().clone(), direct);
            let tunnel = intercept.basic_auth().cloned().into_iter().fold(tunnel, Tunnel::with_auth);
            let secured = ServiceBuilder::new().timeout(limit).service(HttpsConnector::from((tunnel, tls)));
            BoxCloneSyncService::new(secured.map_response(|stream| Link::new(stream, false)))
        }
    }
}

trait Stream: Read + Write + Unpin + Send {}

impl<T: Read + Write + Unpin + Send> Stream for T {}

/// A connection that tells hyper whether it ends at a proxy, which needs whole URLs in the requests.
pub struct Link {
    stream: Box<dyn Stream>,
    ends_at_proxy: bool,
}

impl Link {
    fn new(stream: impl Stream + 'static, ends_at_proxy: bool) -> Link {
        Link { stream: Box::new(stream), ends_at_proxy }
    }
}

impl Connection for Link {
    fn connected(&self) -> Connected {
        Connected::new().proxy(self.ends_at_proxy)
    }
}

impl Read for Link {
    fn poll_read(mut self: Pin<&mut Self>, task: &mut Context<'_>, into: ReadBufCursor<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(task, into)
    }
}

impl Write for Link {
    fn poll_write(mut self: Pin<&mut Self>, task: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(task, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, task: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(task)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, task: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(task)
    }
}
