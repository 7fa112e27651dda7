//! Suspends a server, as on a hung machine: connections stay open and new ones are accepted, but nothing answers.

use rustix::process::{Pid, Signal, kill_process};

/// The processes that are held still. They continue when this is dropped.
pub struct Frozen(Vec<Pid>);

impl Frozen {
    /// Holds a server of this machine still, with the processes that it has started.
    pub fn server(id: u32) -> Frozen {
        let server = Pid::from_raw(id.cast_signed()).expect("a process");
        // The server first: held still, it starts no other one.
        kill_process(server, Signal::STOP).expect("the server runs");
        let workers =
            std::fs::read_to_string(format!("/proc/{id}/task/{id}/children")).expect("the server's processes");
        let workers = workers.split_whitespace().filter_map(|worker| Pid::from_raw(worker.parse().ok()?));
        let all: Vec<Pid> = std::iter::once(server).chain(workers).collect();
        for worker in &all {
            // One that has ended meanwhile answers nothing, either.
            kill_process(*worker, Signal::STOP).ok();
        }
        Frozen(all)
    }
}

impl Drop for Frozen {
    fn drop(&mut self) {
        for process in &self.0 {
            kill_process(*process, Signal::CONT).ok();
        }
    }
}
