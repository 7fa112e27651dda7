//! Starts, kills, stops and restarts one process of this program: a replica of the service, a judger or a sandbox.

use std::fs::OpenOptions;
use std::io;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::PathBuf;
use std::process::{Child, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, bail, ensure};
use rustix::process::{Pid, Signal, kill_process};

use super::spawning::SpawningThread;
use super::stores::ends_with_owner;

/// Longer than the service's own drain.
const DRAIN_LIMIT: Duration = Duration::from_secs(40);
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// The log filter: failures and the actors' reactions.
const LOG: &str = "warn,judge_relay=info";

/// A replica, which ends with its handle, and with this process however that ends.
pub struct Replica {
    /// For messages.
    name: String,
    /// None: this program.
    program: Option<PathBuf>,
    arguments: Vec<String>,
    variables: Vec<(String, String)>,
    spawner: Arc<SpawningThread>,
    /// None: this process's standard error.
    log: Option<PathBuf>,
    child: Option<Child>,
    started_at: SystemTime,
}

impl Replica {
    /// A replica that does not run yet. Its output is appended to `log`.
    pub fn new(number: usize, variables: Vec<(String, String)>, spawner: Arc<SpawningThread>, log: PathBuf) -> Replica {
        Replica::of_command(format!("replica {}", number + 1), None, &["serve"], variables, spawner, log)
    }

    /// The same for another command than `serve`.
    pub fn of_command(
        name: String,
        program: Option<PathBuf>,
        arguments: &[&str],
        variables: Vec<(String, String)>,
        spawner: Arc<SpawningThread>,
        log: impl Into<Option<PathBuf>>,
    ) -> Replica {
        let log = log.into();
        let arguments = arguments.iter().map(|argument| (*argument).to_owned()).collect();
        Replica { name, program, arguments, variables, spawner, log, child: None, started_at: SystemTime::now() }
    }

    /// Sets a variable from its next start on, or takes it back.
    pub fn set(&mut self, name: &str, value: Option<String>) {
        self.variables.retain(|(other, _)| other != name);
        self.variables.extend(value.map(|value| (name.to_owned(), value)));
    }

    /// Starts it, unless it runs.
    pub fn start_if_dead(&mut self) -> anyhow::Result<()> {
        if self.child.is_some() { Ok(()) } else { self.start() }
    }

    /// Waits until it has ended with SIGKILL, which it sends to itself. False: it did not in time. Errors: it ended in another way.
    pub async fn until_killed(&mut self, limit: Duration) -> anyhow::Result<bool> {
        let deadline = Instant::now() + limit;
        while Instant::now() < deadline {
            let Some(child) = &mut self.child else { return Ok(true) };
            if let Some(status) = child.try_wait()? {
                self.child = None;
                let is_kill = status.signal() == Some(Signal::KILL.as_raw());
                ensure!(is_kill, "{} was to die by SIGKILL and ended with {status}", self.name);
                return Ok(true);
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
        Ok(false)
    }

    /// Starts it. Errors: the system refuses, or a program is missing.
    pub fn start(&mut self) -> anyhow::Result<()> {
        let program = self.program.clone().map_or_else(std::env::current_exe, Ok);
        let program = program.context("this program's own path is unknown")?;
        let mut command = ends_with_owner(&program)?;
        command.args(&self.arguments).env("RUST_LOG", LOG).envs(self.variables.iter().cloned());
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(self.log()?);
        // Ctrl-C in the owner's terminal is the owner's to handle.
        command.process_group(0);
        self.started_at = SystemTime::now();
        self.child = Some(self.spawner.spawn(command).with_context(|| format!("{} cannot start", self.name))?);
        Ok(())
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Its process while it runs.
    pub fn process_id(&self) -> Option<u32> {
        self.child.as_ref().map(Child::id)
    }

    /// When it was started last; none while it does not run.
    pub fn running_since(&self) -> Option<SystemTime> {
        self.child.as_ref().map(|_| self.started_at)
    }

    /// Describes the exit if the replica has exited unexpectedly.
    pub fn unexpected_exit(&mut self) -> Option<String> {
        let status = self.child.as_mut()?.try_wait().ok()??;
        self.child = None;
        Some(format!("{} ended by itself: {status}", self.name))
    }

    /// Suspends it until [`Replica::thaw`]. Keep this below a minute, or its watchdog considers it stuck.
    pub fn freeze(&self) -> io::Result<()> {
        self.signal(Signal::STOP)
    }

    /// Resumes it.
    pub fn thaw(&self) -> io::Result<()> {
        self.signal(Signal::CONT)
    }

    fn signal(&self, signal: Signal) -> io::Result<()> {
        match &self.child {
            Some(child) => Ok(kill_process(Pid::from_child(child), signal)?),
            None => Ok(()),
        }
    }

    /// Ends it with SIGKILL.
    pub fn kill(&mut self) -> io::Result<()> {
        let Some(mut child) = self.child.take() else { return Ok(()) };
        child.kill()?;
        child.wait().map(drop)
    }

    /// Ends it with SIGTERM. Errors: it did not end in time, or not with 0.
    pub async fn terminate(&mut self) -> anyhow::Result<()> {
        let Some(child) = &mut self.child else { return Ok(()) };
        kill_process(Pid::from_child(child), Signal::TERM).map_err(io::Error::from)?;
        let deadline = Instant::now() + DRAIN_LIMIT;
        loop {
            if let Some(status) = child.try_wait()? {
                self.child = None;
                if status.success() {
                    return Ok(());
                }
                bail!("{} was asked to end and ended with {status}", self.name);
            }
            if Instant::now() > deadline {
                self.kill()?;
                bail!("{} did not end within {} s of SIGTERM", self.name, DRAIN_LIMIT.as_secs());
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    /// Sends SIGTERM, and blocks until it has ended or the time is up.
    pub fn ask_to_end(&mut self, limit: Duration) {
        let deadline = Instant::now() + limit;
        let is_asked = self.signal(Signal::TERM).is_ok();
        while is_asked && self.child.is_some() && self.unexpected_exit().is_none() && Instant::now() < deadline {
            std::thread::sleep(LOOK_EVERY);
        }
    }

    fn log(&self) -> anyhow::Result<Stdio> {
        let Some(path) = &self.log else { return Ok(Stdio::inherit()) };
        let log = OpenOptions::new().create(true).append(true).open(path);
        log.map(Stdio::from).with_context(|| format!("{} cannot be written", path.display()))
    }
}

impl Drop for Replica {
    fn drop(&mut self) {
        if let Err(error) = self.kill() {
            log::warn!("{} may still run: {error}", self.name);
        }
    }
}
