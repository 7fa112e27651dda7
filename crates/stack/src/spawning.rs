//! Where processes are started that must end with this one. It neither watches nor stops them.

use std::io;
use std::process::{Child, Command};
use std::sync::mpsc;
use std::thread::{self, JoinHandle};

type Request = (Command, mpsc::Sender<io::Result<Child>>);

/// A thread that lives as long as the processes that it spawns. The kernel's "signal me when my parent dies"
/// means the parent *thread*: spawned from a test's or a runtime's own thread, they would end with that thread.
pub struct SpawningThread {
    requests: Option<mpsc::Sender<Request>>,
    thread: Option<JoinHandle<()>>,
}

impl SpawningThread {
    /// Starts the thread under this name.
    pub fn start(name: &str) -> io::Result<Self> {
        let (requests, received) = mpsc::channel::<Request>();
        let thread = thread::Builder::new().name(name.to_owned()).spawn(move || {
            for (mut command, answer) in received {
                // A drill has a sandbox in this process, whose files the child must not inherit.
                let child = judge_relay_judger::children::spawn(&mut command, Vec::new());
                // If the caller is gone, the child has no owner.
                if let Err(mpsc::SendError(Ok(mut orphan))) = answer.send(child) {
                    orphan.kill().ok();
                    orphan.wait().ok();
                }
            }
        })?;
        Ok(Self { requests: Some(requests), thread: Some(thread) })
    }

    /// Starts a process from the thread.
    pub fn spawn(&self, command: Command) -> io::Result<Child> {
        let gone = || io::Error::other("the thread that starts processes has ended");
        let (answer, answered) = mpsc::channel();
        self.requests.as_ref().ok_or_else(gone)?.send((command, answer)).map_err(|_| gone())?;
        answered.recv().map_err(|_| gone())?
    }
}

impl Drop for SpawningThread {
    fn drop(&mut self) {
        self.requests = None;
        if let Some(thread) = self.thread.take() {
            thread.join().ok();
        }
    }
}
