//! Any zip, such as a student's, with an upload's limits on its entries. Only the files that are read are unpacked.

use std::path::Path;

use flate2::Compression;

use crate::flat_zip::Packer;
use crate::tree::{Tree, entry_names};
use crate::{Error, Input};

/// The most bytes that are unpacked in all. A small zip can hold thousands of large files.
const UNPACKED_BYTES_MAX: u64 = 256 << 20;

/// Hidden files are left out, and links lead only to the zip's own files.
pub struct Archive {
    tree: Tree,
    unpacked_bytes: u64,
}

impl Archive {
    pub fn open(zip: &Path) -> Result<Archive, Error> {
        Ok(Archive { tree: Tree::open(Input::Local(zip.to_owned()))?, unpacked_bytes: 0 })
    }

    /// Unlike [`Archive::paths`], these include folders and hidden files, and are not cleaned.
    pub fn entries(zip: &Path) -> Result<Vec<String>, Error> {
        entry_names(Input::Local(zip.to_owned()))
    }

    /// The relative path of each file, with `/` between its folders.
    pub fn paths(&self) -> impl Iterator<Item = String> {
        self.tree.below("").map(|path| self.tree.spelling(path))
    }

    /// `path` is one of [`Archive::paths`].
    pub fn read(&mut self, path: &str, bytes_max: usize) -> Result<Vec<u8>, Error> {
        let path = self.tree.find(path).unwrap_or_else(|| path.to_owned());
        let size = self.tree.size(&path);
        if size <= bytes_max as u64 {
            self.unpacked_bytes += size;
        }
        if self.unpacked_bytes > UNPACKED_BYTES_MAX {
            let limit = UNPACKED_BYTES_MAX >> 20;
            return Err(Error::TooLarge(format!(
                "more than {limit} MiB of its zip are needed; remove the large files"
            )));
        }
        self.tree.exact_bytes(&path, bytes_max)
    }
}

/// A zip of these texts, by their paths.
pub fn pack<'a>(texts: impl IntoIterator<Item = (&'a str, &'a str)>) -> Result<Vec<u8>, Error> {
    let keeps_bytes = true;
    let mut packer = Packer::new(Vec::new(), Compression::default(), keeps_bytes);
    for (path, text) in texts {
        packer.add(path, text.as_bytes(), path)?;
    }
    Ok(packer.finish()?)
}
