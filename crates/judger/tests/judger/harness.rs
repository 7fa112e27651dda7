//! A judger on a thread of its own, with a client that acts as the service, and builders of requests.

use std::cell::Cell;
use std::fmt::Debug;
use std::net::{SocketAddr, TcpListener};
use std::sync::{Mutex, MutexGuard, PoisonError, mpsc};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use clap::Parser;
use judge_relay_judger::stand_in::{self, StandIn, Traits};
use judge_relay_judger::{Judger, Options};
use judge_relay_protocol::heng::signing::{Credentials, Unsigned};
use judge_relay_protocol::judger_status::JudgerStatus;
use judge_relay_supervision::Registry;
use serde_json::{Value, json};
use tempfile::{NamedTempFile, TempPath};
use tokio::sync::oneshot;

use crate::other_folder;
use crate::web::{self, Message, Web};

pub const TOKEN: &str = "sandbox-token";
pub const JUDGES: &str = "/c/v1/judges";
pub const JOBS: &str = "/c/v1/jobs";
/// Only ends a test that has failed.
pub const LIMIT: Duration = Duration::from_secs(120);
/// A judger gets this file unless its flags name another.
const LANGUAGES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/judger/languages.toml");
/// The flags for the languages exactly as users get them.
pub const BUILT_IN_LANGUAGES: [&str; 2] = ["--languages", "/dev/null"];
/// The flags for many short runs in which the isolation has no part. bubblewrap would cost more than the programs.
pub const NO_ISOLATION: [&str; 2] = ["--isolation", "none"];

/// Returns the first value for which the condition holds. A failure shows the last value.
#[track_caller]
pub fn until<T: Debug>(mut look: impl FnMut() -> T, holds: impl Fn(&T) -> bool) -> T {
    let began = Instant::now();
    loop {
        let value = look();
        if holds(&value) {
            return value;
        }
        assert!(began.elapsed() < LIMIT, "the condition never held; the last value was {value:#?}");
        // A long wait looks less often.
        thread::sleep((began.elapsed() / 4).clamp(Duration::from_millis(20), Duration::from_millis(250)));
    }
}

/// [`LANGUAGES`] with further changes.
pub fn languages_file(changes: &str) -> TempPath {
    let path = NamedTempFile::new().unwrap().into_temp_path();
    std::fs::write(&path, std::fs::read_to_string(LANGUAGES).unwrap() + changes).unwrap();
    path
}

/// A stand-in for go-judge that wants [`TOKEN`].
pub struct GoJudge {
    pub server: StandIn,
    pub address: SocketAddr,
}

impl GoJudge {
    pub fn start() -> GoJudge {
        GoJudge::at("127.0.0.1:0".parse().unwrap(), Traits { token: Some(TOKEN.to_owned()), ..Traits::default() })
    }

    pub fn at(address: SocketAddr, traits: Traits) -> GoJudge {
        let traits = Traits { toolchain: traits.toolchain.or(other_folder::folder().map(Into::into)), ..traits };
        let listener = until(|| TcpListener::bind(address), Result::is_ok).unwrap();
        GoJudge { address: listener.local_addr().unwrap(), server: stand_in::serve_as(listener, traits).unwrap() }
    }

    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    pub fn call(&self, method: &str, path: &str, body: &str) -> Message {
        web::call(self.address, method, path, &[("authorization", &format!("Bearer {TOKEN}"))], body)
    }

    /// The ids of its files with this name.
    pub fn files(&self, name: &str) -> Vec<String> {
        let files = self.call("GET", "/file", "").json();
        let all = files.as_object().unwrap().iter();
        all.filter(|(_, known)| known.as_str().unwrap().starts_with(name)).map(|(id, _)| id.clone()).collect()
    }
}

#[derive(Clone, Copy)]
pub enum Sandbox {
    Local,
    /// The stand-in, or the server at `GO_JUDGE_URL`.
    GoJudge,
}

pub struct Rig {
    pub address: SocketAddr,
    pub web: Web,
    pub registry: Registry,
    jobs: Cell<u32>,
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
    /// The stand-in, or the turn on the real server, which two tests must not share.
    _sandbox: (Option<GoJudge>, Option<MutexGuard<'static, ()>>),
}

impl Rig {
    /// A ready judger.
    pub fn new(sandbox: Sandbox, languages: &str, flags: &[&str]) -> Rig {
        static REAL: Mutex<()> = Mutex::new(());
        let (place, held) = match (sandbox, std::env::var("GO_JUDGE_URL")) {
            (Sandbox::Local, _) => ("local".to_owned(), (None, None)),
            (Sandbox::GoJudge, Ok(url)) => (url, (None, Some(REAL.lock().unwrap_or_else(PoisonError::into_inner)))),
            (Sandbox::GoJudge, Err(_)) => {
                let stand_in = GoJudge::start();
                (stand_in.url(), (Some(stand_in), None))
            }
        };
        let token = std::env::var("GO_JUDGE_TOKEN").ok().filter(|_| held.1.is_some());
        let flags = [&["--sandbox", &place, "--only-languages", languages], flags].concat();
        let mut rig = Rig::start(&flags, token.as_deref().unwrap_or(TOKEN)).unwrap();
        rig._sandbox = held;
        rig.ready()
    }

    pub fn start(flags: &[&str], token: &str) -> Result<Rig, String> {
        let listen = if flags.contains(&"--listen") { &[][..] } else { &["--listen", "127.0.0.1:0"] };
        let has_isolation = flags.contains(&"--isolation") || std::env::var_os("JUDGER_ISOLATION").is_some();
        let isolation = if has_isolation { &[][..] } else { &["--isolation", "bubblewrap,landlock,none"] };
        let languages = if flags.contains(&"--languages") { &[][..] } else { &["--languages", LANGUAGES] };
        let mut options = Options::try_parse_from([&["judger"], listen, isolation, languages, flags].concat())
            .map_err(|error| error.to_string())?;
        let with_toolchains = NamedTempFile::new().unwrap();
        let text = options.languages.as_ref().and_then(|path| std::fs::read_to_string(path).ok());
        if let Some(text) = text.filter(|_| other_folder::folder().is_some()) {
            std::fs::write(&with_toolchains, other_folder::with_toolchains(&text)).unwrap();
            options.languages = Some(with_toolchains.path().to_owned());
        }
        let token = token.to_owned();
        let environment =
            move |name: &str| Some(if name.starts_with("HENG_") { name.to_owned() } else { token.clone() });
        let ((stop, stopped), (sender, started)) = (oneshot::channel(), mpsc::channel());
        let thread = thread::spawn(move || {
            actix::System::new().block_on(async {
                match Judger::start(&options, &environment) {
                    Ok(judger) => {
                        sender.send(Ok((judger.address(), judger.registry()))).unwrap();
                        judger.run(async { stopped.await.unwrap_or_default() }).await.unwrap();
                    }
                    Err(error) => sender.send(Err(format!("{error:#}"))).unwrap(),
                }
            });
        });
        let (address, registry) = started.recv().unwrap()?;
        let (stop, thread) = (Some(stop), Some(thread));
        Ok(Rig { address, web: Web::start(), registry, jobs: Cell::new(0), stop, thread, _sandbox: (None, None) })
    }

    pub fn ready(self) -> Rig {
        until(|| self.get("/readyz"), |answer| answer.word() == "200");
        self
    }

    /// As SIGTERM does.
    pub fn begin_drain(&mut self) {
        self.stop = None;
    }

    pub fn get(&self, path: &str) -> Message {
        web::call(self.address, "GET", path, &[], "")
    }

    pub fn signed(&self, method: &str, path: &str, body: &str) -> Message {
        let (key, nonce) = (Credentials::new("HENG_AK", "HENG_SK"), uuid::Uuid::new_v4().to_string());
        let (url, query) = path.split_once('?').unwrap_or((path, ""));
        let decoded: Vec<_> = url::form_urlencoded::parse(query.as_bytes()).collect();
        let parameters: Vec<(&str, &str)> = decoded.iter().map(|(name, value)| (&**name, &**value)).collect();
        let timestamp = &judge_relay_base::clock::now().timestamp().to_string();
        let headers =
            Unsigned { method, url, parameters: &parameters, body: Some(body), nonce: &nonce, timestamp }.sign(&key);
        web::call(self.address, method, path, &headers.pairs(), body)
    }

    pub fn status(&self) -> JudgerStatus {
        serde_json::from_value(self.signed("GET", "/c/v1/judger/status", "").json()).unwrap()
    }

    /// Takes heng's request or a typed job. The callbacks of the nth request go to `/job/n/update` and `/job/n/finish`, from 1 on.
    pub fn post(&self, request: &Value) -> Message {
        self.jobs.set(self.jobs.get() + 1);
        if request.get("program").is_some() {
            return self.post_job(request, self.jobs.get());
        }
        let url = |kind| self.web.url(&format!("/job/{}/{kind}", self.jobs.get()));
        let mut request = request.clone();
        request["callbackUrls"] = json!({"update": url("update"), "finish": url("finish")});
        self.signed("POST", JUDGES, &request.to_string())
    }

    /// Posts a typed job, whose id and callbacks follow from its number.
    pub fn post_job(&self, job: &Value, number: u32) -> Message {
        let url = |kind| self.web.url(&format!("/job/{number}/{kind}"));
        let job = with(job.clone(), "/callbacks", json!({"update": url("update"), "finish": url("finish")}));
        self.signed("POST", JOBS, &with(job, "/id", job_id(number).to_string()).to_string())
    }

    /// Returns the job's number.
    #[track_caller]
    pub fn submit(&self, request: &Value) -> u32 {
        let answer = self.post(request);
        assert_eq!(answer.word(), "201", "{answer:?}");
        self.jobs.get()
    }

    /// The number of the newest request.
    pub fn last_job(&self) -> u32 {
        self.jobs.get()
    }

    #[track_caller]
    pub fn result(&self, job: u32) -> Value {
        self.finish(job)["result"].take()
    }

    #[track_caller]
    pub fn finish(&self, job: u32) -> Value {
        self.web.until_request(&format!("/job/{job}/finish")).json()
    }

    /// The states that a job has gone through so far. A long job reports each several times.
    pub fn updates(&self, job: u32) -> Vec<Value> {
        let updates = self.web.requests(&format!("/job/{job}/update"));
        let mut states: Vec<Value> = updates.iter().map(|update| update.json()["state"].take()).collect();
        states.dedup();
        states
    }

    /// Judges a request, and compares the kinds of its cases. Returns the result.
    #[track_caller]
    pub fn expect(&self, request: &Value, kinds: &str) -> Value {
        let result = self.result(self.submit(request));
        assert_eq!(kinds_of(&result), kinds, "{result}\n{request}");
        result
    }

    #[track_caller]
    pub fn expect_message(&self, request: &Value, kinds: &str, message: &str) {
        let result = self.expect(request, kinds);
        assert!(result["cases"][0]["extraMessage"].as_str().unwrap().contains(message), "{result}");
    }

    #[track_caller]
    pub fn expect_refusal(&self, request: &Value, message: &str) {
        let answer = self.post(request);
        assert!(
            answer.word() == "400" && answer.json()["message"][0].as_str().unwrap().contains(message),
            "{answer:?}"
        );
    }
}

impl Drop for Rig {
    fn drop(&mut self) {
        self.begin_drain();
        let has_ended_well = self.thread.take().unwrap().join().is_ok();
        assert!(has_ended_well || thread::panicking());
    }
}

pub fn job_id(number: u32) -> uuid::Uuid {
    uuid::Uuid::from_u128(number.into())
}

pub fn kinds_of(result: &Value) -> String {
    let cases = result["cases"].as_array().unwrap();
    cases.iter().map(|case| case["kind"].as_str().unwrap()).collect::<Vec<_>>().join(" ")
}

pub fn program(language: &str, source: &str) -> Value {
    json!({
        "source": {"type": "direct", "content": source},
        "environment": {"language": language, "system": "Linux", "arch": "x64"},
        "limit": {
            "runtime": {"cpuTime": 10_000, "memory": 64 << 20, "output": 4 << 20},
            "compiler": {"cpuTime": 60_000, "memory": 1 << 30, "output": 64 << 20, "message": 1000},
        },
    })
}

/// The value with one field set, by its JSON pointer.
pub fn with(mut value: Value, pointer: &str, field: impl Into<Value>) -> Value {
    *pointer.split('/').skip(1).fold(&mut value, |value, key| match key.parse::<usize>() {
        Ok(index) => &mut value[index],
        Err(_) => &mut value[key],
    }) = field.into();
    value
}

/// A normal problem with these inputs and expected outputs.
pub fn request(user: Value, cases: &[(&str, &str)]) -> Value {
    let file = |name, text| json!({"type": "remote", "name": name, "file": {"type": "direct", "content": text}});
    let names = |number| (format!("{number}.in"), format!("{number}.out"));
    let (mut files, mut named) = (Vec::new(), Vec::new());
    for ((input, output), texts) in (0..).map(names).zip(cases) {
        named.push(json!({"input": input, "output": output}));
        files.extend([file(input, texts.0), file(output, texts.1)]);
    }
    json!({"judge": {"type": "normal", "user": user}, "dynamicFiles": files, "test": {"cases": named, "policy": "all"}})
}

/// One case: `1 2` gives `3`.
pub fn sum(user: Value) -> Value {
    request(user, &[("1 2\n", "3\n")])
}

/// The cheapest request that is accepted.
pub fn plain() -> Value {
    sum(program("plaintext", "3"))
}

pub fn special(request: Value, checker: Value) -> Value {
    with(with(request, "/judge/type", "special"), "/judge/spj", checker)
}

pub fn by_url(url: &str) -> Value {
    json!({"type": "url", "url": url})
}
