//! Sends one callback after another as axios on Node.js does: its headers, its connections, its idea of what counts as
//! delivered. Not supported: https, proxies from the environment, and compressed answers (their content is ignored
//! anyway).

use std::io;
use std::time::Duration;

use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::header::LOCATION;
use hyper::{Request, Response};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};
use url::Url;

use super::callback_request;
use super::head::HEAD_MAX;
use super::journal::CallbackOutcome;

/// The largest body that is sent, in bytes.
const BODY_MAX: usize = 10 * 1024 * 1024;
/// How many redirects are followed.
const REDIRECTS_MAX: usize = 21;

/// How to send one callback.
#[derive(Clone, Copy, Debug)]
pub(super) struct Orders {
    /// How long to wait for the headers, and for each further part of the body. None: for ever.
    pub(super) limit: Option<Duration>,
    pub(super) follow_redirects: bool,
    /// Close the connection once everything is sent.
    pub(super) abort_after_send: bool,
}

/// One worker's HTTP client.
pub(super) struct CallbackClient {
    idle_close: Duration,
    pool: Client<HttpConnector, String>,
}

impl CallbackClient {
    pub(super) fn new(idle_close: Duration) -> Self {
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        let pool = Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(idle_close)
            .http1_max_buf_size(HEAD_MAX)
            .http1_title_case_headers(true)
            .build(connector);
        Self { idle_close, pool }
    }

    /// Sends a callback and waits for its end.
    pub(super) async fn deliver(&mut self, url: &str, body: &str, orders: Orders) -> CallbackOutcome {
        if body.len() > BODY_MAX {
            return CallbackOutcome::Undeliverable;
        }
        match self.follow(url, body, orders).await {
            Ok(outcome) => outcome,
            Err(error) if error.kind() == io::ErrorKind::TimedOut => CallbackOutcome::TimedOut,
            Err(_) => CallbackOutcome::Broken,
        }
    }

    async fn follow(&mut self, url: &str, body: &str, orders: Orders) -> io::Result<CallbackOutcome> {
        let limit = orders.limit.unwrap_or(Duration::MAX);
        let began = Instant::now();
        let mut url = url.to_owned();
        let mut body = Some(body);
        for _ in 0..=REDIRECTS_MAX {
            let Some(request) = callback_request::build(&url, body) else { return Ok(CallbackOutcome::Undeliverable) };
            if orders.abort_after_send {
                timeout(limit, send_and_close(request)).await??;
                // The real controller has lost its kept connection by this.
                *self = Self::new(self.idle_close);
                return Ok(CallbackOutcome::Aborted);
            }
            // One limit for everything up to the last headers: follow-redirects keeps its timer over all hops.
            let time_left = limit.saturating_sub(began.elapsed());
            let response = timeout(time_left, self.pool.request(request)).await?.map_err(io::Error::other)?;
            let status = response.status().as_u16();
            let location = match response.headers().get(LOCATION) {
                Some(location) if orders.follow_redirects && response.status().is_redirection() => location,
                _ => {
                    discard_body(response, limit).await?;
                    return Ok(match status {
                        200..=299 => CallbackOutcome::Delivered { status, swallowed: body.is_none() },
                        _ => CallbackOutcome::Refused { status },
                    });
                }
            };
            let location = str::from_utf8(location.as_bytes()).map_err(io::Error::other)?;
            url = Url::parse(&url).and_then(|base| base.join(location)).map_err(io::Error::other)?.into();
            if matches!(status, 301..=303) {
                body = None;
            }
            // In the recorded traffic, a redirect is followed on a new connection.
            *self = Self::new(self.idle_close);
        }
        Ok(CallbackOutcome::Broken)
    }
}

/// Reads the body to its end. The limit applies to each part.
async fn discard_body(mut response: Response<Incoming>, limit: Duration) -> io::Result<()> {
    while let Some(frame) = timeout(limit, response.frame()).await? {
        frame.map_err(io::Error::other)?;
    }
    Ok(())
}

/// Writes raw bytes, because hyper does not tell when it has sent a whole request.
async fn send_and_close(request: Request<String>) -> io::Result<()> {
    let uri = request.uri();
    let target = uri.path_and_query().map_or("/", |target| target.as_str());
    let mut text = format!("{} {target} HTTP/1.1\r\n", request.method());
    for (name, value) in request.headers() {
        text.extend([name.as_str(), ": ", value.to_str().map_err(io::Error::other)?, "\r\n"]);
    }
    text.extend(["\r\n", request.body()]);
    let address = format!("{}:{}", uri.host().unwrap_or_default(), uri.port_u16().unwrap_or(80));
    TcpStream::connect(address).await?.write_all(text.as_bytes()).await
}
