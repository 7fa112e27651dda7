//! The files that the command writes for the platform: where they may be, and how they appear.

use std::fs::{self, File, Permissions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{self, Component, Path, PathBuf};

/// Whether neither path is within the other, so that an output can neither replace an input nor be taken for one.
pub fn are_separate(one: &Path, other: &Path) -> bool {
    let one = resolved(one);
    let other = resolved(other);
    !one.starts_with(&other) && !other.starts_with(&one)
}

/// Whether the path can name a file in a folder that exists.
pub fn has_place(file: &Path) -> bool {
    (file.is_file() || !file.exists()) && file != Path::new("-") && folder_of(file).is_dir()
}

/// Like `canonicalize`, also for a path whose end does not exist yet.
fn resolved(path: &Path) -> PathBuf {
    let mut resolved = PathBuf::new();
    for component in path::absolute(path).unwrap_or_default().components() {
        if component == Component::ParentDir {
            resolved.pop();
        } else {
            resolved.push(component);
        }
        resolved = resolved.canonicalize().unwrap_or(resolved);
    }
    resolved
}

fn folder_of(file: &Path) -> &Path {
    file.parent().filter(|folder| *folder != Path::new("")).unwrap_or(Path::new("."))
}

/// The file appears whole or not at all. A link of this name is replaced, not followed.
pub fn write(file: &Path, content: &[u8]) -> io::Result<()> {
    // The umask applies, as to any new file.
    let mut new = tempfile::Builder::new().permissions(Permissions::from_mode(0o666)).tempfile_in(folder_of(file))?;
    new.write_all(content)?;
    new.as_file().sync_all()?;
    new.persist(file)?;
    Ok(())
}

/// A link of this name is replaced, not followed.
pub fn replace(file: &Path, text: &str) -> io::Result<()> {
    match fs::remove_file(file) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
        _ => File::create_new(file)?.write_all(text.as_bytes()),
    }
}
