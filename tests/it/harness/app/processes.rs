//! The service as `judge-relay serve` processes, each with its log in a file.

use std::cell::RefCell;
use std::fs::File;
use std::ops::Deref;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};

use judge_relay_lab::variables::ADMIN_TOKEN;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use tempfile::{NamedTempFile, TempPath};

use super::http::exchange;
use super::{Answer, Builder, TestApp, Variables, value_of};
use crate::harness::wait::Wait;

/// Not a variable of the service: [`start`] applies it.
const OPEN_FILES: &str = "TEST_OPEN_FILES";

/// It dereferences to the first replica, since most tests have only one.
pub struct Processes {
    pub replicas: Vec<ServeProcess>,
}

impl Deref for Processes {
    type Target = ServeProcess;

    fn deref(&self) -> &ServeProcess {
        &self.replicas[0]
    }
}

impl Builder {
    /// Gives the processes this hard limit on open files.
    pub fn open_files(self, limit: usize) -> Builder {
        self.variable(OPEN_FILES, &limit.to_string())
    }

    /// Starts the processes, and returns when all are ready.
    pub async fn serve(self) -> TestApp<Processes> {
        let app = self.spawn().await;
        for replica in &app.replicas {
            replica.until_ready().await;
        }
        app.until_judger_is_known().await;
        app
    }

    /// Starts the processes, and does not wait for them.
    pub async fn spawn(self) -> TestApp<Processes> {
        let count = self.replicas;
        let app = self.without_actors().await;
        let mut replicas = vec![ServeProcess::spawn(app.variables.clone())];
        replicas.extend((1..count).map(|_| ServeProcess::spawn(app.replica_variables(&[]))));
        app.with(Processes { replicas })
    }
}

impl TestApp<Processes> {
    /// Sends one submission under this key, once.
    pub async fn post_submission(&self, key: &str, source: &str) -> Answer {
        let body = json!({"problem_id": "p", "user_id": "u", "request": crate::delivery::journey::request(source)});
        self.post("/v1/submissions", ADMIN_TOKEN, key, &body).await
    }

    /// Submits one under this key and returns its id.
    pub async fn submit(&self, key: &str, source: &str) -> String {
        self.post_submission(key, source).await.json_with(202)["id"].as_str().unwrap().to_owned()
    }
}

/// One replica. It is killed when dropped.
pub struct ServeProcess {
    child: RefCell<Child>,
    variables: Variables,
    log: TempPath,
}

impl ServeProcess {
    pub fn spawn(variables: Variables) -> ServeProcess {
        let log = NamedTempFile::with_prefix("judge-relay-test-").unwrap().into_temp_path();
        ServeProcess { child: RefCell::new(start(&variables, &log)), variables, log }
    }

    pub async fn until_ready(&self) {
        let url = format!("http://{}/readyz", value_of(&self.variables, "JUDGE_RELAY_LISTEN"));
        let wait = Wait::new();
        while !matches!(exchange("GET", &url, &[], &[]).await, Ok(Answer { status: 200, .. })) {
            assert_eq!(self.exit_status(), None, "it ended before it was ready: {}", self.log());
            wait.pause(format!("not ready: {}", self.log())).await;
        }
    }

    /// Asks it to end, as an orchestrator does.
    pub fn terminate(&self) {
        kill_process(Pid::from_child(&self.child.borrow()), Signal::TERM).unwrap();
    }

    /// Waits for its end.
    pub async fn ended(&self) -> ExitStatus {
        let wait = Wait::new();
        loop {
            if let Some(status) = self.exit_status() {
                return status;
            }
            wait.pause(format!("it does not end: {}", self.log())).await;
        }
    }

    /// Asks it to end, and returns its exit code.
    pub async fn drain(&self) -> Option<i32> {
        self.terminate();
        self.ended().await.code()
    }

    /// Drains it, starts it again at the same address, and waits until it is ready.
    pub async fn restart(&self) {
        self.drain().await;
        self.start_again().await;
    }

    /// For a process that has ended.
    pub async fn start_again(&self) {
        *self.child.borrow_mut() = start(&self.variables, &self.log);
        self.until_ready().await;
    }

    /// Ends it with SIGKILL.
    pub fn kill(&self) {
        let mut child = self.child.borrow_mut();
        child.kill().ok();
        child.wait().ok();
    }

    /// Everything that it has written so far.
    pub fn log(&self) -> String {
        String::from_utf8_lossy(&std::fs::read(&self.log).unwrap()).into_owned()
    }

    /// The most resident memory that it has had.
    pub fn peak_memory_mib(&self) -> u64 {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.child.borrow().id())).unwrap();
        status.split_once("VmHWM:").unwrap().1.split_whitespace().next().unwrap().parse::<u64>().unwrap() / 1024
    }

    fn exit_status(&self) -> Option<ExitStatus> {
        self.child.borrow_mut().try_wait().unwrap()
    }
}

impl Drop for ServeProcess {
    fn drop(&mut self) {
        self.kill();
    }
}

fn start(variables: &Variables, log: &Path) -> Child {
    let log = File::options().append(true).open(log).unwrap();
    let program = env!("CARGO_BIN_EXE_judge-relay");
    let mut command = Command::new(program);
    if let Some((_, limit)) = variables.iter().find(|(name, _)| *name == OPEN_FILES) {
        command = Command::new("prlimit");
        command.arg(format!("--nofile={limit}")).arg(program);
    }
    // A container that runs the tests must not name the replica.
    command.arg("serve").env_remove("HOSTNAME").envs(variables.clone());
    command.stdin(Stdio::null()).stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap()
}
