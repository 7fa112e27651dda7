//! The service as a process of its own, with its log in a file.
//! Killed and restarted services are other tests' subject.

use std::fs::File;
use std::path::PathBuf;
use std::process::{Child, Command, ExitStatus, Stdio};

use judge_relay_fake_controller::{Config as FakeConfig, FakeController, FakeThread};
use judge_relay_lab::ports::free_port;
use judge_relay_lab::variables::{ADMIN_TOKEN, variables_for};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::harness::SCHEMA;
use crate::harness::process::GENEROUS_TIMEOUTS;
use crate::harness::socket::patient_client;
use crate::harness::stores::TestStores;
use crate::harness::wait::Wait;

/// A running `serve` with its stores and its controller. Killed when dropped.
pub struct Service {
    pub controller: FakeThread,
    pub stores: TestStores,
    pub base: String,
    /// Its environment.
    pub variables: Vec<(String, String)>,
    process: Child,
    log: PathBuf,
}

/// An answer: status, whether the connection ends, body.
#[derive(Debug)]
pub struct Answer {
    pub status: u16,
    pub closes: bool,
    pub text: String,
}

impl Service {
    /// Starts it; returns when it is ready.
    pub async fn start(variables: &[(&str, &str)], log_filter: &str) -> Service {
        let service = Service::spawn(variables, log_filter);
        let wait = Wait::new();
        while !matches!(service.get("/readyz").await, Some(Answer { status: 200, .. })) {
            wait.pause(format!("not ready: {}", service.log())).await;
        }
        service
    }

    /// Starts it and waits for nothing.
    pub fn spawn(variables: &[(&str, &str)], log_filter: &str) -> Service {
        let stores = SCHEMA.fresh();
        let controller = FakeController::spawn_thread(FakeConfig::default()).unwrap();
        let port = free_port().unwrap();
        let mut all = variables_for(&stores.database_url, &stores.redis_url, &controller.base_url(), port);
        all.push(("JUDGE_RELAY_REDIS_PREFIX".to_owned(), format!("{{{}}}", stores.redis_prefix.trim_end_matches(':'))));
        all.extend(
            [GENEROUS_TIMEOUTS].iter().chain(variables).map(|(name, value)| ((*name).to_owned(), (*value).to_owned())),
        );
        let log = std::env::temp_dir().join(format!("judge-relay-test-{}.log", Uuid::new_v4()));
        let mut command = Command::new(env!("CARGO_BIN_EXE_judge-relay"));
        let (out, error) = (File::create(&log).unwrap(), File::options().append(true).open(&log).unwrap());
        command
            .arg("serve")
            .envs(all.clone())
            .env("RUST_LOG", log_filter)
            .stdin(Stdio::null())
            .stdout(out)
            .stderr(error);
        let process = command.spawn().unwrap();
        Service { controller, stores, base: format!("http://127.0.0.1:{port}"), variables: all, process, log }
    }

    /// `None`: nobody listens any more.
    pub async fn get(&self, path: &str) -> Option<Answer> {
        self.call("GET", path, &[], "").await
    }

    pub async fn call(&self, method: &str, path: &str, headers: &[(&str, &str)], body: &str) -> Option<Answer> {
        let client = patient_client();
        let url = if path.starts_with("http") { path.to_owned() } else { format!("{}{path}", self.base) };
        let mut request = client.request(method.parse().unwrap(), url).bearer_auth(ADMIN_TOKEN);
        for header in headers {
            request = request.insert_header(*header);
        }
        let mut response = request.send_body(body.to_owned()).await.ok()?;
        let closes = response.headers().get("connection").is_some_and(|value| value == "close");
        let text = String::from_utf8_lossy(&response.body().await.ok()?).into_owned();
        Some(Answer { status: response.status().as_u16(), closes, text })
    }

    /// Sends one submission under this key, once.
    pub async fn post_submission(&self, key: &str, source: &str) -> Answer {
        let body = json!({"problem_id": "p", "user_id": "u", "request": crate::journey::request(source)}).to_string();
        let headers = [("Idempotency-Key", key), ("Content-Type", "application/json")];
        self.call("POST", "/v1/submissions", &headers, &body).await.unwrap()
    }

    /// Submits one under this key and returns its id.
    pub async fn submit(&self, key: &str, source: &str) -> String {
        let answer = self.post_submission(key, source).await;
        assert_eq!(answer.status, 202, "{answer:?}");
        let answer: Value = serde_json::from_str(&answer.text).unwrap();
        answer["id"].as_str().unwrap().to_owned()
    }

    /// Another command of the program, with only the service's environment.
    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_judge-relay"));
        command.args(arguments).env_clear().envs(self.variables.clone()).stdin(Stdio::null());
        command
    }

    /// The most resident memory that it has had.
    pub fn peak_memory_mib(&self) -> u64 {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.process.id())).unwrap();
        status.split_once("VmHWM:").unwrap().1.split_whitespace().next().unwrap().parse::<u64>().unwrap() / 1024
    }

    /// Asks it to end.
    pub fn terminate(&self) {
        kill_process(Pid::from_child(&self.process), Signal::TERM).unwrap();
    }

    /// Waits for its end.
    pub async fn ended(&mut self) -> ExitStatus {
        let wait = Wait::new();
        loop {
            if let Some(status) = self.process.try_wait().unwrap() {
                return status;
            }
            wait.pause(format!("it does not end: {}", self.log())).await;
        }
    }

    /// Everything that it has written so far.
    pub fn log(&self) -> String {
        String::from_utf8_lossy(&std::fs::read(&self.log).unwrap()).into_owned()
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        self.process.kill().ok();
        self.process.wait().ok();
        std::fs::remove_file(&self.log).ok();
    }
}
