//! One download, by the address rules of webhooks, which hold for each redirect too. The service's own files are exempt.

use anyhow::{Context, anyhow, bail, ensure};
use bytes::Bytes;
use http_body_util::BodyExt;
use hyper::body::{Body, Incoming};
use hyper::header::{DATE, ETAG, HeaderName, HeaderValue, IF_MODIFIED_SINCE, IF_NONE_MATCH, LAST_MODIFIED, LOCATION};
use hyper::{HeaderMap, Method, Response};
use judge_relay_http_client::HttpClient;
use url::{Position, Url};

use crate::content::{Content, ContentWriter};
use crate::http_client::{self, HttpError};
use crate::settings::Settings;

const REDIRECTS_MAX: usize = 5;

/// The header that asks a server whether a file has changed.
pub type Validator = (HeaderName, HeaderValue);

/// `None` if the file is still the known one.
type Downloaded = anyhow::Result<Option<(Content, Option<Validator>)>>;

/// A failure that a second try may not have.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Transient(String);

/// The caller limits the time. `service` is how the URLs of the service's own files begin.
pub async fn get(settings: &Settings, url: &Url, known: Option<&Validator>, service: Option<&str>) -> Downloaded {
    with_retry(settings, |client| get_once(settings, client, url, known, service)).await
}

/// Repeats a request once after a transient failure. Each try gets its client for the service.
async fn with_retry<'a, T, Try: Future<Output = anyhow::Result<T>>>(
    settings: &'a Settings,
    request: impl Fn(&'a HttpClient) -> Try,
) -> anyhow::Result<T> {
    match request(&settings.client).await {
        Err(error) if error.is::<Transient>() => request(&settings.patient_client).await,
        result => result,
    }
}

async fn get_once(
    settings: &Settings,
    service_client: &HttpClient,
    url: &Url,
    known: Option<&Validator>,
    service: Option<&str>,
) -> Downloaded {
    let mut url = url.clone();
    for hop in 0..=REDIRECTS_MAX {
        let client = if is_of_service(&url, service) { service_client } else { &settings.guarded_client };
        // A redirect may lead to another file each time, and a validator holds for one file only.
        let answer = send(client, &url, known.filter(|_| hop == 0)).await?;
        let location = answer.headers().get(LOCATION).and_then(|value| value.to_str().ok());
        match (answer.status().as_u16(), location) {
            (200, _) => {
                let validator = validator(answer.headers()).filter(|_| hop == 0);
                return Ok(Some((save(settings, answer.into_body()).await?, validator)));
            }
            (304, _) => return Ok(None),
            (300..=399, Some(location)) => url = url.join(location).context("a redirect has an invalid URL")?,
            (status @ 500.., _) => bail!(Transient(format!("the server answers {status}"))),
            (status, _) => bail!("the server answers {status}"),
        }
    }
    bail!("it has more than {REDIRECTS_MAX} redirects")
}

/// Asks the service for one of its files, and reads only the status of the answer.
pub async fn check_ticket(settings: &Settings, url: &Url) -> anyhow::Result<()> {
    with_retry(settings, |client| check_ticket_once(client, url)).await
}

async fn check_ticket_once(client: &HttpClient, url: &Url) -> anyhow::Result<()> {
    match send(client, url, None).await?.status().as_u16() {
        200 => Ok(()),
        status @ 500.. => bail!(Transient(format!("the server answers {status}"))),
        status => bail!("the server answers {status}"),
    }
}

/// Whether the URL names one of the service's files. A path with escapes does not: a proxy may decode them into `../`.
pub fn is_of_service(url: &Url, service: Option<&str>) -> bool {
    let path = service.and_then(|start| url[..Position::AfterPath].strip_prefix(start));
    path.is_some_and(|path| path.bytes().all(|byte| byte.is_ascii_hexdigit() || b"-/".contains(&byte)))
}

async fn send(client: &HttpClient, url: &Url, known: Option<&Validator>) -> anyhow::Result<Response<Incoming>> {
    ensure!(matches!(url.scheme(), "http" | "https"), "the URL must begin with http:// or https://");
    let mut request = http_client::request(Method::GET, url);
    if let Some((name, value)) = known {
        request = request.header(name, value);
    }
    http_client::send(client, request, Bytes::new()).await.map_err(|error| match error {
        HttpError::AddressRefused => anyhow!(
            "the URL must not lead to a loopback, link-local, metadata or denied address; use another host, or add its \
             address to the judger's --download-allow"
        ),
        HttpError::NoConnection(why) | HttpError::Failed(why) => Transient(format!("no answer: {why}")).into(),
    })
}

async fn save(settings: &Settings, mut body: Incoming) -> anyhow::Result<Content> {
    let (announced, limit) = (body.size_hint().lower(), settings.options.download_bytes);
    let mut file = ContentWriter::new(settings.folder.path())?;
    loop {
        ensure!(
            file.size.max(announced) <= limit,
            "it has more than {limit} bytes; raise the judger's --download-bytes"
        );
        let Some(frame) = body.frame().await else { return Ok(file.finish()) };
        let frame = frame.map_err(|_| Transient("the connection ended before the file".to_owned()))?;
        file.append(&frame.into_data().unwrap_or_default()).context("the judger's --work-dir cannot be written")?;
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
