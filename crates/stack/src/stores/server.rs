//! One server process of a private store: started, waited for, stopped, killed, started again.
//! Not PostgreSQL or Redis: those say which command to run and when it is ready.

use std::fs::{self, File, OpenOptions};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};
use std::{io, thread};

use rustix::process::{Pid, Signal, kill_process};

use super::address::Address;
use super::directory::StoreDirectory;
use super::lasting_log::LastingLog;
use super::programs::Account;
use super::{Listen, PrivateStoreError, StoreOptions};
use crate::spawning::SpawningThread;

/// How long a server may take until it answers. Crash recovery on a loaded machine takes seconds.
const READY_LIMIT: Duration = Duration::from_secs(60);
/// How long an orderly stop may take before the server is killed.
const STOP_LIMIT: Duration = Duration::from_secs(10);
/// The polling interval while a process starts or exits.
const LOOK_EVERY: Duration = Duration::from_millis(5);
/// How often the first start tries another port when it fails.
const PORT_ATTEMPTS: u32 = 5;
const LOG: &str = "server.log";
/// The log lines that an error repeats.
const LOG_TAIL_LINES: usize = 12;

/// A server's process, its private directory and its address.
pub(super) struct Server {
    pub(super) program: &'static str,
    pub(super) account: Option<Account>,
    pub(super) address: Address,
    child: Option<Child>,
    is_frozen: bool,
    spawner: SpawningThread,
    // Last: fields are dropped in this order, and the directory must outlive the process.
    pub(super) directory: StoreDirectory,
}

impl Server {
    /// Makes the directory and chooses the address. Nothing runs yet.
    pub(super) fn prepare(program: &'static str, options: &StoreOptions) -> Result<Self, PrivateStoreError> {
        let account = Account::for_servers();
        let directory = match &options.lasting {
            Some(path) => StoreDirectory::lasting(path, account)?,
            None => StoreDirectory::create(account)?,
        };
        let address =
            Address::choose(options.listen, directory.path()).map_err(process_error("choose a port for", program))?;
        let spawner = SpawningThread::start("private store").map_err(process_error("start the thread of", program))?;
        Ok(Self { program, account, address, child: None, is_frozen: false, spawner, directory })
    }

    /// Prepares another server of the same program, with the same password.
    pub(super) fn prepare_peer(&self, listen: Listen) -> Result<Self, PrivateStoreError> {
        let mut peer = Self::prepare(self.program, &StoreOptions::disposable().listen(listen))?;
        if let (Address::Loopback { password, .. }, Address::Loopback { password: own, .. }) =
            (&mut peer.address, &self.address)
        {
            password.clone_from(own);
        }
        Ok(peer)
    }

    /// The first launch: on a port that somebody took meanwhile it tries again with another.
    pub(super) fn launch_first(
        &mut self,
        command: impl Fn(&Self) -> Result<Command, PrivateStoreError>,
        is_ready: impl Fn(&Self, u32) -> bool,
    ) -> Result<(), PrivateStoreError> {
        let mut attempts = PORT_ATTEMPTS;
        loop {
            attempts -= 1;
            match self.launch(&command, &is_ready) {
                Err(PrivateStoreError::Ended { .. }) if attempts > 0 && self.take_another_port()? => {}
                launched => return launched,
            }
        }
    }

    /// Starts the server and returns when it is ready. Does nothing if it runs.
    pub(super) fn launch(
        &mut self,
        command: impl Fn(&Self) -> Result<Command, PrivateStoreError>,
        is_ready: impl Fn(&Self, u32) -> bool,
    ) -> Result<(), PrivateStoreError> {
        if self.runs() {
            return Ok(());
        }
        let mut command = command(self)?;
        let log = self.directory.is_lasting().then(|| self.copy_output(&mut command)).transpose()?;
        let child = self.spawn(command)?;
        let id = child.id();
        self.child = Some(child);
        let deadline = Instant::now() + READY_LIMIT;
        while !is_ready(self, id) {
            if let Some(status) = self.ended()? {
                self.child = None;
                if let Some(log) = log {
                    log.finish();
                }
                return Err(PrivateStoreError::Ended { program: self.program, status, log_tail: self.log_tail() });
            }
            // The recovery of lasting data may take any time, and a kill would only make it begin again.
            if Instant::now() > deadline && !self.directory.is_lasting() {
                self.kill()?;
                let (program, log_tail) = (self.program, self.log_tail());
                return Err(PrivateStoreError::NotReady { program, limit: READY_LIMIT, log_tail });
            }
            thread::sleep(LOOK_EVERY);
        }
        Ok(())
    }

    /// Runs a command that ends by itself, such as `initdb`.
    pub(super) fn run_to_end(&self, mut command: Command) -> Result<(), PrivateStoreError> {
        command.stdout(Stdio::null());
        let status = self.spawn(command)?.wait().map_err(process_error("wait for", self.program))?;
        if status.success() {
            return Ok(());
        }
        Err(PrivateStoreError::Ended { program: self.program, status, log_tail: self.log_tail() })
    }

    /// The process id while the server runs.
    pub(super) fn id(&self) -> Option<u32> {
        self.child.as_ref().map(Child::id)
    }

    /// Whether the server was started and has not ended.
    pub(super) fn runs(&mut self) -> bool {
        if matches!(self.ended(), Ok(Some(_))) {
            // Its process id is free now, and must get no signal.
            self.child = None;
        }
        self.child.is_some()
    }

    /// Sends a signal that does not end the server.
    pub(super) fn signal(&self, signal: Signal) -> Result<(), PrivateStoreError> {
        let failed = process_error("signal", self.program);
        let child = self.child.as_ref().ok_or_else(|| failed(io::Error::other("it does not run")))?;
        kill_process(Pid::from_child(child), signal).map_err(|source| failed(source.into()))
    }

    /// Suspends the server and its workers until it is stopped or killed.
    pub(super) fn freeze(&mut self) -> Result<(), PrivateStoreError> {
        self.signal(Signal::STOP)?;
        self.is_frozen = true;
        self.signal_workers(Signal::STOP);
        Ok(())
    }

    fn signal_workers(&self, signal: Signal) {
        for worker in self.id().map(workers_of).unwrap_or_default() {
            // It may have ended meanwhile.
            kill_process(worker, signal).ok();
        }
    }

    /// Asks the server to end with `signal`, and kills it if it does not.
    pub(super) fn stop(&mut self, signal: Signal) -> Result<(), PrivateStoreError> {
        let Some(child) = &self.child else { return Ok(()) };
        if std::mem::take(&mut self.is_frozen) {
            self.signal_workers(Signal::CONT);
            self.signal(Signal::CONT)?;
        }
        // A child that ended by itself stays a zombie until it is waited for: its id cannot have been given away.
        kill_process(Pid::from_child(child), signal)
            .map_err(|source| process_error("stop", self.program)(source.into()))?;
        let deadline = Instant::now() + STOP_LIMIT;
        while self.ended()?.is_none() {
            if Instant::now() > deadline {
                return self.kill();
            }
            thread::sleep(LOOK_EVERY);
        }
        self.child = None;
        Ok(())
    }

    /// Ends the server and all its worker processes at once, as a machine's failure would.
    pub(super) fn kill(&mut self) -> Result<(), PrivateStoreError> {
        let Some(mut child) = self.child.take() else { return Ok(()) };
        let failed = process_error("kill", self.program);
        // While suspended, it starts no further worker between our list and its end. PostgreSQL's workers are in
        // process groups of their own and would continue for a moment, with their clients still connected.
        let workers = match kill_process(Pid::from_child(&child), Signal::STOP) {
            Ok(()) => workers_of(child.id()),
            Err(_) => Vec::new(),
        };
        child.kill().and_then(|()| child.wait().map(drop)).map_err(failed)?;
        for worker in &workers {
            // One that has ended meanwhile is what we want.
            kill_process(*worker, Signal::KILL).ok();
        }
        let deadline = Instant::now() + STOP_LIMIT;
        while workers.iter().any(|worker| is_running(*worker)) && Instant::now() < deadline {
            thread::sleep(LOOK_EVERY);
        }
        Ok(())
    }

    fn take_another_port(&mut self) -> Result<bool, PrivateStoreError> {
        self.address.take_another_port().map_err(process_error("choose a port for", self.program))
    }

    fn ended(&mut self) -> Result<Option<ExitStatus>, PrivateStoreError> {
        let Some(child) = &mut self.child else { return Ok(None) };
        child.try_wait().map_err(process_error("wait for", self.program))
    }

    /// For a lasting store, which has no log file.
    fn copy_output(&self, command: &mut Command) -> Result<LastingLog, PrivateStoreError> {
        let failed = process_error("copy the log of", self.program);
        let (log, pipe) = LastingLog::start().map_err(&failed)?;
        command.stdout(pipe.try_clone().map_err(&failed)?).stderr(pipe);
        Ok(log)
    }

    fn spawn(&self, mut command: Command) -> Result<Child, PrivateStoreError> {
        if self.directory.is_lasting() {
            self.directory.pass_to(&mut command)?;
            command.current_dir("/");
        } else {
            let log =
                self.open_log().map_err(|source| PrivateStoreError::Directory { path: self.log_path(), source })?;
            command.current_dir(self.directory.path()).stdout(log.0).stderr(log.1);
        }
        command.stdin(Stdio::null());
        // A group of its own: Ctrl-C in the owner's terminal is the owner's to handle, and it stops the servers last.
        command.process_group(0);
        self.spawner.spawn(command).map_err(process_error("start", self.program))
    }

    fn log_path(&self) -> PathBuf {
        self.directory.path().join(LOG)
    }

    fn open_log(&self) -> io::Result<(File, File)> {
        let log = OpenOptions::new().create(true).append(true).open(self.log_path())?;
        Ok((log.try_clone()?, log))
    }

    fn log_tail(&self) -> String {
        if self.directory.is_lasting() {
            return "its messages are above".to_owned();
        }
        let log = fs::read(self.log_path()).unwrap_or_default();
        let log = String::from_utf8_lossy(&log);
        let lines: Vec<&str> = log.lines().collect();
        format!("the end of its log:\n{}", lines[lines.len().saturating_sub(LOG_TAIL_LINES)..].join("\n"))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // The stores stop in their own way first; what is still alive here recovers at its next start, if it has one.
        if let Err(error) = self.kill() {
            log::warn!("a private {} may still run: {error}", self.program);
        }
    }
}

fn process_error(verb: &'static str, program: &'static str) -> impl Fn(io::Error) -> PrivateStoreError {
    move |source| PrivateStoreError::Process { verb, program, source }
}

fn workers_of(id: u32) -> Vec<Pid> {
    let children = fs::read_to_string(format!("/proc/{id}/task/{id}/children")).unwrap_or_default();
    children.split_whitespace().filter_map(|child| Pid::from_raw(child.parse().ok()?)).collect()
}

/// Whether a process that is not our child is alive. A zombie that its parent has not collected is not.
pub(super) fn is_running(process: Pid) -> bool {
    let status = fs::read_to_string(format!("/proc/{}/stat", process.as_raw_pid())).unwrap_or_default();
    // The state follows the program's name, which is in parentheses and may contain some itself.
    let state = status.rsplit_once(") ").and_then(|(_, rest)| rest.chars().next());
    state.is_some_and(|state| state != 'Z' && state != 'X')
}
