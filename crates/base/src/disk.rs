//! How full a file system is.

use std::io;
use std::path::Path;

/// Counted as `df` does: the blocks that are reserved for root aren't part of the capacity.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskUsage {
    pub used_bytes: u64,
    /// Zero if no further file can be created, however many blocks are left.
    pub free_bytes: u64,
}

impl DiskUsage {
    /// Measures the file system that holds `path`. Returns `None` if it has no limit.
    pub fn of(path: &Path) -> io::Result<Option<DiskUsage>> {
        let disk = rustix::fs::statvfs(path)?;
        // File systems that allocate inodes on demand report none.
        let lacks_inodes = disk.f_files > 0 && disk.f_favail == 0;
        Ok((disk.f_blocks > 0).then(|| DiskUsage {
            used_bytes: disk.f_blocks.saturating_sub(disk.f_bfree) * disk.f_frsize,
            free_bytes: if lacks_inodes { 0 } else { disk.f_bavail * disk.f_frsize },
        }))
    }
}
