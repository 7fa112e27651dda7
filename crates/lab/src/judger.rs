//! `judge-relay judger` as a child process on loopback, with the keys of [`crate::variables`].

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{bail, ensure};
use judge_relay_fake_controller::Config as FakeConfig;
use tempfile::TempDir;

use crate::ports::free_port;
use crate::probe::is_ready;
use crate::replica::Replica;
use crate::spawning::SpawningThread;

/// Long enough for the tests of all languages on a busy machine.
const READY_LIMIT: Duration = Duration::from_secs(120);
const LOOK_EVERY: Duration = Duration::from_millis(50);
/// Then it is killed.
const END_LIMIT: Duration = Duration::from_secs(2);
/// Lines of the log that an error quotes.
const QUOTED_LINES: usize = 6;

/// A judger that ends with its handle, and with this process however that ends.
pub struct PrivateJudger {
    process: Replica,
    address: SocketAddr,
    log: PathBuf,
    _directory: TempDir,
}

impl PrivateJudger {
    /// Starts `program judger` with these further options, and does not wait for it. Without `logs`, its log is deleted with it.
    pub fn start(program: PathBuf, options: &[&str], logs: Option<&Path>) -> anyhow::Result<PrivateJudger> {
        PrivateJudger::start_with(program, options, Vec::new(), logs)
    }

    /// Like [`start`](Self::start), with further variables. Its keys and its address are always its own.
    pub fn start_with(
        program: PathBuf,
        options: &[&str],
        variables: Vec<(String, String)>,
        logs: Option<&Path>,
    ) -> anyhow::Result<PrivateJudger> {
        PrivateJudger::start_command(program, &[&["judger"], options].concat(), variables, logs)
    }

    /// Like [`start_with`](Self::start_with), for any command that becomes a judger.
    pub(crate) fn start_command(
        program: PathBuf,
        arguments: &[&str],
        mut variables: Vec<(String, String)>,
        logs: Option<&Path>,
    ) -> anyhow::Result<PrivateJudger> {
        let directory = tempfile::Builder::new().prefix("judge-relay-judger-").tempdir()?;
        let address = SocketAddr::from(([127, 0, 0, 1], free_port()?));
        let own = [
            ("HENG_AK", FakeConfig::ACCESS_KEY),
            ("HENG_SK", FakeConfig::SECRET_KEY),
            ("JUDGER_LISTEN", &address.to_string()),
        ]
        .map(|(name, value)| (name.to_owned(), value.to_owned()));
        // Of two variables with one name, the later wins.
        variables.insert(0, ("JUDGER_WORK_DIR".to_owned(), directory.path().to_string_lossy().into_owned()));
        if let Ok(isolation) = std::env::var("JUDGER_ISOLATION") {
            variables.insert(0, ("JUDGER_ISOLATION".to_owned(), isolation));
        }
        variables.extend(own);
        let (spawner, log) = (SpawningThread::start("judger")?, logs.unwrap_or(directory.path()).join("judger.log"));
        let name = "the judger".to_owned();
        let mut process =
            Replica::of_command(name, Some(program), arguments, variables, Arc::new(spawner), log.clone());
        process.start()?;
        Ok(PrivateJudger { process, address, log, _directory: directory })
    }

    /// `None` while it is dead.
    pub fn process_id(&self) -> Option<u32> {
        self.process.process_id()
    }

    /// Where it listens.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The value for `HENG_BASE_URL`.
    pub fn base_url(&self) -> String {
        format!("http://{}/c/v1", self.address)
    }

    /// Waits until it answers, whatever its sandboxes do. Errors quote its log.
    pub async fn until_listening(&mut self) -> anyhow::Result<()> {
        self.until(|_| true).await
    }

    /// Waits until a sandbox has ended the tests of its languages. Errors quote its log.
    pub async fn until_ready(&mut self) -> anyhow::Result<()> {
        self.until(|is_ready| is_ready).await
    }

    async fn until(&mut self, is_enough: fn(bool) -> bool) -> anyhow::Result<()> {
        let deadline = Instant::now() + READY_LIMIT;
        while !is_ready(self.address).await.is_ok_and(is_enough) {
            self.check_running()?;
            ensure!(Instant::now() < deadline, "the judger is not ready after {READY_LIMIT:?}\n{}", self.log_tail());
            tokio::time::sleep(LOOK_EVERY).await;
        }
        Ok(())
    }

    /// Errors: it has ended by itself.
    pub fn check_running(&mut self) -> anyhow::Result<()> {
        match self.process.unexpected_exit() {
            Some(exit) => bail!("{exit}\n{}", self.log_tail()),
            None => Ok(()),
        }
    }

    /// Ends it with SIGKILL.
    pub fn kill(&mut self) -> std::io::Result<()> {
        self.process.kill()
    }

    /// Suspends it with SIGSTOP.
    pub fn freeze(&self) -> std::io::Result<()> {
        self.process.freeze()
    }

    /// Resumes it.
    pub fn thaw(&self) -> std::io::Result<()> {
        self.process.thaw()
    }

    /// Ends it with SIGTERM. Errors: it did not end in time, or not with 0.
    pub async fn terminate(&mut self) -> anyhow::Result<()> {
        self.process.terminate().await
    }

    /// Sets a variable for its next start.
    pub fn set_variable(&mut self, name: &str, value: &str) {
        self.process.set(name, Some(value.to_owned()));
    }

    /// Starts it again at the same address, and does not wait for it.
    pub fn start_again(&mut self) -> anyhow::Result<()> {
        self.process.start_if_dead()
    }

    fn log_tail(&self) -> String {
        let log = std::fs::read_to_string(&self.log).unwrap_or_default();
        let lines: Vec<&str> = log.lines().collect();
        lines[lines.len().saturating_sub(QUOTED_LINES)..].join("\n")
    }
}

impl Drop for PrivateJudger {
    /// Only a judger that ends by itself deletes its files in a go-judge.
    fn drop(&mut self) {
        self.process.ask_to_end(END_LIMIT);
    }
}
