//! One download, by the address rules of webhooks: each hop is resolved and checked, and goes to an address that passed.

use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::{Context, anyhow, bail, ensure};
use awc::ClientResponse;
use awc::error::SendRequestError;
use awc::http::Method;
use awc::http::header::{
    DATE, ETAG, HeaderMap, HeaderName, HeaderValue, IF_MODIFIED_SINCE, IF_NONE_MATCH, LAST_MODIFIED, LOCATION,
};
use futures_util::StreamExt;
use url::Url;

use crate::content::{Content, ContentWriter};
use crate::http_client;
use crate::settings::Settings;

const REDIRECTS_MAX: usize = 5;

/// The header that asks a server whether a file has changed.
pub type Validator = (HeaderName, HeaderValue);

/// A failure that a second try may not have.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Transient(String);

pub struct Downloader {
    client: awc::Client,
    settings: Arc<Settings>,
}

impl Downloader {
    pub fn new(settings: &Arc<Settings>) -> Downloader {
        Downloader { client: http_client::client(Some(&settings.tls)), settings: Arc::clone(settings) }
    }

    /// `None` if the file is still the `known` one. The caller limits the time.
    pub async fn get(
        &self,
        url: &Url,
        known: Option<&Validator>,
    ) -> anyhow::Result<Option<(Content, Option<Validator>)>> {
        match self.get_once(url, known).await {
            Err(error) if error.is::<Transient>() => self.get_once(url, known).await,
            result => result,
        }
    }

    async fn get_once(
        &self,
        url: &Url,
        known: Option<&Validator>,
    ) -> anyhow::Result<Option<(Content, Option<Validator>)>> {
        let mut url = url.clone();
        for hop in 0..=REDIRECTS_MAX {
            // A redirect may lead to another file each time, and a validator holds for one file only.
            let answer = self.send(&url, known.filter(|_| hop == 0)).await?;
            let location = answer.headers().get(LOCATION).and_then(|value| value.to_str().ok());
            match (answer.status().as_u16(), location) {
                (200, _) => {
                    let validator = validator(answer.headers()).filter(|_| hop == 0);
                    return Ok(Some((self.save(answer).await?, validator)));
                }
                (304, _) => return Ok(None),
                (300..=399, Some(location)) => url = url.join(location).context("a redirect has an invalid URL")?,
                (status @ 500.., _) => bail!(Transient(format!("the server answers {status}"))),
                (status, _) => bail!("the server answers {status}"),
            }
        }
        bail!("it has more than {REDIRECTS_MAX} redirects")
    }

    async fn send(&self, url: &Url, known: Option<&Validator>) -> anyhow::Result<ClientResponse> {
        ensure!(matches!(url.scheme(), "http" | "https"), "the URL must begin with http:// or https://");
        let port = url.port_or_known_default().unwrap_or_default();
        let found = match url.domain() {
            Some(name) => tokio::net::lookup_host((name, port)).await.into_iter().flatten().collect(),
            None => Vec::new(),
        };
        let allowed = self.settings.download_policy.check(url, |_| found.iter().map(SocketAddr::ip).collect());
        let allowed = allowed.map_err(|_| {
            anyhow!(
                "the URL must not lead to a loopback, link-local, metadata or denied address; use another host, or \
                 add its address to the judger's --download-allow"
            )
        })?;
        let mut why = "the host name cannot be resolved".to_owned();
        for address in allowed {
            let mut request = http_client::request(&self.client, Method::GET, url).address((address, port).into());
            if let Some(header) = known {
                request = request.insert_header(header.clone());
            }
            match request.send().await {
                Ok(answer) => return Ok(answer),
                Err(SendRequestError::Connect(error)) => why = format!("cannot connect: {error}"),
                Err(error) => bail!(Transient(format!("no valid answer: {error}"))),
            }
        }
        bail!(Transient(why))
    }

    async fn save(&self, mut answer: ClientResponse) -> anyhow::Result<Content> {
        let (length, limit) = (http_client::content_length(answer.headers()), self.settings.options.download_bytes);
        let mut file = ContentWriter::new(self.settings.folder.path())?;
        loop {
            let size = file.size.max(length.unwrap_or(0));
            ensure!(size <= limit, "it has more than {limit} bytes; raise the judger's --download-bytes");
            match answer.next().await {
                Some(Ok(chunk)) => file.append(&chunk).context("the judger's --work-dir cannot be written")?,
                None if length.is_none_or(|length| length == file.size) => return Ok(file.finish()),
                _ => bail!(Transient("the connection ended before the file".to_owned())),
            }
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
