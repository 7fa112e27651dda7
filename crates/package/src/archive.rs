//! Any zip or tar file, such as a student's, with an upload's limits on its entries.

use std::fs::File;
use std::path::Path;
use std::time::SystemTime;

use judge_relay_judging::encoding::Encoding;

use crate::flat_zip::Packer;
use crate::tree::listing::{self, Listing};
use crate::tree::{Tree, tar_listing, unreadable};
use crate::{Error, Input};

/// The most bytes that are unpacked in all. A small zip can hold thousands of large files.
const UNPACKED_BYTES_MAX: u64 = 256 << 20;

/// Hidden files are left out, and links lead only to the zip's own files.
pub struct Archive {
    tree: Tree,
    unpacked_bytes: u64,
}

impl Archive {
    /// `encoding` is that of the names, unless they're UTF-8. A name that can't be read contains U+FFFD.
    pub fn open(zip: &Path, encoding: Option<Encoding>) -> Result<Archive, Error> {
        Ok(Archive { tree: Tree::of(list(zip, encoding)?, encoding)?, unpacked_bytes: 0 })
    }

    /// Unlike [`Archive::paths`], these include folders and hidden files, and are not cleaned.
    pub fn entries(zip: &Path, encoding: Option<Encoding>) -> Result<Vec<String>, Error> {
        Ok(list(zip, encoding)?.entries.into_iter().map(|(name, _)| name).collect())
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

fn list(archive: &Path, encoding: Option<Encoding>) -> Result<Listing, Error> {
    if stem_of_tar(&archive.to_string_lossy()).is_none() {
        return listing::list(Input::Local(archive.to_owned()), encoding);
    }
    let file = File::open(archive).map_err(|error| unreadable(archive.display(), error))?;
    Ok(listing::with_decoded_names(None, tar_listing::list(file, UNPACKED_BYTES_MAX)?, encoding))
}

/// The path without `.tar`, `.tgz` or `.tar.gz`, if it has one of these. Canvas and browsers number a repeated name
/// before its last extension, as in `work.tar-1.gz`.
pub fn stem_of_tar(path: &str) -> Option<&str> {
    let without = |path: &str, extension: &str| {
        path.rsplit_once('.').filter(|(_, found)| found.eq_ignore_ascii_case(extension)).map(|(stem, _)| stem.len())
    };
    let is_in_number = |character: char| character.is_ascii_digit() || "- ()".contains(character);
    let length = match without(path, "gz") {
        Some(length) => without(path[..length].trim_end_matches(is_in_number), "tar"),
        None => without(path, "tar").or_else(|| without(path, "tgz")),
    };
    length.map(|length| &path[..length])
}

/// A zip of these texts, by their paths.
pub fn pack<'a>(texts: impl IntoIterator<Item = (&'a str, &'a str)>) -> Result<Vec<u8>, Error> {
    let mut packer = Packer::for_people(Vec::new(), SystemTime::now());
    for (path, text) in texts {
        packer.add(path, text.as_bytes(), path)?;
    }
    Ok(packer.finish()?)
}
