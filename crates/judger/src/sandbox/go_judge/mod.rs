//! The client of one go-judge server.

mod config;
mod files;
mod gates;
mod http;
mod long_errors;
mod placement;
mod request;
mod signals;
mod wire;

use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use actix::ArbiterHandle;
use async_trait::async_trait;
use bytes::Bytes;
use config::Config;
use files::{CLAIMS, Files, UPLOAD};
use futures_util::{StreamExt, stream};
use hyper::Method;
use judge_relay_http_client::HttpClient;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, timeout};

use super::cores::Cores;
use super::silence::{Activity, sleep_excluding_stalls};
use super::{Beginning, Command, File, Outcome, Sandbox, SandboxError, Setting};
use crate::content::Content;

/// The wait for an answer that needs no work.
const QUICK: Duration = Duration::from_secs(5);
/// The wait for the progress of a transfer, and for a run beyond its wall limit.
const SLOW: Duration = Duration::from_secs(30);
/// The limit of a connect and of a check's requests. Shorter waits decide before it whether the server has failed.
pub const LONGEST_WAIT: Duration = Duration::from_secs(120);

pub struct Access {
    pub client: HttpClient<http::RequestBody>,
    /// Large files cross the network on this thread. A transfer takes many steps, each of which would wait behind all
    /// cases on JobScheduler's thread.
    pub transfer_thread: ArbiterHandle,
    /// For that thread, because a connection stays on the thread that has opened it.
    pub transfer_client: HttpClient<http::RequestBody>,
    pub token: Option<String>,
    pub allows_unsafe: bool,
}

pub struct GoJudge {
    /// Its address and port.
    authority: String,
    access: Arc<Access>,
    responses: Arc<Activity>,
    files: Arc<Mutex<Files>>,
    /// `None` until a check has read it.
    config: Mutex<Option<Config>>,
    /// `None` until a run has tried it.
    can_reset_signals: Mutex<Option<bool>>,
    /// `None` until a dialogue has needed them.
    cores: Mutex<Option<Cores>>,
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[async_trait(?Send)]
impl Sandbox for GoJudge {
    async fn check(&self) -> Result<(), SandboxError> {
        tokio::select! {
            biased;
            inspected = self.inspect() => inspected?,
            () = self.responses.until_fewer_than(1, QUICK) => return Err(SandboxError::Silent(QUICK)),
            // The server keeps answering other requests, so the next check asks again.
            () = sleep_excluding_stalls(SLOW) => {}
        }
        self.delete_released().await;
        Ok(())
    }

    async fn close(&self) -> Result<(), SandboxError> {
        locked(&self.files).close();
        self.delete_released().await;
        Ok(())
    }

    fn protections(&self) -> Vec<String> {
        locked(&self.config).iter().flat_map(Config::protections).collect()
    }

    fn warnings(&self) -> Vec<String> {
        let of_signals = (*locked(&self.can_reset_signals) == Some(false)).then_some(signals::WARNING);
        locked(&self.config).iter().filter_map(Config::warning).chain(of_signals).map(str::to_owned).collect()
    }

    fn harmful_settings(&self) -> Vec<Setting> {
        locked(&self.config).iter().flat_map(Config::harmful_settings).collect()
    }

    fn prefers_direct_pipes(&self) -> bool {
        true
    }

    async fn put(&self, content: &Content) -> Result<File, SandboxError> {
        match self.upload(UPLOAD, content).await {
            Err(error @ (SandboxError::Failed(_) | SandboxError::Silent(_))) if self.check().await.is_ok() => {
                Err(SandboxError::UploadFailed { bytes: content.size, why: error.to_string() })
            }
            uploaded => Ok(self.hold(uploaded?)),
        }
    }

    async fn get(&self, file: &File, bytes_max: u64) -> Result<Beginning, SandboxError> {
        self.download(file, Bytes::new(), bytes_max).await
    }

    async fn complete(&self, file: &File, beginning: Beginning) -> Result<Bytes, SandboxError> {
        let whole = self.download(file, beginning.bytes, beginning.size).await?;
        if whole.size != beginning.size {
            return Err(SandboxError::Failed("a file in go-judge's cache has changed its size".to_owned()));
        }
        Ok(whole.bytes)
    }

    async fn run(&self, commands: &[Command<'_>]) -> Result<Vec<Outcome>, SandboxError> {
        // After a failure, another host may answer at this address.
        self.run_with_error_ends(commands).await.inspect_err(|_| {
            *locked(&self.can_reset_signals) = None;
            *locked(&self.cores) = None;
        })
    }
}

impl GoJudge {
    pub fn new(address: SocketAddr, access: Arc<Access>) -> GoJudge {
        GoJudge {
            authority: address.to_string(),
            access,
            responses: Arc::default(),
            files: Arc::default(),
            config: Mutex::default(),
            can_reset_signals: Mutex::default(),
            cores: Mutex::default(),
        }
    }

    async fn inspect(&self) -> Result<(), SandboxError> {
        let config: Config = parsed(&self.call(Method::GET, "/config", None, LONGEST_WAIT).await?)?;
        let flaw = config.flaw().filter(|_| !self.access.allows_unsafe);
        *locked(&self.config) = Some(config);
        if let Some(flaw) = flaw {
            return Err(SandboxError::Failed(format!("{flaw}, or pass --allow-unsafe-go-judge to the judger")));
        }
        if locked(&self.files).is_listing_due(Instant::now()) {
            self.find_orphans().await?;
            self.renew_claims().await;
        }
        Ok(())
    }

    async fn post_run(&self, commands: &[Command<'_>]) -> Result<Vec<Outcome>, SandboxError> {
        let core = if commands.iter().any(|command| command.shares_core) { self.take_core().await? } else { None };
        self.post_run_on(core.as_deref().copied(), commands).await
    }

    async fn post_run_on(&self, core: Option<usize>, commands: &[Command<'_>]) -> Result<Vec<Outcome>, SandboxError> {
        let kept_files = commands.iter().filter_map(|command| command.kept_file);
        locked(&self.files).output_names.extend(kept_files.map(str::to_owned));
        let (with_gates, connections) = gates::add_to(commands);
        let body = request::body(&with_gates, &connections, core).map_err(std::io::Error::from)?;
        let limit = commands.iter().map(|command| command.limits.wall).max().unwrap_or_default() + SLOW;
        let (answer, ()) = tokio::join!(self.call(Method::POST, "/run", Some(body), limit), self.delete_released());
        let results: Vec<wire::RunResult> = parsed(&answer?)?;
        let outcomes =
            with_gates.iter().zip(results).map(|(command, result)| result.outcome(command, |id| self.hold(id)));
        let mut outcomes: Vec<Outcome> = outcomes.collect::<Result<_, _>>()?;
        outcomes.iter().skip(commands.len()).try_for_each(gates::check)?;
        outcomes.truncate(commands.len());
        Ok(outcomes)
    }

    fn hold(&self, id: String) -> File {
        locked(&self.files).held.insert(id.clone());
        let files = Arc::clone(&self.files);
        let release = move |id: &str| {
            let mut files = locked(&files);
            let released = files.held.take(id);
            files.to_delete.extend(released);
        };
        File { id, release: Box::new(release) }
    }

    async fn find_orphans(&self) -> Result<(), SandboxError> {
        // This route also checks the token.
        let names = parsed(&self.call(Method::GET, "/file", None, LONGEST_WAIT).await?)?;
        let neighbours = locked(&self.files).note_listing(names, Instant::now());
        let mut claimed = Vec::new();
        for id in neighbours {
            // Its judger may just have replaced it. The next listing has the new one.
            let Ok(claims) = self.call(Method::GET, &format!("/file/{id}"), None, QUICK).await else { return Ok(()) };
            claimed.push(String::from_utf8_lossy(&claims).into_owned());
        }
        locked(&self.files).release_orphans(&claimed);
        Ok(())
    }

    /// A failure is no fault of the sandbox: a full store can still delete files, and the earlier claims stay.
    async fn renew_claims(&self) {
        let claims = Content::from(locked(&self.files).claims());
        if let Ok(id) = self.upload(CLAIMS, &claims).await {
            locked(&self.files).replace_claims(id);
        }
    }

    /// A file that is not deleted now is found as an orphan later.
    async fn delete_released(&self) {
        let ids = std::mem::take(&mut locked(&self.files).to_delete);
        let delete = async |id| drop(self.call(Method::DELETE, &format!("/file/{id}"), None, QUICK).await);
        drop(timeout(QUICK, stream::iter(ids).for_each_concurrent(4, delete)).await);
    }
}

fn parsed<T: DeserializeOwned>(body: &[u8]) -> Result<T, SandboxError> {
    serde_json::from_slice(body)
        .map_err(|error| SandboxError::Failed(format!("the answer is not go-judge's; check --sandbox: {error}")))
}
