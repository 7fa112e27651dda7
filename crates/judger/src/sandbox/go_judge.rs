//! The client of one go-judge server.

use std::collections::{HashMap, HashSet};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use hyper::{Method, Request, StatusCode};
use judge_relay_http_client::HttpClient;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::time::{Instant, timeout};

use super::{Command, Descriptor, End, File, Outcome, PATH, PROGRAM, STACK_BYTES, Sandbox, SandboxError, TASKS_MAX};
use crate::content::Content;
use crate::http_client;

/// The names of all our files in the server's cache begin so.
const OURS: &str = "judge-relay-";
const UPLOAD: &str = "judge-relay-upload";
const OUTPUT: &str = "judge-relay-output";
/// A file of ours that nobody holds for this long is from an earlier judger, or from a run whose answer was lost.
const ORPHAN_AGE: Duration = Duration::from_secs(10);
/// The wait for an answer that needs no work.
const QUICK: Duration = Duration::from_secs(5);
/// The wait for the transfer of a file, and for a run beyond its wall limit.
const SLOW: Duration = Duration::from_secs(30);
/// More than the largest output that a request may allow.
const ANSWER_BYTES_MAX: usize = 129 << 20;
const SIGXFSZ: i32 = 25;

#[derive(Clone)]
pub struct Access {
    pub client: HttpClient,
    pub token: Option<String>,
    pub allows_unsafe: bool,
}

pub struct GoJudge {
    address: SocketAddr,
    access: Access,
    files: Arc<Mutex<Files>>,
}

/// Ids in the server's cache, which deletes nothing by itself.
#[derive(Default)]
struct Files {
    held: HashSet<String>,
    to_delete: Vec<String>,
    /// With the time at which each was first seen.
    orphans: HashMap<String, Instant>,
}

fn locked(files: &Mutex<Files>) -> MutexGuard<'_, Files> {
    files.lock().unwrap_or_else(PoisonError::into_inner)
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RunResult {
    status: String,
    exit_status: i32,
    error: String,
    time: u64,
    memory: u64,
    files: HashMap<String, String>,
    file_ids: HashMap<String, String>,
    file_error: Vec<FileError>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct FileError {
    name: String,
    #[serde(rename = "type")]
    kind: String,
    message: String,
}

#[async_trait(?Send)]
impl Sandbox for GoJudge {
    async fn check(&self) -> Result<(), SandboxError> {
        if !self.access.allows_unsafe
            && let Some(flaw) = flaw(&parsed(&self.call(Method::GET, "/config", None, QUICK).await?)?)
        {
            return Err(SandboxError::Failed(format!("{flaw}, or pass --allow-unsafe-go-judge to the judger")));
        }
        // This route also checks the token.
        let names: HashMap<String, String> = parsed(&self.call(Method::GET, "/file", None, QUICK).await?)?;
        self.find_orphans(names);
        self.delete_released().await;
        Ok(())
    }

    async fn put(&self, content: &Content) -> Result<File, SandboxError> {
        // No content contains its own hash.
        let boundary = &content.hash;
        let head =
            format!("--{boundary}\r\nContent-Disposition: form-data; name=\"file\"; filename=\"{UPLOAD}\"\r\n\r\n");
        let body = [head.as_bytes(), &content.read().await?, format!("\r\n--{boundary}--\r\n").as_bytes()].concat();
        let form = (format!("multipart/form-data; boundary={boundary}"), body);
        Ok(self.hold(parsed(&self.call(Method::POST, "/file", Some(form), SLOW).await?)?))
    }

    async fn get(&self, file: &File) -> Result<Bytes, SandboxError> {
        self.call(Method::GET, &format!("/file/{}", file.id), None, SLOW).await
    }

    async fn run(&self, commands: &[Command<'_>]) -> Result<Vec<Outcome>, SandboxError> {
        // With a proxy, what one side writes after the other has ended is discarded instead of ending the writer.
        let pipe = |from, to| json!({"in": {"index": from, "fd": 1}, "out": {"index": to, "fd": 0}, "proxy": true});
        let pipes = if commands.len() == 2 { vec![pipe(0, 1), pipe(1, 0)] } else { Vec::new() };
        let request = json!({"cmd": commands.iter().map(encoded).collect::<Vec<_>>(), "pipeMapping": pipes});
        let body = ("application/json".to_owned(), request.to_string().into_bytes());
        let limit = commands.iter().map(|command| command.limits.wall).max().unwrap_or_default() + SLOW;
        let (answer, ()) = tokio::join!(self.call(Method::POST, "/run", Some(body), limit), self.delete_released());
        let results: Vec<RunResult> = parsed(&answer?)?;
        commands.iter().zip(results).map(|(command, result)| self.outcome(command, result)).collect()
    }
}

impl GoJudge {
    pub fn new(address: SocketAddr, access: Access) -> GoJudge {
        GoJudge { address, access, files: Arc::default() }
    }

    /// `body` has its content type.
    async fn call(
        &self,
        method: Method,
        path: &str,
        body: Option<(String, Vec<u8>)>,
        limit: Duration,
    ) -> Result<Bytes, SandboxError> {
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
            let no_answer = |error| failed(format!("does not answer: {error}"));
            let answer = http_client::send(&self.access.client, request, body).await.map_err(no_answer)?;
            let (status, body) =
                (answer.status(), http_client::read(answer, ANSWER_BYTES_MAX).await.map_err(no_answer)?);
            let text = String::from_utf8_lossy(&body[..body.len().min(300)]);
            match status {
                StatusCode::OK => Ok(body),
                StatusCode::UNAUTHORIZED => Err(failed("refuses the token; set JUDGER_SANDBOX_TOKEN".to_owned())),
                StatusCode::NOT_FOUND if path.starts_with("/file/") => Err(SandboxError::FileGone),
                _ if text.contains("file does not exist") => Err(SandboxError::FileGone),
                status => Err(failed(format!("answers {path} with {}: {text}", status.as_u16()))),
            }
        };
        timeout(limit, exchange).await.unwrap_or_else(|_| Err(failed(format!("does not answer within {limit:?}"))))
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

    fn find_orphans(&self, names: HashMap<String, String>) {
        let Files { held, to_delete, orphans } = &mut *locked(&self.files);
        let unheld = names.into_iter().filter(|(id, name)| name.starts_with(OURS) && !held.contains(id));
        let with_time = |(id, _)| {
            let seen = orphans.get(&id).copied().unwrap_or_else(Instant::now);
            (id, seen)
        };
        *orphans = unheld.map(with_time).collect();
        to_delete.extend(orphans.extract_if(|_, seen| seen.elapsed() >= ORPHAN_AGE).map(|(id, _)| id));
    }

    /// A file that is not deleted now is found as an orphan later.
    async fn delete_released(&self) {
        let ids = std::mem::take(&mut locked(&self.files).to_delete);
        let delete = async |id| drop(self.call(Method::DELETE, &format!("/file/{id}"), None, QUICK).await);
        drop(timeout(QUICK, stream::iter(ids).for_each_concurrent(4, delete)).await);
    }

    fn outcome(&self, command: &Command<'_>, mut result: RunResult) -> Result<Outcome, SandboxError> {
        let file = result.file_ids.into_values().next().map(|id| self.hold(id));
        let end = match result.status.as_str() {
            // Too much in any collector gives this status, also in one that is only a message.
            "Accepted" | "Nonzero Exit Status" | "Output Limit Exceeded" | "File Error" => {
                End::Exited(result.exit_status)
            }
            "Signalled" | "Dangerous Syscall" => End::Signalled(result.exit_status),
            "Time Limit Exceeded" => End::TimeLimit,
            "Memory Limit Exceeded" => End::MemoryLimit,
            status => return Err(SandboxError::NotStarted(format!("{status}: {}", result.error))),
        };
        let mut has_too_much_output = result.status == "Output Limit Exceeded" && result.exit_status == SIGXFSZ;
        for FileError { name, kind, message } in &result.file_error {
            match kind.as_str() {
                "CollectSizeExceeded" => has_too_much_output |= name == OUTPUT,
                "CopyOutSizeExceeded" => has_too_much_output = true,
                _ => return Err(cannot_copy(&format!("{kind} for {name}: {message}"))),
            }
        }
        if result.status == "File Error" && result.file_error.is_empty() {
            return Err(cannot_copy(&result.error));
        }
        let numbered = command.descriptors.iter().enumerate();
        let messages = numbered
            .filter(|(_, descriptor)| matches!(descriptor, Descriptor::Message(_)))
            .map(|(number, _)| result.files.remove(&collector(number)).unwrap_or_default())
            .collect();
        let outcome = Outcome { end, cpu: Duration::from_nanos(result.time), memory: result.memory, messages, file };
        Ok(outcome.within(command.limits, has_too_much_output))
    }
}

fn cannot_copy(why: &str) -> SandboxError {
    SandboxError::Failed(format!("go-judge cannot copy a file; check the room in its cache and working folder: {why}"))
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

fn collector(descriptor: usize) -> String {
    format!("descriptor-{descriptor}")
}

fn encoded(command: &Command<'_>) -> Value {
    let Command { arguments, environment, files, descriptors, limits, is_compiler, .. } = command;
    let mut cached = if *is_compiler { vec![format!("{PROGRAM}?")] } else { Vec::new() };
    // Without `pipe`, what is collected would count as the program's memory.
    let encoded = descriptors.iter().enumerate().map(|(number, descriptor)| match descriptor {
        Descriptor::Empty => json!({"content": ""}),
        Descriptor::Read(file) => json!({"fileId": file.id}),
        Descriptor::Output => {
            cached.push(OUTPUT.to_owned());
            json!({"name": OUTPUT, "max": limits.output, "pipe": true})
        }
        Descriptor::Message(bytes) => json!({"name": collector(number), "max": bytes, "pipe": true}),
        Descriptor::Discard => json!({"name": collector(number), "max": 0, "pipe": true}),
        Descriptor::Peer => Value::Null,
    });
    let descriptors: Vec<Value> = encoded.collect();
    let has_path = environment.iter().any(|pair| pair.starts_with("PATH="));
    let path = (!has_path).then(|| format!("PATH={PATH}"));
    json!({
        "args": arguments,
        "env": path.iter().chain(*environment).collect::<Vec<_>>(),
        "files": descriptors,
        "cpuLimit": limits.cpu.as_nanos() as u64,
        "clockLimit": limits.wall.as_nanos() as u64,
        "memoryLimit": limits.memory,
        "stackLimit": STACK_BYTES.min(limits.memory),
        "procLimit": TASKS_MAX,
        "copyIn": files.iter().map(|(name, file)| (name, json!({"fileId": file.id}))).collect::<HashMap<_, _>>(),
        "copyOutCached": cached,
        "copyOutMax": limits.output,
    })
}
