//! One download, by the address rules of webhooks, which hold for each redirect too. The service's own files are exempt.

use std::cell::Cell;
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use bytes::Bytes;
use http_body_util::BodyExt;
use hyper::body::{Body, Incoming};
use hyper::header::{DATE, ETAG, HeaderName, HeaderValue, IF_MODIFIED_SINCE, IF_NONE_MATCH, LAST_MODIFIED, LOCATION};
use hyper::{HeaderMap, Method, Response};
use judge_relay_http_client::HttpClient;
use judge_relay_protocol::link::{FILE_DAMAGED, ServiceResponse};
use tokio::time::timeout;
use url::{Position, Url};

use super::pace::{BYTES_PER_SECOND_MIN, Pace};
use super::turns::{SMALL_DOWNLOAD_BYTES, Turn};
use crate::content::{Content, ContentWriter};
use crate::http_client::{self, HttpError};
use crate::settings::Settings;

const REDIRECTS_MAX: usize = 5;
const ERROR_BYTES_MAX: u64 = 4 << 10;
const ERROR_BODY_LIMIT: Duration = Duration::from_secs(3);
/// The wait for the service to verify a file, for which it reads all of it.
const VERIFY_LIMIT: Duration = Duration::from_secs(60);
const ADDRESS_REFUSED: &str = "the URL must not lead to a loopback, link-local, metadata or denied address; only \
                               the default tenant may use a private one. Use another host, or add its address to the \
                               judger's --download-allow";

/// The header that asks a server whether a file has changed.
pub type Validator = (HeaderName, HeaderValue);

/// `None` if the file is still the known one.
type Downloaded = anyhow::Result<Option<(Content, Option<Validator>)>>;

/// A failure on the way of a file, which a later try may not have.
#[derive(Debug, thiserror::Error)]
pub enum TransferError {
    #[error("the server answers {status}")]
    Status { status: u16, response: ServiceResponse },
    #[error("{0}")]
    Broken(String),
    #[error("the connection ended before the file")]
    Cut,
    #[error(
        "downloads from its server arrive at less than {} kB/s together; mend the network, or set the judger's \
         --download-ms to allow that",
        BYTES_PER_SECOND_MIN / 1000
    )]
    Crawls,
    #[error(
        "its copy in PostgreSQL is damaged; upload the same files of the problem again, or if that fails, restore the \
         database"
    )]
    Damaged,
    #[error("nothing has arrived for {} s", .0.as_secs())]
    Silent(Duration),
    #[error("{0}")]
    Misdirected(String),
    #[error("its SHA-256 is {0}, which differs from hashsum; correct the one or the other")]
    WrongHash(String),
}

impl TransferError {
    fn is_transient(&self) -> bool {
        matches!(self, TransferError::Broken(_) | TransferError::Cut | TransferError::Status { status: 500.., .. })
    }

    async fn of_status(response: Response<Incoming>) -> TransferError {
        let status = response.status().as_u16();
        let body = timeout(ERROR_BODY_LIMIT, http_client::read(response, ERROR_BYTES_MAX)).await;
        let body = body.ok().and_then(Result::ok).unwrap_or_default();
        match ServiceResponse::of(status, &body) {
            ServiceResponse::Busy if String::from_utf8_lossy(&body).contains(FILE_DAMAGED) => TransferError::Damaged,
            response => TransferError::Status { status, response },
        }
    }
}

/// Where a file comes from.
#[derive(Clone, Copy)]
pub struct Source<'a> {
    pub url: &'a Url,
    /// How the URLs of the service's own files begin.
    pub service: Option<&'a str>,
    /// For all other URLs. It follows the address rules of the tenant that has chosen the file.
    pub guarded_client: &'a HttpClient,
    pub rules: Rules<'a>,
    pub furthest: &'a Cell<Furthest>,
    /// The bytes that all downloads have received from this server.
    pub received: &'a Cell<u64>,
}

/// How one try is made.
#[derive(Clone, Copy)]
pub struct Rules<'a> {
    /// `None` if even a large file needs no turn.
    pub turn: Option<&'a Turn>,
    /// The longest wait for the next bytes.
    pub silence_limit: Duration,
    /// The longest time for a stretch of [`Pace`]. `None` if the total time is limited instead.
    pub crawl_limit: Option<Duration>,
    /// Whether the service must first compare its stored copy with the hash.
    pub verifies: bool,
}

/// The most bytes of a file that any try has stored without crawling, and when.
#[derive(Clone, Copy, Default)]
pub struct Furthest {
    pub(super) bytes: u64,
    pub at: Option<Instant>,
    /// The last try has got the right file, and only has to unpack it.
    pub is_complete: bool,
}

/// Tries once more after a transient failure.
pub async fn get(settings: &Settings, source: Source<'_>, known: Option<&Validator>) -> Downloaded {
    if source.rules.verifies {
        let mut url = source.url.clone();
        url.query_pairs_mut().append_pair("verify", "true");
        return get_once(settings, &settings.patient_client, Source { url: &url, ..source }, known).await;
    }
    match get_once(settings, &settings.client, source, known).await {
        Err(error) if error.downcast_ref().is_some_and(TransferError::is_transient) => {
            get_once(settings, &settings.patient_client, source, known).await
        }
        result => result,
    }
}

async fn unless_silent<T>(limit: Duration, next: impl Future<Output = T>) -> Result<T, TransferError> {
    timeout(limit, next).await.map_err(|_| TransferError::Silent(limit))
}

async fn get_once(
    settings: &Settings,
    service_client: &HttpClient,
    source: Source<'_>,
    known: Option<&Validator>,
) -> Downloaded {
    let Source { url, service, rules, .. } = source;
    let silence_limit = if rules.verifies { VERIFY_LIMIT } else { rules.silence_limit };
    let mut url = url.clone();
    for hop in 0..=REDIRECTS_MAX {
        let client = if is_of_service(&url, service) { service_client } else { source.guarded_client };
        // A redirect may lead to another file each time, and a validator holds for one file only.
        let answer = unless_silent(silence_limit, send(client, &url, known.filter(|_| hop == 0))).await??;
        let location = answer.headers().get(LOCATION).and_then(|value| value.to_str().ok());
        match (answer.status().as_u16(), location) {
            (200, _) => {
                let validator = validator(answer.headers()).filter(|_| hop == 0);
                return Ok(Some((save(settings, answer.into_body(), source).await?, validator)));
            }
            (304, _) => return Ok(None),
            (300..=399, Some(location)) => url = url.join(location).context("a redirect has an invalid URL")?,
            _ => bail!(TransferError::of_status(answer).await),
        }
    }
    bail!(TransferError::Misdirected(format!("it has more than {REDIRECTS_MAX} redirects")))
}

/// Whether the URL names one of the service's files. A path with escapes does not: a proxy may decode them into `../`.
fn is_of_service(url: &Url, service: Option<&str>) -> bool {
    let path = service.and_then(|start| url[..Position::AfterPath].strip_prefix(start));
    path.is_some_and(|path| path.bytes().all(|byte| byte.is_ascii_hexdigit() || b"-/".contains(&byte)))
}

async fn send(client: &HttpClient, url: &Url, known: Option<&Validator>) -> anyhow::Result<Response<Incoming>> {
    ensure!(matches!(url.scheme(), "http" | "https"), "the URL must begin with http:// or https://");
    let mut request = http_client::request(Method::GET, url);
    if let Some((name, value)) = known {
        request = request.header(name, value);
    }
    let response = http_client::send(client, request, Bytes::new()).await.map_err(|error| match error {
        HttpError::AddressRefused => TransferError::Misdirected(ADDRESS_REFUSED.to_owned()),
        HttpError::NoConnection(why) | HttpError::OwnLimit(why) | HttpError::Failed(why) => {
            TransferError::Broken(format!("no answer: {why}"))
        }
    });
    Ok(response?)
}

async fn save(settings: &Settings, mut body: Incoming, source: Source<'_>) -> anyhow::Result<Content> {
    let announced = body.size_hint().exact();
    let limit = settings.options.download_bytes;
    let mut file = ContentWriter::new(settings.folder.path())?;
    let Rules { turn, silence_limit, crawl_limit, .. } = source.rules;
    let mut pace = None;
    loop {
        let known_bytes = announced.unwrap_or(file.size);
        ensure!(known_bytes <= limit, "it has more than {limit} bytes; raise the judger's --download-bytes");
        if let Some(turn) = turn.filter(|_| known_bytes > SMALL_DOWNLOAD_BYTES) {
            // A proxy may leave out the length, and then the file could have any size.
            turn.take(announced.unwrap_or(limit))?;
        }
        let Some(frame) = unless_silent(silence_limit, body.frame()).await? else { return Ok(file.finish()) };
        let frame = frame.map_err(|_| TransferError::Cut)?;
        let data = frame.into_data().unwrap_or_default();
        file.append(&data).context("the judger's --work-dir cannot be written")?;
        let now = Instant::now();
        // A proxy may send nothing until it has the whole file, so the measurement begins with the first bytes.
        let pace = pace.get_or_insert_with(|| Pace::new(source.received.get(), now));
        let received = source.received.get() + data.len() as u64;
        source.received.set(received);
        let crawls = crawl_limit.is_some_and(|limit| pace.stretch_time(received, now) >= limit);
        ensure!(!crawls || body.is_end_stream(), TransferError::Crawls);
        if file.size > source.furthest.get().bytes && (crawl_limit.is_none() || pace.is_fast(received, now)) {
            source.furthest.set(Furthest { bytes: file.size, at: Some(now), is_complete: false });
        }
    }
}

fn validator(headers: &HeaderMap) -> Option<Validator> {
    // A file that was changed in this very second can change again without getting a later date.
    let modified = headers.get(LAST_MODIFIED);
    if modified.is_some() && modified == headers.get(DATE) {
        return None;
    }
    let by_tag = headers.get(ETAG).map(|tag| (IF_NONE_MATCH, tag.clone()));
    by_tag.or_else(|| Some((IF_MODIFIED_SINCE, modified?.clone())))
}
