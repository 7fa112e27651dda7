//! The files of a job: downloaded, unpacked and cached.

mod download;
mod pace;
#[cfg(test)]
mod tests;
mod turns;
mod unavailable;
mod zip;

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, anyhow, bail, ensure};
pub use download::Furthest;
use download::{Rules, Source, TransferError, Validator};
use judge_relay_judging::job::File;
use judge_relay_protocol::webhook::address::is_trusted;
use judge_relay_supervision::catch_item;
pub use pace::CRAWL_LIMIT;
use serde::Serialize;
use serde_json::json;
use tokio::time::{Instant, timeout};
use turns::SMALL_DOWNLOAD_BYTES;
pub use turns::{NoTurn, Turn, Turns};
pub use unavailable::{Cause, Failure, Setback, Unavailable, WantedFile};
use url::{Origin, Url};
pub use zip::{Archive, normalised};

use crate::cache::Cache;
use crate::content::Content;
use crate::metrics::Counter;
use crate::settings::Settings;

/// A file takes at least this much of the disk.
const BLOCK_BYTES: u64 = 4096;
/// A try fails if the service sends nothing of a file for this long. Its own 503 can take 11 s.
const SILENCE_LIMIT: Duration = Duration::from_secs(13);
/// Later tries wait longer, for a proxy that sends nothing until it has the whole file.
const SILENCE_LIMIT_MAX: Duration = Duration::from_secs(40);
/// A job gives up its slot if a single file of an uploaded problem, such as its checker, takes longer. For the zip, it
/// does so at once.
const SLOT_LIMIT: Duration = Duration::from_secs(1);
/// The default of `--download-ms`. For an uploaded problem, it limits only the unpacking.
const TIME_LIMIT: Duration = Duration::from_secs(60);
/// A crawl is reported already, and its jobs hold no slot. So the next try may be this much slower, and still arrive.
const CRAWL_FACTOR: u32 = 10;
/// For a file that a submission names itself.
const OWN_URL: Rules<'static> = Rules { turn: None, silence_limit: Duration::MAX, crawl_limit: None, verifies: false };

pub struct TestData {
    settings: Arc<Settings>,
    cache: Cache<Download>,
    /// The files of uploaded problems that the cache or a job still holds, by their key in the cache.
    held: RefCell<HashMap<String, HeldFiles>>,
    pub turns: Rc<Turns>,
    /// For each server with a running download: the bytes that it has sent.
    received: RefCell<HashMap<Origin, Rc<Cell<u64>>>>,
}

struct HeldFiles {
    files: Weak<Archive>,
    /// Whether the metrics have already counted their next use, as the download for which that job waited.
    is_use_counted: bool,
}

/// On whose behalf a file is read.
#[derive(Clone)]
pub struct Reader {
    /// Empty if the service has not named it.
    pub tenant: String,
    /// How the URLs of the service's own files begin. The address rules do not hold for them.
    pub service_files: Option<String>,
}

/// Which jobs may use a cached download. Knowing its hash is never enough.
#[derive(Serialize)]
enum Audience {
    /// Those for which the service has chosen the file.
    Service,
    /// Those of the tenant that has downloaded it.
    Tenant(String),
    /// Those that name the same URL and follow the same address rules.
    Url { url: String, is_trusted: bool },
}

#[derive(Clone)]
struct Download {
    hash: String,
    validator: Option<Validator>,
    /// The files of a zip, or the download itself under the empty name.
    files: Rc<Archive>,
    /// When the zip was unpacked, if it is one.
    unpacked_at: Option<Instant>,
}

/// Where a file is on its server and in the cache.
struct Location {
    url: Url,
    hash: Option<String>,
    key: String,
}

impl Location {
    fn of(file: &File, is_zip: bool, reader: &Reader) -> anyhow::Result<Location> {
        let (url, hash) = match file {
            File::Text(_) => bail!("a zip is not text; give it as a file of type url"),
            File::Uploaded { url, sha256 } => (url, Some(sha256)),
            File::Remote { url, sha256 } => (url, sha256.as_ref()),
        };
        let url = Url::parse(url).context("the URL must begin with http:// or https://")?;
        let hash = hash.map(|hash| hash.to_ascii_lowercase());
        let audience = match file {
            File::Uploaded { .. } => Audience::Service,
            _ if hash.is_none() || reader.tenant.is_empty() => {
                Audience::Url { url: url.to_string(), is_trusted: is_trusted(&reader.tenant) }
            }
            _ => Audience::Tenant(reader.tenant.clone()),
        };
        let key = json!([is_zip, hash, audience]).to_string();
        Ok(Location { url, hash, key })
    }
}

impl TestData {
    pub fn new(settings: &Arc<Settings>) -> TestData {
        TestData {
            settings: Arc::clone(settings),
            cache: Cache::new(settings.options.cache_bytes),
            held: RefCell::default(),
            turns: Rc::default(),
            received: RefCell::default(),
        }
    }

    /// The files stay on disk only while a job uses them.
    pub fn forget_files(&self) {
        self.cache.clear();
        self.held.borrow_mut().clear();
    }

    pub async fn file(&self, file: &File, reader: &Reader) -> anyhow::Result<Content> {
        match file {
            File::Text(text) => Ok(text.clone().into()),
            _ => self.fetch(file, false, reader).await?.get("").cloned().context("the download is missing"),
        }
    }

    pub async fn archive(&self, file: &File, reader: &Reader) -> anyhow::Result<Rc<Archive>> {
        self.fetch(file, true, reader).await
    }

    /// The cached files of a zip. Its server may have newer ones, so they must not be judged with.
    pub fn peek_archive(&self, file: &File, reader: &Reader) -> Option<Rc<Archive>> {
        Some(self.cache.peek(&Location::of(file, true, reader).ok()?.key)?.files)
    }

    /// Tries to get a file for the jobs that wait without a slot. Earlier tries have failed for `span`, last for
    /// `cause`. The jobs find the file for as long as one of them holds the result.
    pub async fn transfer(
        &self,
        wanted: &WantedFile,
        turn: &Turn,
        cause: Cause,
        span: Duration,
        furthest: &Cell<Furthest>,
    ) -> Result<Rc<Archive>, Setback> {
        let rules = Rules {
            turn: Some(turn),
            silence_limit: span.clamp(SILENCE_LIMIT, SILENCE_LIMIT_MAX),
            crawl_limit: self.crawl_limit(if cause == Cause::Crawl { span * CRAWL_FACTOR } else { CRAWL_LIMIT }),
            verifies: matches!(cause, Cause::WrongBytes | Cause::Damage),
        };
        furthest.update(|furthest| Furthest { is_complete: false, ..furthest });
        let WantedFile { file, is_zip, reader, .. } = wanted;
        let caught = catch_item(self.through_cache(file, *is_zip, reader, rules, furthest)).await;
        let result = caught.map_err(|panic| Setback::Refused(anyhow!("the judger {panic}")))?;
        result.map_err(|error| match unavailable::failure(&error, rules.verifies) {
            Some(failure) => Setback::Failed(failure),
            None => error.downcast().map_or_else(Setback::Refused, Setback::NoTurn),
        })
    }

    /// Whether jobs can still find these files. They cannot after a fault of the disk.
    pub fn holds(&self, files: &Rc<Archive>) -> bool {
        self.held.borrow().values().any(|held| held.files.as_ptr() == Rc::as_ptr(files))
    }

    /// The error is an [`Unavailable`] if the job is not to blame.
    async fn fetch(&self, file: &File, is_zip: bool, reader: &Reader) -> anyhow::Result<Rc<Archive>> {
        let furthest = Cell::default();
        let File::Uploaded { sha256, .. } = file else {
            return self.through_cache(file, is_zip, reader, OWN_URL, &furthest).await;
        };
        let key = Location::of(file, is_zip, reader)?.key;
        if let Some(held) = self.held.borrow_mut().get_mut(&key)
            && let Some(files) = held.files.upgrade()
        {
            self.cache.note_use(&key);
            if !std::mem::take(&mut held.is_use_counted) {
                Counter::Downloads.count("cached");
            }
            return Ok(files);
        }
        let wanted = WantedFile { hash: sha256.clone(), file: file.clone(), is_zip, reader: reader.clone() };
        if is_zip {
            bail!(Unavailable { wanted, failure: None });
        }
        let crawl_limit = self.crawl_limit(CRAWL_LIMIT);
        let rules = Rules { turn: None, silence_limit: SILENCE_LIMIT, crawl_limit, verifies: false };
        let Ok(result) = timeout(SLOT_LIMIT, self.through_cache(file, is_zip, reader, rules, &furthest)).await else {
            bail!(Unavailable { wanted, failure: None });
        };
        result.map_err(|error| match unavailable::failure(&error, rules.verifies) {
            Some(failure) => Unavailable { wanted, failure: Some(failure) }.into(),
            None => error,
        })
    }

    /// A `--download-ms` that is set replaces the rule of speed.
    fn crawl_limit(&self, limit: Duration) -> Option<Duration> {
        self.settings.options.download_ms.is_none().then_some(limit)
    }

    async fn through_cache(
        &self,
        file: &File,
        is_zip: bool,
        reader: &Reader,
        rules: Rules<'_>,
        furthest: &Cell<Furthest>,
    ) -> anyhow::Result<Rc<Archive>> {
        let Location { url, hash, key } = Location::of(file, is_zip, reader)?;
        let service = reader.service_files.as_deref();
        let clients = &self.settings.guarded_clients;
        let guarded_client = match file {
            File::Uploaded { .. } => &clients.trusted,
            _ => clients.of(&reader.tenant),
        };
        let requested_at = Instant::now();
        let fetching = self.cache.get(&key, async |cached: Option<Download>| {
            let received = self.received_from(&url);
            let source = Source { url: &url, service, guarded_client, rules, furthest, received: &received };
            let (outcome, download) = self.renew(source, hash.as_deref(), is_zip, cached, requested_at).await?;
            Counter::Downloads.count(outcome);
            let bytes = download.files.values().map(|file| file.size.max(BLOCK_BYTES)).sum();
            anyhow::Ok((download, bytes))
        });
        let download = fetching.await;
        if download.as_ref().is_err_and(|error| !error.is::<NoTurn>()) {
            Counter::Downloads.count("failed");
        }
        // The query and the user may be secret.
        let shown = || format!("{}{}", url.origin().ascii_serialization(), url.path());
        let files = download.with_context(shown)?.files;
        if matches!(file, File::Uploaded { .. }) {
            let mut held = self.held.borrow_mut();
            held.retain(|_, held| held.files.strong_count() > 0);
            let is_for_waiting_job = rules.turn.is_some();
            held.insert(key, HeldFiles { files: Rc::downgrade(&files), is_use_counted: is_for_waiting_job });
        }
        Ok(files)
    }

    fn received_from(&self, url: &Url) -> Rc<Cell<u64>> {
        let mut received = self.received.borrow_mut();
        received.retain(|_, bytes| Rc::strong_count(bytes) > 1);
        Rc::clone(received.entry(url.origin()).or_default())
    }

    /// Returns the outcome for the metrics, too.
    async fn renew(
        &self,
        source: Source<'_>,
        hash: Option<&str>,
        is_zip: bool,
        cached: Option<Download>,
        requested_at: Instant,
    ) -> anyhow::Result<(&'static str, Download)> {
        if let Some(cached) = cached.clone().filter(|_| hash.is_some()) {
            return Ok(("cached", cached));
        }
        let known = cached.as_ref().and_then(|cached| cached.validator.as_ref());
        let limit = self.settings.options.download_ms.map_or(TIME_LIMIT, Duration::from_millis);
        // The wait for another job's download counts, so that jobs do not hang at one server one after the other. The
        // wait for its unpacking does not.
        let began_at =
            cached.as_ref().and_then(|cached| cached.unpacked_at).map_or(requested_at, |at| at.max(requested_at));
        let time_left = match source.rules.crawl_limit {
            Some(_) => Duration::MAX,
            None => limit.saturating_sub(began_at.elapsed()),
        };
        let downloaded = timeout(time_left, download::get(&self.settings, source, known)).await;
        let too_slow = |_| anyhow!("it takes longer than {limit:?}; raise the judger's --download-ms");
        let Some((content, validator)) = downloaded.map_err(too_slow)?? else {
            return Ok(("unchanged", cached.context("the server answers 304 to an unconditional request")?));
        };
        ensure!(hash.is_none_or(|hash| hash == content.hash), TransferError::WrongHash(content.hash.clone()));
        // A small zip can still unpack to a large problem.
        if let Some(turn) = source.rules.turn.filter(|_| is_zip && content.size <= SMALL_DOWNLOAD_BYTES) {
            turn.take(zip::declared_bytes(&content.read().await?))?;
        }
        source.furthest.update(|furthest| Furthest { is_complete: true, ..furthest });
        let hash = content.hash.clone();
        let files = match cached.filter(|cached| cached.hash == hash) {
            Some(same) => return Ok(("downloaded", Download { validator, ..same })),
            None if is_zip => zip::unpack(content, Arc::clone(&self.settings), limit).await?,
            None => HashMap::from([(String::new(), content)]),
        };
        Ok(("downloaded", Download { hash, validator, files: Rc::new(files), unpacked_at: is_zip.then(Instant::now) }))
    }
}
