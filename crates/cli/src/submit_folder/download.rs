//! Where the hand-ins are read: in the teacher's folder, or in a temporary one with the files of a zip.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

/// The most bytes that a download may put into the temporary folder.
const UNPACKED_BYTES_MAX: u64 = 2 << 30;

pub(super) struct Download {
    /// The folder or zip on the command line.
    pub given: PathBuf,
    unpacked: Option<TempDir>,
}

impl Download {
    /// The error is a whole message.
    pub fn open(given: &Path) -> Result<Download, String> {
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

    /// The path below the folder, as far as it is UTF-8. Its beginning tells whose file it is.
    pub fn relative<'a>(&self, file: &'a Path) -> Option<&'a str> {
        let bytes = file.strip_prefix(self.folder()).ok()?.as_os_str().as_encoded_bytes();
        Some(bytes.utf8_chunks().next()?.valid())
    }
}

fn unpack(file: &Path) -> Result<TempDir, String> {
    let folder = tempfile::Builder::new()
        .prefix("judge-relay-hand-ins-")
        .permissions(Permissions::from_mode(0o700))
        .tempdir()
        .map_err(|error| format!("there is no temporary folder for {}; check TMPDIR: {error}", file.display()))?;
    judge_relay_package::unpack(file, folder.path(), UNPACKED_BYTES_MAX).map_err(|error| {
        let advice = "Download it again, or unpack it yourself and pass the folder";
        format!("{} cannot be unpacked: {error}. {advice}", file.display())
    })?;
    Ok(folder)
}
