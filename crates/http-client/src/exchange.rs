//! One request with a limit of time, and why it got no answer.

use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::body::{Body, Incoming};
use hyper::header::CONTENT_LENGTH;
use hyper::http::request::Builder;
use hyper::{Method, Response};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::Connect;
use judge_relay_base::tls::{TlsCause, TlsFailure, with_hangup_hint};
use tower::BoxError;

use crate::{HttpClient, RequestError, root_cause};

/// Why a request has no answer. It never quotes the URL or a header, which may be secret.
#[derive(Debug, thiserror::Error)]
pub enum ExchangeError {
    /// The URL or a header is malformed, so nothing was sent.
    #[error("invalid request: {0}")]
    Invalid(String),
    /// Nothing was sent.
    #[error("cannot connect: {0}")]
    NoConnection(String),
    /// The server responded, but the TLS handshake failed, so it didn't receive the request.
    #[error("the TLS handshake failed: {0}")]
    Tls(TlsFailure),
    /// The server responded with something other than HTTP. It may have received the request.
    #[error("the response isn't HTTP: {0}")]
    NotHttp(String),
    /// The server may have received the request.
    #[error("no valid answer: {0}")]
    Broken(String),
    /// The server may have received the request.
    #[error("no answer within {0:?}")]
    TimedOut(Duration),
}

impl From<&RequestError> for ExchangeError {
    fn from(error: &RequestError) -> ExchangeError {
        let cause = root_cause(error);
        let text = cause.to_string();
        // In TLS 1.3, the server rejects a client's certificate only after the client has finished its handshake.
        let is_of_handshake = |failure: &TlsFailure| error.is_connect() || failure.cause == TlsCause::ClientCertificate;
        match TlsFailure::of(&text).filter(is_of_handshake) {
            Some(failure) => ExchangeError::Tls(failure),
            None if error.is_connect() => ExchangeError::NoConnection(with_hangup_hint(&text)),
            None if cause.downcast_ref().is_some_and(hyper::Error::is_parse) => ExchangeError::NotHttp(text),
            None => ExchangeError::Broken(text),
        }
    }
}

/// Sends the request once, and waits up to `limit` for the head of the answer.
pub async fn send(
    client: &HttpClient,
    request: Builder,
    body: impl Into<Bytes>,
    limit: Duration,
) -> Result<Response<Incoming>, ExchangeError> {
    send_body(client, request, Full::new(body.into()), limit).await
}

/// The same with any client and body. `limit` includes the time to send the body.
pub async fn send_body<RequestBody: Body<Data = Bytes, Error: Into<BoxError>> + Send + Unpin + 'static>(
    client: &Client<impl Connect + Clone + Send + Sync + 'static, RequestBody>,
    mut request: Builder,
    body: RequestBody,
    limit: Duration,
) -> Result<Response<Incoming>, ExchangeError> {
    // hyper states no length for an empty body, and some proxies refuse such a POST with 411.
    if body.is_end_stream() && request.method_ref() == Some(&Method::POST) {
        request = request.header(CONTENT_LENGTH, 0);
    }
    let request = request.body(body).map_err(|error| ExchangeError::Invalid(error.to_string()))?;
    match tokio::time::timeout(limit, client.request(request)).await {
        Ok(Ok(answer)) => Ok(answer),
        Ok(Err(error)) => Err(ExchangeError::from(&error)),
        Err(_) => Err(ExchangeError::TimedOut(limit)),
    }
}

/// The whole body of an answer. One that is longer than `bytes_max`, or that was cut short, is an error.
pub async fn read_whole(body: Incoming, bytes_max: usize, limit: Duration) -> Result<Bytes, ExchangeError> {
    match tokio::time::timeout(limit, Limited::new(body, bytes_max).collect()).await {
        Ok(Ok(collected)) => Ok(collected.to_bytes()),
        Ok(Err(error)) if error.is::<LengthLimitError>() => {
            Err(ExchangeError::Broken(format!("the response has more than {bytes_max} bytes")))
        }
        Ok(Err(error)) => Err(ExchangeError::Broken(root_cause(&*error).to_string())),
        Err(_) => Err(ExchangeError::TimedOut(limit)),
    }
}
