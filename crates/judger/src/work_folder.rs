//! The judger's private folder. It is locked while its process lives, so the next judger can delete what a killed one left.

use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt};
use std::path::Path;

use tempfile::TempDir;

/// Written once the folder is locked. A folder without it may be just coming into use.
const MARK: &str = "was-locked";

/// Only this user can enter it. Dropping it deletes it.
pub struct WorkFolder {
    folder: TempDir,
    _lock: File,
}

impl WorkFolder {
    /// How the name of each such folder begins.
    pub const PREFIX: &str = "judge-relay-judger-";

    /// For a judger that runs by itself.
    pub fn new(parent: &Path) -> io::Result<WorkFolder> {
        WorkFolder::of_installation(parent, None)
    }

    /// `data` is the folder of `up`. Only the leftovers of the same installation are deleted.
    pub fn of_installation(parent: &Path, data: Option<&Path>) -> io::Result<WorkFolder> {
        let mark = match data.and_then(|data| data.metadata().ok()) {
            // The inode stays the same when the folder is renamed, or named by a link.
            Some(data) => format!("{MARK}-by-{}", data.ino()),
            None => MARK.to_owned(),
        };
        for entry in fs::read_dir(parent)?.flatten() {
            let is_marked =
                entry.file_name().to_string_lossy().starts_with(Self::PREFIX) && entry.path().join(&mark).exists();
            if is_marked && File::open(entry.path()).is_ok_and(|folder| folder.try_lock().is_ok()) {
                drop(fs::remove_dir_all(entry.path()));
            }
        }
        let private = Permissions::from_mode(0o700);
        let folder = tempfile::Builder::new().prefix(Self::PREFIX).permissions(private).tempdir_in(parent)?;
        let lock = File::open(folder.path())?;
        lock.lock()?;
        File::create(folder.path().join(&mark))?;
        Ok(WorkFolder { folder, _lock: lock })
    }

    pub fn path(&self) -> &Path {
        self.folder.path()
    }
}

/// Makes the folder again if a cleaner of temporary files has deleted it. Another user must not have taken its name.
pub fn restore(folder: &Path) -> io::Result<()> {
    match folder.symlink_metadata() {
        Err(_) => fs::DirBuilder::new().recursive(true).mode(0o700).create(folder),
        Ok(found) if found.is_dir() && found.uid() == rustix::process::geteuid().as_raw() => Ok(()),
        Ok(_) => Err(io::Error::other(format!("{} now belongs to another user; restart the judger", folder.display()))),
    }
}
