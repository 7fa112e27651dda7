//! The folder into which a download is unpacked. Its process locks it, so one without a lock is left from a crash.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::{env, io};

use tempfile::TempDir;

const PREFIX: &str = "judge-relay-grading-";

/// It is removed when it is dropped.
pub(super) struct TemporaryFolder {
    folder: TempDir,
    _lock: File,
}

impl TemporaryFolder {
    pub fn create() -> io::Result<TemporaryFolder> {
        let folder = tempfile::Builder::new().prefix(PREFIX).permissions(Permissions::from_mode(0o700)).tempdir()?;
        let lock = File::open(&folder)?;
        // Where folders cannot be locked, `remove_abandoned` gets no lock either.
        lock.try_lock().ok();
        Ok(TemporaryFolder { folder, _lock: lock })
    }

    pub fn path(&self) -> &Path {
        self.folder.path()
    }
}

/// Removes the folders of killed processes. Errors are ignored, because a folder may be another user's.
pub fn remove_abandoned() {
    for entry in fs::read_dir(env::temp_dir()).into_iter().flatten().flatten() {
        if entry.file_name().to_string_lossy().starts_with(PREFIX) {
            remove_if_abandoned(&entry.path()).ok();
        }
    }
}

fn remove_if_abandoned(folder: &Path) -> io::Result<()> {
    // An empty folder may be so new that it is not locked yet.
    if fs::read_dir(folder)?.next().is_some() && File::open(folder)?.try_lock().is_ok() {
        fs::remove_dir_all(folder)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_unlocked_folder_is_removed() {
        let TemporaryFolder { folder, _lock: lock } = TemporaryFolder::create().unwrap();
        fs::write(folder.path().join("a.py"), "").unwrap();
        remove_abandoned();
        assert!(folder.path().exists());
        drop(lock);
        remove_abandoned();
        assert!(!folder.path().exists());
    }
}
