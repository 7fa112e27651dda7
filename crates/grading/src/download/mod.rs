//! Where the hand-ins are read: in the teacher's folder, or in a temporary one with the files of a zip.

pub mod file_types;
pub mod outer_folders;
pub mod paths;
pub mod plain_zip;
pub mod platforms;
pub mod temporary_folder;
pub mod zips;

use std::path::{Path, PathBuf};
use std::{io, mem};

use judge_relay_judging::encoding::Encoding;
use judge_relay_package::Input;

use self::temporary_folder::TemporaryFolder;

#[derive(Debug, thiserror::Error)]
pub enum DownloadError {
    #[error("there is no temporary folder for {zip}; check TMPDIR: {cause}")]
    NoTemporaryFolder { zip: PathBuf, cause: io::ErrorKind },
    #[error("{zip} cannot be unpacked: {error}. Download it again, or in parts")]
    BadZip { zip: PathBuf, error: judge_relay_package::Error },
    /// A student's name may be among them, so none of the hand-ins is graded.
    #[error("{0}; name the encoding of the computer that made the zip with --encoding")]
    UnreadableName(judge_relay_package::Error),
}

pub struct Download {
    /// What messages call the folder or zip.
    pub given: PathBuf,
    /// The encoding of the files and the names in zips that aren't UTF-8.
    pub encoding: Option<Encoding>,
    folder: PathBuf,
    /// The number of outer folders at the end of `given` and `folder`.
    depth: usize,
    unpacked: Option<TemporaryFolder>,
}

impl Download {
    /// A zip may put `bytes_max` into the temporary folder.
    pub fn open(input: Input, bytes_max: u64, encoding: Option<Encoding>) -> Result<Download, DownloadError> {
        let given = match &input {
            Input::Local(path) if path.is_dir() => {
                let folder = path.clone();
                return Ok(Download { given: path.clone(), encoding, folder, depth: 0, unpacked: None });
            }
            Input::Local(path) => path.clone(),
            Input::Uploaded(_) => PathBuf::from("hand-ins.zip"),
        };
        let unpacked = TemporaryFolder::create()
            .map_err(|error| DownloadError::NoTemporaryFolder { zip: given.clone(), cause: error.kind() })?;
        judge_relay_package::unpack(input, unpacked.path(), bytes_max, zips::needed_bytes, encoding).map_err(
            |error| match error {
                judge_relay_package::Error::UnreadableName(_) => DownloadError::UnreadableName(error),
                _ => DownloadError::BadZip { zip: given.clone(), error },
            },
        )?;
        Ok(Download { given, encoding, folder: unpacked.path().to_owned(), depth: 0, unpacked: Some(unpacked) })
    }

    /// Continues within the folders that are around a platform's files.
    pub fn enter_outer_folders(&mut self) {
        self.enter(&outer_folders::around_download(&self.folder));
    }

    /// Continues within a folder below the current one.
    pub fn enter(&mut self, outer: &Path) {
        self.folder.extend(outer);
        self.given.extend(outer);
        self.depth += outer.iter().count();
    }

    pub fn return_to_top(&mut self) {
        for _ in 0..mem::take(&mut self.depth) {
            self.folder.pop();
            self.given.pop();
        }
    }

    /// A teacher's working folder may have their own files next to the hand-ins. A zip is packed for the grading.
    pub fn may_have_own_files(&self) -> bool {
        self.unpacked.is_none()
    }

    pub fn folder(&self) -> &Path {
        &self.folder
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
