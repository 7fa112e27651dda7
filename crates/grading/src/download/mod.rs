//! Where the hand-ins are read: in the teacher's folder, or in a temporary one with the files of a zip.

pub mod file_types;
pub mod paths;
pub mod platforms;
pub mod zips;

use std::fs::Permissions;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

/// The most bytes that a download may put into the temporary folder.
const UNPACKED_BYTES_MAX: u64 = 2 << 30;

#[derive(Debug, thiserror::Error)]
pub enum DownloadError {
    #[error("there is no temporary folder for {zip}; check TMPDIR: {error}")]
    NoTemporaryFolder { zip: PathBuf, error: io::Error },
    #[error("{zip} cannot be unpacked: {error}. Download it again, or unpack it yourself and pass the folder")]
    BadZip { zip: PathBuf, error: judge_relay_package::Error },
}

pub struct Download {
    /// The folder or zip on the command line.
    pub given: PathBuf,
    unpacked: Option<TempDir>,
}

impl Download {
    pub fn open(given: &Path) -> Result<Download, DownloadError> {
        let unpacked = if given.is_dir() { None } else { Some(unpack(given)?) };
        Ok(Download { given: given.to_owned(), unpacked })
    }

    pub fn folder(&self) -> &Path {
        self.unpacked.as_ref().map_or(&self.given, TempDir::path)
    }

    /// The text with the zip in place of the temporary folder: `homework.zip/ann.py`.
    pub fn shown(&self, text: &str) -> String {
        text.replace(&*self.folder().to_string_lossy(), &self.given.to_string_lossy())
    }

    /// The path below the folder. Its beginning tells whose file it is, even if the name in it is not UTF-8.
    pub fn relative(&self, file: &Path) -> String {
        paths::composed(file.strip_prefix(self.folder()).unwrap_or(file))
    }
}

fn unpack(file: &Path) -> Result<TempDir, DownloadError> {
    let folder = tempfile::Builder::new()
        .prefix("judge-relay-hand-ins-")
        .permissions(Permissions::from_mode(0o700))
        .tempdir()
        .map_err(|error| DownloadError::NoTemporaryFolder { zip: file.to_owned(), error })?;
    judge_relay_package::unpack(file, folder.path(), UNPACKED_BYTES_MAX)
        .map_err(|error| DownloadError::BadZip { zip: file.to_owned(), error })?;
    Ok(folder)
}
