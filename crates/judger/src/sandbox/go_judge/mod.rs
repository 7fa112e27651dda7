//! The client of one go-judge server.

mod files;
mod long_errors;
mod placement;
mod signals;
mod wire;

use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use files::{CLAIMS, Files, UPLOAD};
use futures_util::{StreamExt, stream};
use hyper::body::Body;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use hyper::{Method, Request, StatusCode};
use judge_relay_http_client::HttpClient;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::time::{Instant, timeout};

use super::cores::Cores;
use super::silence::{Answers, sleep_excluding_stalls, timeout_excluding_stalls};
use super::{Beginning, Command, File, Outcome, Sandbox, SandboxError};
use crate::content::Content;
use crate::http_client::{self, HttpError};
use crate::memory;

/// The wait for an answer that needs no work.
const QUICK: Duration = Duration::from_secs(5);
/// The wait for the transfer of a file, and for a run beyond its wall limit.
const SLOW: Duration = Duration::from_secs(30);
/// The limit of a connect and of a check's requests. Shorter waits decide before it whether the server has failed.
pub const LONGEST_WAIT: Duration = Duration::from_secs(120);
/// The largest answer that is not a file.
const ANSWER_BYTES_MAX: u64 = 16 << 20;

#[derive(Clone)]
pub struct Access {
    pub client: HttpClient,
    pub token: Option<String>,
    pub allows_unsafe: bool,
}

pub struct GoJudge {
    address: SocketAddr,
    access: Access,
    answers: Answers,
    files: Arc<Mutex<Files>>,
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
            () = self.answers.until_silent_for(QUICK) => return Err(no_answer_within(QUICK)),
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

    fn warnings(&self) -> Vec<String> {
        match *locked(&self.can_reset_signals) {
            Some(false) => vec![signals::WARNING.to_owned()],
            Some(true) | None => Vec::new(),
        }
    }

    fn warning_for_root(&self) -> Option<&'static str> {
        Some(
            "programs run as go-judge's own user and can change cached test data; start it as root with \
             -container-cred-start 40000",
        )
    }

    fn prefers_direct_pipes(&self) -> bool {
        true
    }

    async fn put(&self, content: &Content) -> Result<File, SandboxError> {
        let reservation = memory::reserve(2 * content.size).await;
        let uploaded = self.upload(UPLOAD, content).await;
        drop(reservation);
        match uploaded {
            Err(SandboxError::Failed(why)) if self.check().await.is_ok() => {
                Err(SandboxError::UploadFailed { bytes: content.size, why })
            }
            uploaded => Ok(self.hold(uploaded?)),
        }
    }

    async fn get(&self, file: &File, bytes_max: u64) -> Result<Beginning, SandboxError> {
        self.exchange(Method::GET, &format!("/file/{}", file.id), None, SLOW, bytes_max).await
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
    pub fn new(address: SocketAddr, access: Access) -> GoJudge {
        GoJudge {
            address,
            access,
            answers: Answers::default(),
            files: Arc::default(),
            can_reset_signals: Mutex::default(),
            cores: Mutex::default(),
        }
    }

    async fn inspect(&self) -> Result<(), SandboxError> {
        if self.access.allows_unsafe {
            self.call(Method::GET, "/version", None, LONGEST_WAIT).await?;
        } else if let Some(flaw) = flaw(&parsed(&self.call(Method::GET, "/config", None, LONGEST_WAIT).await?)?) {
            return Err(SandboxError::Failed(format!("{flaw}, or pass --allow-unsafe-go-judge to the judger")));
        }
        if locked(&self.files).is_listing_due(Instant::now()) {
            self.find_orphans().await?;
            self.renew_claims().await;
        }
        Ok(())
    }

    /// Returns the file's id.
    async fn upload(&self, name: &str, content: &Content) -> Result<String, SandboxError> {
        // No content contains its own hash.
        let boundary = &content.hash;
        let head =
            format!("--{boundary}\r\nContent-Disposition: form-data; name=\"file\"; filename=\"{name}\"\r\n\r\n");
        let body = [head.as_bytes(), &content.read().await?, format!("\r\n--{boundary}--\r\n").as_bytes()].concat();
        let form = (format!("multipart/form-data; boundary={boundary}"), body);
        parsed(&self.call(Method::POST, "/file", Some(form), SLOW).await?)
    }

    async fn post_run(&self, commands: &[Command<'_>]) -> Result<Vec<Outcome>, SandboxError> {
        let core = if commands.iter().any(|command| command.shares_core) { self.take_core().await? } else { None };
        self.post_run_on(core.as_deref().copied(), commands).await
    }

    async fn post_run_on(&self, core: Option<usize>, commands: &[Command<'_>]) -> Result<Vec<Outcome>, SandboxError> {
        let kept_files = commands.iter().filter_map(|command| command.kept_file);
        locked(&self.files).output_names.extend(kept_files.map(str::to_owned));
        let body = ("application/json".to_owned(), wire::request(commands, core).to_string().into_bytes());
        let limit = commands.iter().map(|command| command.limits.wall).max().unwrap_or_default() + SLOW;
        let (answer, ()) = tokio::join!(self.call(Method::POST, "/run", Some(body), limit), self.delete_released());
        let results: Vec<wire::RunResult> = parsed(&answer?)?;
        commands.iter().zip(results).map(|(command, result)| result.outcome(command, |id| self.hold(id))).collect()
    }

    /// `body` has its content type.
    async fn call(
        &self,
        method: Method,
        path: &str,
        body: Option<(String, Vec<u8>)>,
        limit: Duration,
    ) -> Result<Bytes, SandboxError> {
        Ok(self.exchange(method, path, body, limit, ANSWER_BYTES_MAX).await?.bytes)
    }

    async fn exchange(
        &self,
        method: Method,
        path: &str,
        body: Option<(String, Vec<u8>)>,
        limit: Duration,
        bytes_max: u64,
    ) -> Result<Beginning, SandboxError> {
        let is_upload = method == Method::POST && path == "/file";
        let failed = |why: String| SandboxError::Failed(format!("go-judge {why}"));
        let exchange = async {
            let mut request = Request::builder().method(method).uri(format!("http://{}{path}", self.address));
            if let Some(token) = &self.access.token {
                request = request.header(AUTHORIZATION, format!("Bearer {token}"));
            }
            let (request, body) = match body {
                Some((content_type, body)) => (request.header(CONTENT_TYPE, content_type), body.into()),
                None => (request, Bytes::new()),
            };
            let no_answer = |error| match error {
                HttpError::OwnLimit(advice) => SandboxError::Unreachable(advice),
                HttpError::NoConnection(why) => SandboxError::Unreachable(format!("go-judge does not answer: {why}")),
                error => failed(format!("does not answer: {error}")),
            };
            let answer = http_client::send(&self.access.client, request, body).await.map_err(no_answer)?;
            self.answers.count();
            let status = answer.status();
            let size = answer.body().size_hint().exact();
            let body = http_client::read(answer, bytes_max).await.map_err(no_answer)?;
            let text = String::from_utf8_lossy(&body[..body.len().min(300)]);
            match status {
                StatusCode::OK if size.is_none() && body.len() as u64 == bytes_max => {
                    Err(failed("sends a file without its length; remove any proxy in front of it".to_owned()))
                }
                StatusCode::OK => Ok(Beginning { size: size.unwrap_or(body.len() as u64), bytes: body }),
                StatusCode::UNAUTHORIZED => Err(failed("refuses the token; set JUDGER_SANDBOX_TOKEN".to_owned())),
                StatusCode::NOT_FOUND if path.starts_with("/file/") => Err(SandboxError::FileGone),
                _ if text.contains("file does not exist") => Err(SandboxError::FileGone),
                // A failed upload has no text.
                StatusCode::INTERNAL_SERVER_ERROR if is_upload || text.contains("no space left") => {
                    Err(wire::full_store())
                }
                status => Err(failed(format!("answers {path} with {}: {text}", status.as_u16()))),
            }
        };
        timeout_excluding_stalls(limit, exchange).await.unwrap_or_else(|| Err(no_answer_within(limit)))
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

fn no_answer_within(limit: Duration) -> SandboxError {
    SandboxError::Failed(format!("go-judge does not answer within {limit:?}"))
}

/// Why a server with this configuration must not judge, and the fix.
fn flaw(config: &Value) -> Option<&'static str> {
    let runner = &config["runnerConfig"];
    let lacks_memory = runner["cgroupControllers"].as_array().is_some_and(|all| !all.contains(&json!("memory")));
    if config["fixSymlinkEscape"] != true {
        Some("this version of go-judge lets programs read the host's files through symbolic links; update it")
    } else if runner["cgroupType"].as_u64().unwrap_or(0) == 0 || lacks_memory {
        Some("go-judge has no cgroups, so too much memory looks like a crash; run it as root or privileged")
    } else {
        None
    }
}

fn parsed<T: DeserializeOwned>(body: &[u8]) -> Result<T, SandboxError> {
    serde_json::from_slice(body)
        .map_err(|error| SandboxError::Failed(format!("the answer is not go-judge's; check --sandbox: {error}")))
}
