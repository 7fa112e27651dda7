//! The user that a command gets if the judger is root. It needs no account.

use std::os::fd::AsFd;
use std::os::unix::fs::{PermissionsExt, chown, fchown};
use std::path::Path;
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
