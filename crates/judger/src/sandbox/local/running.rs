//! A started sandbox, and the removal of all that it leaves behind.

use std::net::Shutdown;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStderr};
use std::time::Duration;
use std::{fs, io, mem, thread};

use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use tempfile::TempDir;
use tokio::runtime::Handle;

use super::cgroup::Cgroup;
use super::launch::INPUT_FOLDER;
use super::user::User;
use super::{Isolation, WRITABLE};

/// bubblewrap gets ten seconds to end by itself.
const EXIT_TRIES: u32 = 2000;
const EXIT_PAUSE: Duration = Duration::from_millis(5);

/// Dropping it ends all processes of the command, and then deletes its files.
pub struct Running {
    /// The pipe with the watcher's report. The watcher ends the command once this is closed.
    pub report: Option<ChildStderr>,
    /// The watcher waits on this socket for a request, and ends once it is closed.
    pub requests: UnixStream,
    /// See [`Launch::folder`](super::launch::Launch::folder).
    pub folder: PathBuf,
    /// Of the present run.
    pub cgroup: Option<Cgroup>,
    /// `None` for the judger's user.
    pub user: Option<User>,
    /// The watcher, or bubblewrap around it.
    process: Option<Child>,
    isolation: Isolation,
}

impl Running {
    pub fn new(
        mut process: Child,
        requests: UnixStream,
        isolation: Isolation,
        folder: TempDir,
        user: Option<User>,
    ) -> Running {
        let report = process.stderr.take();
        Running { report, requests, folder: folder.keep(), cgroup: None, user, process: Some(process), isolation }
    }

    pub fn is_alive(&mut self) -> bool {
        self.process.as_mut().is_some_and(|process| matches!(process.try_wait(), Ok(None)))
    }

    /// Removes the cgroup of a run that has ended, and the files of its descriptors.
    pub fn clear(&mut self, descriptors: usize) -> io::Result<()> {
        if let Some(cgroup) = self.cgroup.take() {
            in_background(move || drop(cgroup));
        }
        for name in (0..descriptors).map(|number| number.to_string()) {
            for path in [self.folder.join(INPUT_FOLDER).join(&name), self.folder.join(&name)] {
                match fs::remove_file(path) {
                    Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                    _ => {}
                }
            }
        }
        Ok(())
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.report = None;
        drop(self.requests.shutdown(Shutdown::Both));
        let bubblewrap = self.process.take_if(|_| self.isolation == Isolation::Bubblewrap);
        if let Some(watcher) = self.process.take() {
            end_watcher(watcher);
        }
        let cgroup = self.cgroup.take();
        let folder = mem::take(&mut self.folder);
        // A program decides how long this takes, so it runs on another thread.
        in_background(move || {
            if let Some(bubblewrap) = bubblewrap {
                await_bubblewrap(bubblewrap);
            }
            drop(cgroup);
            if fs::remove_dir_all(&folder).is_err() {
                make_writable(&folder);
                drop(fs::remove_dir_all(&folder));
            }
        });
    }
}

fn in_background(work: impl FnOnce() + Send + 'static) {
    match Handle::try_current() {
        Ok(runtime) => drop(runtime.spawn_blocking(work)),
        Err(_) => work(),
    }
}

/// The watcher must live to end its descendants. If it is suspended, the wait must not hang.
fn end_watcher(mut watcher: Child) {
    let id = Pid::from_child(&watcher);
    kill_process(id, Signal::TERM).and_then(|()| kill_process(id, Signal::CONT)).unwrap_or(());
    drop(watcher.wait());
}

/// bubblewrap must live to reap the watcher, which would stay a zombie in a container without an init.
fn await_bubblewrap(mut bubblewrap: Child) {
    for _ in 0..EXIT_TRIES {
        if !matches!(bubblewrap.try_wait(), Ok(None)) {
            return;
        }
        thread::sleep(EXIT_PAUSE);
    }
    // The whole group, because the child of a bubblewrap that is just starting would wait for it forever.
    kill_process_group(Pid::from_child(&bubblewrap), Signal::KILL).unwrap_or(());
    drop(bubblewrap.wait());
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
