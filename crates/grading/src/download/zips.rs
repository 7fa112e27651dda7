//! Reads a student's zip like a folder. A file within it has a path such as `ann/homework.zip/src/main.py`.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use judge_relay_package::Archive;
use judge_relay_protocol::job::SOURCE_BYTES_MAX;

/// A source may shrink when it is converted to UTF-8.
const FILE_BYTES_MAX: usize = 4 * SOURCE_BYTES_MAX;
/// A submission has a folder only if a file is in it. This file need not exist, and reads as empty.
pub const FOLDER_MARKER: &str = "judge-relay-empty-folder";

#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    #[error(transparent)]
    Zip(#[from] judge_relay_package::Error),
    #[error("{0} must have at most {SOURCE_BYTES_MAX} bytes (256 KiB)")]
    TooLarge(PathBuf),
    #[error("{file} cannot be read: {error}")]
    Io { file: PathBuf, error: io::Error },
}

pub fn is_zip(file: &Path) -> bool {
    file.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("zip"))
}

/// The paths of the files in a zip.
pub fn members(zip: &Path) -> Result<Vec<PathBuf>, ReadError> {
    let archive = Archive::open(zip)?;
    Ok(archive.paths().map(|path| zip.join(path)).collect())
}

/// The zip that has this file, and the file's path within it.
pub fn split(file: &Path) -> Option<(&Path, &Path)> {
    let zip = file.ancestors().skip(1).find(|ancestor| is_zip(ancestor) && ancestor.is_file())?;
    Some((zip, file.strip_prefix(zip).ok()?))
}

/// The file as the student has handed it in: itself, or its zip.
pub fn on_disk(file: &Path) -> &Path {
    split(file).map_or(file, |(zip, _)| zip)
}

/// Reads the files of one hand-in. It keeps their zips open, so it must not outlast the hand-in.
#[derive(Default)]
pub struct Reader(BTreeMap<PathBuf, Archive>);

impl Reader {
    pub fn read(&mut self, file: &Path) -> Result<Vec<u8>, ReadError> {
        if file.ends_with(FOLDER_MARKER) {
            return Ok(Vec::new());
        }
        let Some((zip, member)) = split(file) else { return read_from_disk(file) };
        let archive = match self.0.entry(zip.to_owned()) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => entry.insert(Archive::open(zip)?),
        };
        archive.read(&member.to_string_lossy(), FILE_BYTES_MAX).map_err(ReadError::Zip)
    }
}

fn read_from_disk(file: &Path) -> Result<Vec<u8>, ReadError> {
    let mut bytes = Vec::new();
    let read = File::open(file).and_then(|opened| opened.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes));
    match read {
        Ok(0..=FILE_BYTES_MAX) => Ok(bytes),
        Ok(_) => Err(ReadError::TooLarge(file.to_owned())),
        Err(error) => Err(ReadError::Io { file: file.to_owned(), error }),
    }
}
