//! The HTTP requests to one go-judge, with their time limits and errors.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use actix::ArbiterHandle;
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt, Full, StreamBody};
use hyper::body::{Body, Frame, Incoming};
use hyper::header::{AUTHORIZATION, CONTENT_LENGTH, CONTENT_RANGE, CONTENT_TYPE, HOST, HeaderValue, RANGE};
use hyper::http::request::Builder;
use hyper::{Method, Request, Response, StatusCode};
use tokio::sync::oneshot;

use super::{Access, GoJudge, SLOW, parsed, wire};
use crate::content::Content;
use crate::http_client::{self, HttpError};
use crate::network::SMALL_FILE_BYTES;
use crate::sandbox::silence::{Activity, timeout_excluding_stalls};
use crate::sandbox::{Beginning, File, SandboxError};

/// The largest response that is not a file.
const RESPONSE_BYTES_MAX: u64 = 16 << 20;
const ERROR_BYTES_MAX: u64 = 300;
/// A transfer fails if so many bytes take longer than [`SLOW`]. Its total time has no limit, because it shares the link
/// with others.
const PROGRESS_BYTES_MIN: usize = 512 << 10;

pub type RequestBody = UnsyncBoxBody<Bytes, io::Error>;

/// All that one request needs, on either thread.
#[derive(Clone)]
struct Exchange {
    access: Arc<Access>,
    responses: Arc<Activity>,
    /// Counts the bytes of a file.
    progress: Arc<Activity>,
    is_large: bool,
}

impl GoJudge {
    pub(super) async fn call(
        &self,
        method: Method,
        path: &str,
        json: Option<Vec<u8>>,
        limit: Duration,
    ) -> Result<Bytes, SandboxError> {
        let mut request = self.request(method, path);
        if json.is_some() {
            request = request.header(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        }
        let body = Full::from(json.unwrap_or_default()).map_err(io::Error::other).boxed_unsync();
        timeout_excluding_stalls(limit, self.exchange(0).call(request, body))
            .await
            .unwrap_or(Err(SandboxError::Silent(limit)))
    }

    /// Returns the file's id.
    pub(super) async fn upload(&self, name: &str, content: &Content) -> Result<String, SandboxError> {
        // No content contains its own hash.
        let boundary = &content.hash;
        let head =
            format!("--{boundary}\r\nContent-Disposition: form-data; name=\"file\"; filename=\"{name}\"\r\n\r\n");
        let tail = format!("\r\n--{boundary}--\r\n");
        let request = self
            .request(Method::POST, "/file")
            .header(CONTENT_TYPE, format!("multipart/form-data; boundary={boundary}"))
            .header(CONTENT_LENGTH, content.size + (head.len() + tail.len()) as u64);
        let exchange = self.exchange(content.size);
        let sent = Arc::clone(&exchange.progress);
        let form = stream::iter([Ok(head.into())]).chain(content.chunks()?).chain(stream::iter([Ok(tail.into())]));
        let frames = form.inspect_ok(move |chunk: &Bytes| sent.add(chunk.len())).map_ok(Frame::data);
        let upload = exchange.clone().call(request, StreamBody::new(frames).boxed_unsync());
        parsed(&exchange.transfer(upload).await?)
    }

    /// The first `bytes_max` bytes of a file that begins with `known`. Only the others are requested.
    pub(super) async fn download(&self, file: &File, known: Bytes, bytes_max: u64) -> Result<Beginning, SandboxError> {
        // A range cannot be empty.
        let end = bytes_max.max(1);
        let range = format!("bytes={}-{}", known.len(), end - 1);
        let request = self.request(Method::GET, &format!("/file/{}", file.id)).header(RANGE, range);
        let exchange = self.exchange(end);
        let mut beginning = exchange.transfer(exchange.clone().get_range(request, known, end)).await?;
        beginning.bytes.truncate(bytes_max as usize);
        Ok(beginning)
    }

    fn request(&self, method: Method, path: &str) -> Builder {
        let uri = ["http://", &self.authority, path].concat();
        let request = Request::builder().method(method).uri(uri).header(HOST, &self.authority);
        match &self.access.token {
            Some(token) => request.header(AUTHORIZATION, ["Bearer ", token].concat()),
            None => request,
        }
    }

    fn exchange(&self, file_bytes: u64) -> Exchange {
        Exchange {
            access: Arc::clone(&self.access),
            responses: Arc::clone(&self.responses),
            progress: Arc::default(),
            is_large: file_bytes > SMALL_FILE_BYTES,
        }
    }
}

impl Exchange {
    /// Runs the transfer of a file on the thread for its size, for as long as it makes progress.
    async fn transfer<T: Send + 'static>(
        &self,
        transfer: impl Future<Output = Result<T, SandboxError>> + Send + 'static,
    ) -> Result<T, SandboxError> {
        let on_its_thread = async {
            if self.is_large { run_on(&self.access.transfer_thread, transfer).await? } else { transfer.await }
        };
        tokio::select! {
            biased;
            result = on_its_thread => result,
            () = self.progress.until_fewer_than(PROGRESS_BYTES_MIN, SLOW) => Err(SandboxError::Silent(SLOW)),
        }
    }

    /// The request must ask for the bytes between `known` and `end`.
    async fn get_range(self, request: Builder, known: Bytes, end: u64) -> Result<Beginning, SandboxError> {
        let on_progress = |bytes| {
            self.progress.add(bytes);
            self.responses.add(1);
        };
        let response = self.send(request, RequestBody::default()).await?;
        let (size, known) = match response.status() {
            // A server may ignore the range.
            StatusCode::OK => (response.body().size_hint().exact(), Bytes::new()),
            StatusCode::PARTIAL_CONTENT => (size_in_range(&response, &format!("bytes {}-", known.len())), known),
            // Some versions of Go refuse every range of an empty file.
            _ if size_in_range(&response, "bytes *") == Some(0) => {
                return Ok(Beginning { bytes: Bytes::new(), size: 0 });
            }
            _ => return Err(failed("refuses to send a part of a file")),
        };
        let is_whole = response.status() == StatusCode::OK;
        let bytes = http_client::read_after(&known, response, end, on_progress).await.map_err(no_response)?;
        let received = bytes.len() as u64;
        let size = match size {
            Some(size) if received == size.min(end) => size,
            None if is_whole && received < end => received,
            _ => return Err(failed("sends a file without its right length; remove any proxy in front of it")),
        };
        Ok(Beginning { bytes, size })
    }

    async fn call(self, request: Builder, body: RequestBody) -> Result<Bytes, SandboxError> {
        http_client::read(self.send(request, body).await?, RESPONSE_BYTES_MAX).await.map_err(no_response)
    }

    /// The response has the status 200, or one that responds to the request's range.
    async fn send(&self, request: Builder, body: RequestBody) -> Result<Response<Incoming>, SandboxError> {
        let request = request.body(body).map_err(|error| failed(&format!("cannot get a request: {error}")))?;
        let uri = request.uri().clone();
        let is_upload = request.method() == Method::POST && uri.path() == "/file";
        let has_range = request.headers().contains_key(RANGE);
        let client = if self.is_large { &self.access.transfer_client } else { &self.access.client };
        let response = client.request(request).await.map_err(|error| no_response(error.into()))?;
        self.responses.add(1);
        let status = response.status();
        let is_about_range = matches!(status, StatusCode::PARTIAL_CONTENT | StatusCode::RANGE_NOT_SATISFIABLE);
        if status == StatusCode::OK || (has_range && is_about_range) {
            return Ok(response);
        }
        let body = http_client::read(response, ERROR_BYTES_MAX).await.map_err(no_response)?;
        let text = String::from_utf8_lossy(&body);
        Err(match status {
            StatusCode::UNAUTHORIZED => failed("refuses the token; set JUDGER_SANDBOX_TOKEN"),
            StatusCode::NOT_FOUND if uri.path().starts_with("/file/") => SandboxError::FileGone,
            _ if text.contains("file does not exist") => SandboxError::FileGone,
            // A failed upload has no text.
            StatusCode::INTERNAL_SERVER_ERROR if is_upload || text.contains("no space left") => wire::full_store(),
            _ => failed(&format!("answers {} with {}: {text}", uri.path(), status.as_u16())),
        })
    }
}

/// Dropping this ends the future there too.
async fn run_on<T: Send + 'static>(
    thread: &ArbiterHandle,
    future: impl Future<Output = T> + Send + 'static,
) -> Result<T, SandboxError> {
    let (mut sender, output) = oneshot::channel();
    thread.spawn(async move {
        tokio::select! {
            output = future => drop(sender.send(output)),
            () = sender.closed() => {}
        }
    });
    output.await.map_err(|_| SandboxError::Failed("a transfer has crashed; see the judger's log".to_owned()))
}

/// The size of the whole file in a header such as `Content-Range: bytes 0-99/500`, if that begins as expected.
fn size_in_range(response: &Response<Incoming>, beginning: &str) -> Option<u64> {
    let range = response.headers().get(CONTENT_RANGE)?.to_str().ok()?;
    range.strip_prefix(beginning)?.split_once('/')?.1.parse().ok()
}

fn failed(why: &str) -> SandboxError {
    SandboxError::Failed(format!("go-judge {why}"))
}

fn no_response(error: HttpError) -> SandboxError {
    match error {
        HttpError::OwnLimit(advice) => SandboxError::Unreachable(advice),
        HttpError::NoConnection(why) => SandboxError::Unreachable(format!("go-judge does not answer: {why}")),
        error => failed(&format!("does not answer: {error}")),
    }
}
