//! Keeps the sandboxes that a program has left as new, for its next cases. A new one costs more than a tiny case.
//!
//! The watcher decides whether its sandbox is as new: see `watcher/snapshot.h`.
//!
//! Compilers and the problem's own programs always get a new sandbox. So does every case if the problem has a manager,
//! uses multiple passes, or needs named or included files at run time, or if the `system_call_filter` protection is
//! missing.
//!
//! A sandbox is replaced as soon as a case hits a limit or leaves something behind, such as a process or a modified
//! file.

use std::cell::RefCell;

use super::running::Running;
use crate::sandbox::{Command, Limits};

/// The sandboxes of one job that wait for its next case. Dropping this ends them.
#[derive(Default)]
pub struct IdleSandboxes(RefCell<Vec<(Layout, Running)>>);

/// What is fixed when a sandbox starts. Only the descriptors may differ between its runs.
#[derive(PartialEq)]
pub(super) struct Layout {
    arguments: Vec<String>,
    environment: Vec<String>,
    /// By name, the id of each file.
    files: Vec<(String, String)>,
    limits: Limits,
}

impl Layout {
    /// `None` if the command needs a sandbox of its own. The watcher does not compare the contents of files.
    pub fn of(command: &Command<'_>) -> Option<Layout> {
        let has_writable_file = command.may_change_files || command.kept_file.is_some();
        let files = command.files.iter().chain(&command.large_file);
        (command.idle_sandboxes.is_some() && !has_writable_file).then(|| Layout {
            arguments: command.arguments.clone(),
            environment: command.environment.to_vec(),
            files: files.map(|(name, file)| ((*name).to_owned(), file.id.clone())).collect(),
            limits: command.limits,
        })
    }
}

impl IdleSandboxes {
    /// Ends a sandbox that does not suit, so that a job never has more of them than it had running cases.
    pub(super) fn take(&self, command: &Command<'_>) -> Option<Running> {
        let (layout, mut running) = self.0.borrow_mut().pop()?;
        (Layout::of(command) == Some(layout) && running.is_alive()).then_some(running)
    }

    /// The watcher must have said that it is ready.
    pub(super) fn keep(&self, command: &Command<'_>, mut running: Running) {
        if let Some(layout) = Layout::of(command)
            && running.clear(command.descriptors.len()).is_ok()
        {
            self.0.borrow_mut().push((layout, running));
        }
    }
}
