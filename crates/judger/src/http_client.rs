//! What the judger's requests share: callbacks, downloads and those to go-judge.

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::body::{Body, Incoming};
use hyper::header::{AUTHORIZATION, USER_AGENT};
use hyper::http::request::Builder;
use hyper::{Method, Request, Response};
use judge_relay_http_client::{HttpClient, NoAddress, root_cause};
use percent_encoding::percent_decode_str;
use url::{Position, Url};

use crate::open_files;

/// It never quotes the URL, which may be secret.
#[derive(Debug, thiserror::Error)]
pub enum HttpError {
    #[error("the URL leads to an address that is not allowed")]
    AddressRefused,
    /// The request was not sent.
    #[error("{0}")]
    NoConnection(String),
    /// The same, because the judger may open no further file.
    #[error("{0}")]
    OwnLimit(String),
    #[error("{0}")]
    Failed(String),
}

/// A request that sends the URL's user and password as basic authentication.
pub fn request(method: Method, url: &Url) -> Builder {
    let uri = format!("{}{}", url.origin().ascii_serialization(), &url[Position::BeforePath..Position::AfterQuery]);
    let request = Request::builder().method(method).uri(uri).header(USER_AGENT, judge_relay_http_client::USER_AGENT);
    let pair = format!("{}:{}", url.username(), url.password().unwrap_or_default());
    if pair == ":" {
        return request;
    }
    let pair: Vec<u8> = percent_decode_str(&pair).collect();
    request.header(AUTHORIZATION, format!("Basic {}", BASE64_STANDARD.encode(pair)))
}

pub async fn send(client: &HttpClient, request: Builder, body: Bytes) -> Result<Response<Incoming>, HttpError> {
    let request = request.body(Full::new(body)).map_err(|error| HttpError::Failed(error.to_string()))?;
    client.request(request).await.map_err(|error| match root_cause(&error) {
        cause if matches!(cause.downcast_ref(), Some(NoAddress::Refused(_))) => HttpError::AddressRefused,
        cause if error.is_connect() => open_files::advice_for(cause)
            .map_or_else(|| HttpError::NoConnection(cause.to_string()), HttpError::OwnLimit),
        cause => HttpError::Failed(cause.to_string()),
    })
}

/// The body of an answer, up to so many bytes.
pub async fn read(answer: Response<Incoming>, bytes_max: u64) -> Result<Bytes, HttpError> {
    let mut body = answer.into_body();
    let mut bytes = Vec::with_capacity(body.size_hint().lower().min(bytes_max) as usize);
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(|error| HttpError::Failed(root_cause(&error).to_string()))?;
        let data = frame.into_data().unwrap_or_default();
        let room = bytes_max as usize - bytes.len();
        bytes.extend_from_slice(&data[..data.len().min(room)]);
        if data.len() > room {
            break;
        }
    }
    Ok(bytes.into())
}
