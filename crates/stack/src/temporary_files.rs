//! Where an installation of `up` keeps uploads in progress and the judger's cache.
//!
//! `/tmp` may be in memory, and smaller than the cache. The data folder would not do either: programs that run as users
//! of their own could not reach their files through it.

use rustix::fs::{Access, StatVfsMountFlags, access, statvfs};

use crate::Variables;

const TMPDIR: &str = "TMPDIR";
const WORK_DIR: &str = "JUDGER_WORK_DIR";
const ON_DISK: &str = "/var/tmp";
const SYSTEM_DEFAULT: &str = "/tmp";

/// Chooses `/var/tmp` as far as it is usable, unless the operator has chosen a folder.
pub fn default_to_disk(variables: &mut Variables) {
    if variables.get(TMPDIR).is_some() || access(ON_DISK, Access::WRITE_OK).is_err() {
        return;
    }
    variables.set(TMPDIR, ON_DISK);
    if is_noexec(ON_DISK) && !is_noexec(SYSTEM_DEFAULT) {
        variables.set_default(WORK_DIR, SYSTEM_DEFAULT);
    }
}

/// Where a judger with these variables makes its private folder.
pub(crate) fn of_judger(variables: &Variables) -> &str {
    variables.get(WORK_DIR).or(variables.get(TMPDIR)).unwrap_or(SYSTEM_DEFAULT)
}

fn is_noexec(folder: &str) -> bool {
    statvfs(folder).is_ok_and(|mount| mount.f_flag.contains(StatVfsMountFlags::NOEXEC))
}
