//! Any zip, such as a student's, within the limits of an upload.

use std::path::Path;

use crate::tree::Tree;
use crate::{Error, Input};

/// Hidden files are left out, and links lead only to the zip's own files.
pub struct Archive(Tree);

impl Archive {
    pub fn open(zip: &Path) -> Result<Archive, Error> {
        Tree::open(Input::Local(zip.to_owned())).map(Archive)
    }

    /// The relative path of each file, with `/` between its folders.
    pub fn paths(&self) -> impl Iterator<Item = String> {
        self.0.below("").map(|path| self.0.spelling(path))
    }

    /// `path` is one of [`Archive::paths`].
    pub fn read(&self, path: &str, bytes_max: usize) -> Result<Vec<u8>, Error> {
        self.0.exact_bytes(self.0.find(path).as_deref().unwrap_or(path), bytes_max)
    }
}
