//! Where the hand-ins are read: in the teacher's folder, or in a temporary one with the files of a zip.

pub mod file_types;
pub mod paths;
pub mod platforms;
pub mod temporary_folder;
pub mod zips;

use std::io;
use std::path::{Path, PathBuf};

use judge_relay_package::Input;

use self::temporary_folder::TemporaryFolder;

#[derive(Debug, thiserror::Error)]
pub enum DownloadError {
    #[error("there is no temporary folder for {zip}; check TMPDIR: {cause}")]
    NoTemporaryFolder { zip: PathBuf, cause: io::ErrorKind },
    #[error(
        "{zip} cannot be unpacked: {error}. Download it again or in parts, or unpack it yourself and grade the folder \
         on the command line"
    )]
    BadZip { zip: PathBuf, error: judge_relay_package::Error },
}

pub struct Download {
    /// What messages call the folder or zip.
    pub given: PathBuf,
    unpacked: Option<TemporaryFolder>,
}

impl Download {
    /// A zip may put `bytes_max` into the temporary folder.
    pub fn open(input: Input, bytes_max: u64) -> Result<Download, DownloadError> {
        let given = match &input {
            Input::Local(path) if path.is_dir() => return Ok(Download { given: path.clone(), unpacked: None }),
            Input::Local(path) => path.clone(),
            Input::Uploaded(_) => PathBuf::from("hand-ins.zip"),
        };
        let folder = TemporaryFolder::create()
            .map_err(|error| DownloadError::NoTemporaryFolder { zip: given.clone(), cause: error.kind() })?;
        judge_relay_package::unpack(input, folder.path(), bytes_max, zips::needed_bytes)
            .map_err(|error| DownloadError::BadZip { zip: given.clone(), error })?;
        Ok(Download { given, unpacked: Some(folder) })
    }

    pub fn folder(&self) -> &Path {
        self.unpacked.as_ref().map_or(&self.given, TemporaryFolder::path)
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
