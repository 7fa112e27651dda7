//! The files of a request: downloaded, unpacked and cached.

mod download;
mod zip;

use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;

use anyhow::{Context, anyhow, bail, ensure};
use download::Validator;
use tokio::time::{Instant, timeout_at};
use url::Url;
pub use zip::{Archive, normalised};

use crate::cache::Cache;
use crate::content::Content;
use crate::job::FileRef;
use crate::metrics::Counter;
use crate::settings::Settings;

/// A file takes at least this much of the disk.
const BLOCK_BYTES: u64 = 4096;

pub struct TestData {
    settings: Arc<Settings>,
    cache: Cache<Download>,
}

#[derive(Clone)]
struct Download {
    hash: String,
    validator: Option<Validator>,
    /// The files of a zip, or the download itself under the empty name.
    files: Rc<Archive>,
}

impl TestData {
    pub fn new(settings: &Arc<Settings>) -> TestData {
        TestData { settings: Arc::clone(settings), cache: Cache::new(settings.options.cache_bytes) }
    }

    /// `service` is [`Job::service_files`](crate::job::Job::service_files).
    pub async fn file(&self, file: &FileRef, service: Option<&str>) -> anyhow::Result<Content> {
        match file {
            FileRef::Direct { content } => Ok(content.clone().into()),
            FileRef::Url { url, hashsum } => {
                let files = self.fetch(url, hashsum.as_deref(), false, service).await?;
                files.get("").cloned().context("the download is missing")
            }
        }
    }

    pub async fn archive(&self, file: &FileRef, service: Option<&str>) -> anyhow::Result<Rc<Archive>> {
        match file {
            FileRef::Direct { .. } => bail!("a zip is not text; give it as a file of type url"),
            FileRef::Url { url, hashsum } => self.fetch(url, hashsum.as_deref(), true, service).await,
        }
    }

    async fn fetch(
        &self,
        url: &str,
        hash: Option<&str>,
        is_zip: bool,
        service: Option<&str>,
    ) -> anyhow::Result<Rc<Archive>> {
        let url = Url::parse(url).context("the URL must begin with http:// or https://")?;
        let hash = hash.filter(|hash| !hash.is_empty()).map(str::to_ascii_lowercase);
        let key = format!("{is_zip} {:?}", hash.as_deref().ok_or(url.as_str()));
        let limit = self.settings.download_time();
        let deadline = Instant::now() + limit;
        let fetching = self.cache.get(&key, async |cached| {
            let (outcome, download) = self.renew(&url, hash.as_deref(), is_zip, service, cached, deadline).await?;
            Counter::Downloads.count(outcome);
            let bytes = download.files.values().map(|file| file.size.max(BLOCK_BYTES)).sum();
            anyhow::Ok((download, bytes))
        });
        let too_slow = |_| Err(anyhow!("it takes longer than {limit:?}; raise the judger's --download-ms"));
        let download = timeout_at(deadline, fetching).await.unwrap_or_else(too_slow);
        // The query and the user may be secret.
        let shown = || format!("{}{}", url.origin().ascii_serialization(), url.path());
        Ok(download.inspect_err(|_| Counter::Downloads.count("failed")).with_context(shown)?.files)
    }

    /// Returns the outcome for the metrics, too.
    async fn renew(
        &self,
        url: &Url,
        hash: Option<&str>,
        is_zip: bool,
        service: Option<&str>,
        cached: Option<Download>,
        deadline: Instant,
    ) -> anyhow::Result<(&'static str, Download)> {
        if let Some(cached) = cached.clone().filter(|_| hash.is_some()) {
            return Ok(("cached", cached));
        }
        let known = cached.as_ref().and_then(|cached| cached.validator.as_ref());
        let Some((content, validator)) = download::get(&self.settings, url, known, service).await? else {
            return Ok(("unchanged", cached.context("the server answers 304 to an unconditional request")?));
        };
        ensure!(
            hash.is_none_or(|hash| hash == content.hash),
            "its SHA-256 is {}, which differs from hashsum; correct the one or the other",
            content.hash
        );
        let hash = content.hash.clone();
        let files = match cached.filter(|cached| cached.hash == hash) {
            Some(same) => same.files,
            None if is_zip => {
                let (bytes, settings) = (content.read().await?, Arc::clone(&self.settings));
                let unpack = move || zip::unpack(&bytes, &settings, deadline.into_std());
                Rc::new(tokio::task::spawn_blocking(unpack).await??)
            }
            None => Rc::new(HashMap::from([(String::new(), content)])),
        };
        Ok(("downloaded", Download { hash, validator, files }))
    }
}
