//! The private directory of one store, and the removal of those that killed owners left behind.
//! Not the data's format: the servers fill it.
//!
//! A temporary directory holds a lock file that its owner keeps locked. The kernel drops the lock when the owner ends in any
//! way, so "can I lock it?" asks whether the owner is gone, which a process id in a file could not tell for sure.

use std::fs::{self, File, Permissions, TryLockError};
use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt, lchown};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};
use std::{env, io, thread};

use command_fds::{CommandFdExt, FdMapping};
use tempfile::TempDir;

use super::PrivateStoreError;
use super::programs::Account;

const PREFIX: &str = "judge-relay-store-";
const LOCK: &str = "owner.lock";
/// The file descriptor under which a server inherits its lasting directory.
const INHERITED: i32 = 3;
/// How long the workers of a killed server may take to end.
const UNUSED_LIMIT: Duration = Duration::from_secs(30);

/// A directory that only the servers' user enters.
pub(super) struct StoreDirectory {
    path: PathBuf,
    account: Option<Account>,
    /// Removes the directory on drop, and holds the owner's lock until then. None: the directory is lasting.
    temporary: Option<(TempDir, File)>,
}

impl StoreDirectory {
    /// Makes a directory of mode 0700 under the system's temporary directory, after sweeping abandoned ones.
    pub(super) fn create(account: Option<Account>) -> Result<Self, PrivateStoreError> {
        let parent = env::temp_dir();
        sweep(&parent, account);
        let failed = |source| PrivateStoreError::Directory { path: parent.clone(), source };
        let directory = tempfile::Builder::new()
            .prefix(PREFIX)
            .permissions(Permissions::from_mode(0o700))
            .tempdir_in(&parent)
            .map_err(failed)?;
        let lock = lock_as_owner(directory.path()).map_err(failed)?;
        give(directory.path(), account).map_err(failed)?;
        Ok(Self { path: directory.path().to_owned(), account, temporary: Some((directory, lock)) })
    }

    /// Uses a directory that stays, and makes it if it is missing.
    pub(super) fn lasting(path: &Path, account: Option<Account>) -> Result<Self, PrivateStoreError> {
        let failed = |source| PrivateStoreError::Directory { path: path.to_owned(), source };
        fs::DirBuilder::new().recursive(true).mode(0o700).create(path).map_err(failed)?;
        give(path, account).map_err(failed)?;
        Ok(Self { path: path.to_owned(), account, temporary: None })
    }

    pub(super) fn is_lasting(&self) -> bool {
        self.temporary.is_none()
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// The path to give to the server. A lasting directory is named by its inherited descriptor, because root's servers
    /// run as a user who may not enter the directories above it.
    pub(super) fn path_for_server(&self) -> PathBuf {
        if self.is_lasting() { format!("/proc/self/fd/{INHERITED}").into() } else { self.path.clone() }
    }

    /// Lets a command inherit the lasting directory. It stays locked until that process and all its workers have ended.
    pub(super) fn pass_to(&self, command: &mut Command) -> Result<(), PrivateStoreError> {
        let mapping = FdMapping { parent_fd: self.lock_when_unused()?.into(), child_fd: INHERITED };
        command.fd_mappings(vec![mapping]).map(drop).map_err(|collision| self.error(io::Error::other(collision)))
    }

    /// Waits until no process of an earlier start is left.
    pub(super) fn lock_when_unused(&self) -> Result<File, PrivateStoreError> {
        let directory = File::open(&self.path).map_err(|source| self.error(source))?;
        let deadline = Instant::now() + UNUSED_LIMIT;
        loop {
            match directory.try_lock() {
                Ok(()) => return Ok(directory),
                Err(TryLockError::Error(source)) => return Err(self.error(source)),
                Err(TryLockError::WouldBlock) if Instant::now() > deadline => {
                    let why = "processes of an earlier start still use it; find them with `fuser -v`, and end them";
                    return Err(self.error(io::Error::other(why)));
                }
                Err(TryLockError::WouldBlock) => thread::sleep(Duration::from_millis(20)),
            }
        }
    }

    pub(super) fn error(&self, source: io::Error) -> PrivateStoreError {
        PrivateStoreError::Directory { path: self.path.clone(), source }
    }

    /// Makes an empty directory inside, for the servers' user alone.
    pub(super) fn make_directory(&self, name: &str) -> Result<PathBuf, PrivateStoreError> {
        let path = self.path().join(name);
        let made = fs::DirBuilder::new().mode(0o700).create(&path).and_then(|()| give(&path, self.account));
        made.map(|()| path.clone()).map_err(|source| PrivateStoreError::Directory { path, source })
    }

    /// Writes a file inside, for the servers' user alone.
    pub(super) fn write(&self, name: &str, text: &str) -> Result<PathBuf, PrivateStoreError> {
        let path = self.path().join(name);
        // Always a new file, so that root follows no link that the servers' user has put there.
        let written = or_missing(fs::remove_file(&path))
            .and_then(|()| File::options().write(true).create_new(true).mode(0o600).open(&path))
            .and_then(|mut file| file.write_all(text.as_bytes()))
            .and_then(|()| give(&path, self.account));
        written.map(|()| path.clone()).map_err(|source| PrivateStoreError::Directory { path, source })
    }
}

/// The result of a removal, for which a missing file is a success.
pub(super) fn or_missing(removed: io::Result<()>) -> io::Result<()> {
    removed.or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })
}

fn give(path: &Path, account: Option<Account>) -> io::Result<()> {
    account.map_or(Ok(()), |Account { user, group }| lchown(path, Some(user), Some(group)))
}

/// The lock gets its name only after it is held: whoever sees a lock file that is not locked may conclude that the
/// owner is gone, not that it is just starting.
fn lock_as_owner(directory: &Path) -> io::Result<File> {
    let unnamed = directory.join("owner.new");
    let lock = File::create_new(&unnamed)?;
    lock.lock()?;
    fs::rename(&unnamed, directory.join(LOCK))?;
    Ok(lock)
}

/// Removes the directories whose owner is gone. What cannot be removed is left: it hurts nobody but the disk.
fn sweep(parent: &Path, account: Option<Account>) {
    for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
        let named_like_ours = entry.file_name().to_string_lossy().starts_with(PREFIX);
        if named_like_ours
            && is_abandoned(&entry.path(), account)
            && let Err(error) = fs::remove_dir_all(entry.path())
            && error.kind() != io::ErrorKind::NotFound
        {
            log::warn!("cannot remove the abandoned {}: {error}", entry.path().display());
        }
    }
}

/// Whether it is a directory of ours that nobody holds. In a shared temporary directory anyone may use our prefix:
/// another user's directory, a symbolic link or a pipe instead of the lock file is not ours to touch.
fn is_abandoned(directory: &Path, account: Option<Account>) -> bool {
    let servers_user = account.map_or_else(|| rustix::process::geteuid().as_raw(), |account| account.user);
    let is_ours = fs::symlink_metadata(directory).is_ok_and(|found| found.is_dir() && found.uid() == servers_user);
    let lock = directory.join(LOCK);
    let is_lock = fs::symlink_metadata(&lock).is_ok_and(|found| found.is_file());
    is_ours && is_lock && File::open(&lock).is_ok_and(|lock| lock.try_lock().is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Leaves a lock file that nobody holds. Closing it would not release the lock while a child process that another
    /// test is starting has a copy.
    fn abandon(directory: &Path) {
        lock_as_owner(directory).unwrap().unlock().unwrap();
    }

    #[test]
    fn a_held_directory_survives_a_sweep_and_an_abandoned_one_does_not() {
        let parent = tempfile::tempdir().unwrap();
        let [held, abandoned, unnamed] =
            ["held", "abandoned", "unnamed"].map(|name| parent.path().join(format!("{PREFIX}{name}")));
        for directory in [&held, &abandoned, &unnamed] {
            fs::create_dir(directory).unwrap();
        }
        let _lock = lock_as_owner(&held).unwrap();
        abandon(&abandoned);

        sweep(parent.path(), None);

        assert!(held.exists(), "its owner is alive");
        assert!(!abandoned.exists(), "its owner is gone");
        assert!(unnamed.exists(), "without a lock file it may be one that is just being made");
    }

    #[test]
    fn another_users_directory_is_left_alone() {
        let parent = tempfile::tempdir().unwrap();
        let foreign = parent.path().join(format!("{PREFIX}foreign"));
        fs::create_dir(&foreign).unwrap();
        abandon(&foreign);
        let mine = rustix::process::geteuid().as_raw();

        sweep(parent.path(), Some(Account { user: mine.wrapping_add(1), group: 0 }));

        assert!(foreign.exists());
    }
}
