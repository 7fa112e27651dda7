//! Reads a student's zip or tar file like a folder; "zip" stands for both here.
//! A file within it has a path such as `ann/homework.zip/src/main.py`.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use judge_relay_judging::encoding::Encoding;
use judge_relay_judging::job::SOURCE_BYTES_MAX;
use judge_relay_judging::languages::language_of_extension;
use judge_relay_package::{Archive, SourceText, stem_of_tar};

use super::file_types::has_zip_extension;
use super::paths::{composed, file_name, folder, stem};

/// A source may shrink when it is converted to UTF-8.
pub const FILE_BYTES_MAX: usize = 4 * SOURCE_BYTES_MAX;
/// A submission has a folder only if a file is in it. This file need not exist, and reads as empty.
pub const FOLDER_MARKER: &str = "judge-relay-empty-folder";
/// Each entry of such a folder is a library.
pub const LIBRARY_FOLDERS: [&str; 2] = ["node_modules", "site-packages"];
/// It is more than one, because the only program of a hand-in is submitted even if it seems to be a tool's.
const BULK_SOURCES_LISTED: usize = 2;

#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    #[error(transparent)]
    Zip(#[from] judge_relay_package::Error),
    #[error("{0} must have at most {SOURCE_BYTES_MAX} bytes (256 KiB)")]
    TooLarge(PathBuf),
    #[error("{file} cannot be read: {error}")]
    Io { file: PathBuf, error: io::Error },
}

/// Whether the file is an archive that we can read.
pub fn is_zip(file: &Path) -> bool {
    has_zip_extension(file) || stem_of_tar(&file.to_string_lossy()).is_some()
}

/// The path without its extension, which can have two parts for a tar file.
pub fn without_extension(path: &str) -> &str {
    stem_of_tar(path).unwrap_or_else(|| stem(path))
}

/// How much of a download's file must be unpacked. The beginning of a large one shows that it cannot be submitted.
pub(super) fn needed_bytes(name: &str) -> u64 {
    if is_zip(Path::new(name)) { u64::MAX } else { FILE_BYTES_MAX as u64 + 1 }
}

/// Whether a file belongs to a library or a build. A hand-in can have thousands of them, and none is submitted.
pub fn is_bulk(path: &str) -> bool {
    let is_of_build = |name: &str| matches!(name, "CMakeFiles" | "__pycache__") || name.starts_with("cmake-build-");
    path.ends_with(".class") || folder(path).split('/').any(|name| LIBRARY_FOLDERS.contains(&name) || is_of_build(name))
}

/// The paths of the files in a zip. A few sources stand for all its [bulk](is_bulk).
pub fn members(zip: &Path, encoding: Option<Encoding>) -> Result<Vec<PathBuf>, ReadError> {
    let (bulk, own): (Vec<_>, Vec<_>) = Archive::open(zip, encoding)?.paths().partition(|path| is_bulk(path));
    let is_source = |path: &&String| path.rsplit('.').next().and_then(language_of_extension).is_some();
    let examples = bulk.iter().filter(is_source).take(BULK_SOURCES_LISTED);
    Ok(own.iter().chain(examples).map(|path| zip.join(path)).collect())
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

/// Reads the files of one hand-in. It keeps the last zip open, whose list of entries may be large.
pub struct Reader {
    encoding: Option<Encoding>,
    last_zip: Option<(PathBuf, Archive)>,
}

impl Reader {
    pub fn new(encoding: Option<Encoding>) -> Reader {
        Reader { encoding, last_zip: None }
    }

    /// The text as it's submitted, with U+FFFD for any invalid bytes.
    pub fn read(&mut self, file: &Path) -> Result<String, ReadError> {
        Ok(self.decode(file)?.text)
    }

    pub fn decode(&mut self, file: &Path) -> Result<SourceText, ReadError> {
        Ok(SourceText::decode(file_name(&composed(file)), &self.bytes(file)?, self.encoding))
    }

    fn bytes(&mut self, file: &Path) -> Result<Vec<u8>, ReadError> {
        if file.ends_with(FOLDER_MARKER) {
            return Ok(Vec::new());
        }
        let Some((zip, member)) = split(file) else { return read_from_disk(file) };
        let (_, archive) = match self.last_zip.take().filter(|(last, _)| last == zip) {
            Some(open) => self.last_zip.insert(open),
            None => self.last_zip.insert((zip.to_owned(), Archive::open(zip, self.encoding)?)),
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
