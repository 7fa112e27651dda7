//! Checks the `paths` of a language, which every program in the local sandbox may read.

use std::io;
use std::path::{Component, Path, PathBuf};

/// The usual places of the stores, their sockets, the keys, and the kernel's view of other processes.
const PRIVATE: [&str; 11] = [
    "/var/lib/judge-relay",
    "/var/lib/postgresql",
    "/var/lib/redis",
    "/var/backups",
    "/etc/judge-relay",
    "/etc/postgresql",
    "/etc/redis",
    "/run",
    "/dev",
    "/proc",
    "/sys",
];
/// These folders hold unrelated files, or would cover the sandbox's own.
const TOO_WIDE: [&str; 5] = ["/home", "/opt", "/root", "/tmp", "/w"];

/// The rest of a sentence that begins with the path.
#[derive(Debug, thiserror::Error)]
pub enum RefusedPath {
    #[error("must begin with / and have no ..")]
    NotAbsolute,
    #[error("cannot be read: {0}; install it, or remove it from the list")]
    Unreadable(io::Error),
    #[error("is too wide; name the toolchain's own folder")]
    TooWide,
    #[error("would show programs the data in {}; keep the toolchain in a folder apart from that", .0.display())]
    Exposes(PathBuf),
}

/// Returns the path without symbolic links. `data` lists the folders of this installation.
pub fn check(path: &Path, data: &[PathBuf]) -> Result<PathBuf, RefusedPath> {
    if !path.is_absolute() || path.components().any(|part| part == Component::ParentDir) {
        return Err(RefusedPath::NotAbsolute);
    }
    let real = path.canonicalize().map_err(RefusedPath::Unreadable)?;
    for private in data.iter().cloned().chain(PRIVATE.map(PathBuf::from)) {
        let private = private.canonicalize().unwrap_or(private);
        if private.starts_with(&real) || real.starts_with(&private) {
            return Err(RefusedPath::Exposes(private));
        }
    }
    let is_home = real.parent() == Some(Path::new("/home"));
    if is_home || TOO_WIDE.map(Path::new).contains(&real.as_path()) {
        return Err(RefusedPath::TooWide);
    }
    Ok(real)
}
