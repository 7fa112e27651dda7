//! The user that a command gets if the judger is root. It needs no account.

use std::os::fd::AsFd;
use std::os::unix::fs::{PermissionsExt, chown, fchown};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::{fs, io};

use rustix::thread::{CapabilitySet, capabilities};
use uuid::Uuid;

/// The group of all commands, and the first of their user ids. Accounts and containers usually have lower ids.
pub const GROUP: u32 = 0x7000_0000;
const USER_IDS: u32 = 1 << 27;

/// What root needs to start a command as another user, to end it, and to take its files.
pub const CAPABILITIES: CapabilitySet = CapabilitySet::SETUID
    .union(CapabilitySet::SETGID)
    .union(CapabilitySet::KILL)
    .union(CapabilitySet::CHOWN)
    .union(CapabilitySet::FOWNER)
    .union(CapabilitySet::DAC_OVERRIDE);

/// pip and `make install` put libraries here, with the umask of whoever runs them.
const ADDED_LIBRARIES: [&str; 3] = ["/usr/local/lib", "/usr/local/lib64", "/usr/local/include"];
/// Parts of the paths at which toolchains look for libraries.
const LIBRARY_FOLDERS: [&str; 9] =
    ["/python3", "/pypy", "/include", "/lib64", "-linux-gnu", "/ruby/", "/site_ruby/", "/php/", "/node_modules"];
/// Reaches `python3.11/dist-packages/numpy`.
const LIBRARY_DEPTH: usize = 3;

#[derive(Clone, Copy)]
pub struct User {
    pub id: u32,
}

impl User {
    pub fn can_change() -> bool {
        is_root() && capabilities(None).is_ok_and(|sets| sets.effective.contains(CAPABILITIES))
    }

    /// Each command has its own id, because the kernel limits processes and pipes by user.
    pub fn random() -> User {
        User { id: GROUP + Uuid::new_v4().as_fields().0 % USER_IDS }
    }

    /// Only the owner of a file can open it again, as `/dev/stdout`.
    pub fn own(self, file: impl AsFd) -> io::Result<()> {
        fchown(file, Some(self.id), Some(GROUP))
    }
}

pub fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// Lets commands pass through a private folder of root. They cannot list it.
pub fn allow_passage(folder: &Path) -> io::Result<()> {
    chown(folder, None, Some(GROUP))?;
    fs::set_permissions(folder, fs::Permissions::from_mode(0o710))
}

/// A library that these users cannot read. A toolchain's own test passes without it.
pub static PRIVATE_LIBRARY: LazyLock<Option<PathBuf>> =
    LazyLock::new(|| ADDED_LIBRARIES.iter().find_map(|folder| first_private(Path::new(folder), LIBRARY_DEPTH)));

fn first_private(path: &Path, depth: usize) -> Option<PathBuf> {
    let metadata = path.symlink_metadata().ok()?;
    let for_others = if metadata.is_dir() { 0o005 } else { 0o004 };
    if metadata.permissions().mode() & for_others != for_others {
        return is_library(path).then(|| path.to_owned());
    }
    if depth == 0 || !metadata.is_dir() {
        return None;
    }
    // Python does without a cache that it cannot read.
    let mut entries = fs::read_dir(path).ok()?.flatten().filter(|entry| entry.file_name() != "__pycache__");
    entries.find_map(|entry| first_private(&entry.path(), depth - 1))
}

/// Other private files, such as an administrator's scripts, are no reason to run programs as root.
fn is_library(path: &Path) -> bool {
    let text = format!("{}/", path.display());
    let is_linkable = path.extension().is_some_and(|end| end == "so" || end == "a") || text.contains(".so.");
    is_linkable || LIBRARY_FOLDERS.iter().any(|folder| text.contains(folder))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_private_package_is_found() {
        let libraries = tempfile::tempdir().unwrap();
        let make = |name: &str, mode| {
            let folder = libraries.path().join(name);
            fs::create_dir_all(&folder).unwrap();
            fs::set_permissions(&folder, fs::Permissions::from_mode(mode)).unwrap();
            folder
        };
        for name in ["", "python3", "python3/dist-packages"] {
            make(name, 0o755);
        }
        make("python3/__pycache__", 0o700);
        make("backup-scripts", 0o700);
        assert_eq!(first_private(libraries.path(), LIBRARY_DEPTH), None);
        let numpy = make("python3/dist-packages/numpy", 0o750);
        assert_eq!(first_private(libraries.path(), LIBRARY_DEPTH), Some(numpy));
    }

    #[test]
    fn scripts_and_settings_are_no_libraries() {
        let parent = Path::new("/usr/local/lib");
        for name in ["ruby", "site_ruby/3.1.0", "php/extensions", "node_modules", "x86_64-linux-gnu", "libgmp.so.10"] {
            assert!(is_library(&parent.join(name)), "{name}");
        }
        for name in ["php.ini", "ruby-backup.sh"] {
            assert!(!is_library(&parent.join(name)), "{name}");
        }
    }
}
