//! A started command, and the removal of all that it leaves behind.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Child;

use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use tempfile::TempDir;
use tokio::runtime::Handle;

use super::cgroup::Cgroup;
use super::{Isolation, WRITABLE};

/// Dropping it ends all processes of the command, and then deletes its files.
pub struct Running {
    pub watcher: Watcher,
    pub resources: Resources,
}

pub struct Watcher {
    /// The watcher, or bubblewrap around it.
    pub process: Child,
    pub isolation: Isolation,
}

impl Drop for Watcher {
    fn drop(&mut self) {
        let id = Pid::from_child(&self.process);
        if self.isolation == Isolation::Bubblewrap {
            // The whole group, because the child of a bubblewrap that is just starting would wait for it forever.
            kill_process_group(id, Signal::KILL).unwrap_or(());
        } else {
            // The watcher must live to end its descendants. If it is suspended, the wait must not hang.
            kill_process(id, Signal::TERM).and_then(|()| kill_process(id, Signal::CONT)).unwrap_or(());
        }
        drop(self.process.wait());
    }
}

/// What a command has on the host. A program decides how long the removal takes, so that runs on another thread.
pub struct Resources {
    folder: TempDir,
    pub cgroup: Option<Cgroup>,
}

impl Resources {
    pub fn new(mut folder: TempDir, cgroup: Option<Cgroup>) -> Resources {
        folder.disable_cleanup(true);
        Resources { folder, cgroup }
    }

    /// See [`Launch::folder`](super::launch::Launch::folder).
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }
}

impl Drop for Resources {
    fn drop(&mut self) {
        let cgroup = self.cgroup.take();
        let folder = self.folder().to_owned();
        let remove = move || {
            drop(cgroup);
            if fs::remove_dir_all(&folder).is_err() {
                make_writable(&folder);
                drop(fs::remove_dir_all(&folder));
            }
        };
        match Handle::try_current() {
            Ok(runtime) => drop(runtime.spawn_blocking(remove)),
            Err(_) => remove(),
        }
    }
}

/// A program may have made folders without permissions. Files keep theirs, because they may be links to cached ones.
fn make_writable(top: &Path) {
    let mut folders = vec![top.to_owned()];
    while let Some(folder) = folders.pop() {
        drop(fs::set_permissions(&folder, fs::Permissions::from_mode(WRITABLE)));
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                folders.push(entry.path());
            }
        }
    }
}
