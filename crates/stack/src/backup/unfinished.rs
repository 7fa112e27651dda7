//! A private file that gets its name only when it is complete.

use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::path::Path;

use rustix::fs::{AtFlags, CWD, Mode, OFlags, linkat, open};
use tempfile::NamedTempFile;

const PREFIX: &str = ".judge-relay-unfinished-";

pub(super) enum Unfinished {
    /// The kernel deletes it however this process ends.
    Unnamed(File),
    /// For file systems without unnamed files, such as NFS. It is locked while this process lives, so the next backup
    /// can delete it afterwards.
    Hidden(NamedTempFile),
}

impl Unfinished {
    pub(super) fn create_in(folder: &Path) -> io::Result<Unfinished> {
        remove_abandoned(folder);
        if let Ok(unnamed) = open(folder, OFlags::TMPFILE | OFlags::RDWR | OFlags::CLOEXEC, Mode::RUSR | Mode::WUSR) {
            return Ok(Unfinished::Unnamed(unnamed.into()));
        }
        let hidden = tempfile::Builder::new().prefix(PREFIX).tempfile_in(folder)?;
        // Where locks fail, no file counts as abandoned.
        hidden.as_file().lock().ok();
        Ok(Unfinished::Hidden(hidden))
    }

    pub(super) fn file(&self) -> &File {
        match self {
            Unfinished::Unnamed(file) => file,
            Unfinished::Hidden(file) => file.as_file(),
        }
    }

    /// Fails if `path` exists.
    pub(super) fn finish(self, path: &Path) -> io::Result<()> {
        self.file().sync_all()?;
        match self {
            Unfinished::Unnamed(file) => {
                let descriptor = format!("/proc/self/fd/{}", file.as_raw_fd());
                Ok(linkat(CWD, descriptor, CWD, path, AtFlags::SYMLINK_FOLLOW)?)
            }
            Unfinished::Hidden(file) => Ok(file.persist_noclobber(path).map(drop)?),
        }
    }
}

fn remove_abandoned(folder: &Path) {
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        // An empty file may be about to get its lock.
        let is_abandoned = entry.file_name().to_string_lossy().starts_with(PREFIX)
            && entry.metadata().is_ok_and(|found| found.is_file() && found.len() > 0)
            && File::open(entry.path()).is_ok_and(|file| file.try_lock_shared().is_ok());
        if is_abandoned {
            fs::remove_file(entry.path()).ok();
        }
    }
}
