//! The judger's private folder. It is locked while its process lives, so the next judger can delete what a killed one left.

use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use tempfile::TempDir;

const PREFIX: &str = "judge-relay-judger-";
/// Written once the folder is locked. A folder without it may be just coming into use.
const MARK: &str = "was-locked";

/// Only this user can enter it. Dropping it deletes it.
pub struct WorkFolder {
    folder: TempDir,
    _lock: File,
}

impl WorkFolder {
    pub fn new(parent: &Path) -> io::Result<WorkFolder> {
        for entry in fs::read_dir(parent)?.flatten() {
            let is_marked = entry.file_name().to_string_lossy().starts_with(PREFIX) && entry.path().join(MARK).exists();
            if is_marked && File::open(entry.path()).is_ok_and(|folder| folder.try_lock().is_ok()) {
                drop(fs::remove_dir_all(entry.path()));
            }
        }
        let private = Permissions::from_mode(0o700);
        let folder = tempfile::Builder::new().prefix(PREFIX).permissions(private).tempdir_in(parent)?;
        let lock = File::open(folder.path())?;
        lock.lock()?;
        File::create(folder.path().join(MARK))?;
        Ok(WorkFolder { folder, _lock: lock })
    }

    pub fn path(&self) -> &Path {
        self.folder.path()
    }
}
