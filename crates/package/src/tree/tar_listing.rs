//! Lists the entries of a tar file, which may be compressed with gzip.

use std::fs::File;
use std::io::{self, Read, Seek};
use std::os::unix::fs::FileExt;
use std::rc::Rc;

use flate2::read::MultiGzDecoder;
use tar::EntryType;

use super::listing::{Content, Entry, FileLocation, GZIP_MAGIC, Raw, check_limits};
use super::unreadable;
use crate::{Error, refuse};

/// The library holds a long name or a block of attributes in memory.
const EXTENSION_BYTES_MAX: u64 = 1 << 20;

/// A compressed file has no index, so all of it is unpacked into a temporary file of up to `bytes_max`.
pub fn list(file: File, bytes_max: u64) -> Result<Vec<Raw>, Error> {
    let plain = Rc::new(decompressed(file, bytes_max)?);
    if plain.metadata()?.len() == 0 {
        refuse!("the file is empty");
    }
    check_headers(&plain)?;
    (&*plain).rewind()?;
    let mut archive = tar::Archive::new(&*plain);
    let mut raw = Vec::new();
    for found in archive.entries_with_seek().map_err(damaged)? {
        let found = found.map_err(damaged)?;
        let mut name = found.path_bytes().into_owned();
        check_limits(raw.len() + 1, &name)?;
        let target = found.link_name_bytes().unwrap_or_default();
        let location = FileLocation::Part { file: Rc::clone(&plain), offset: found.raw_file_position() };
        let content = Content { location, size: found.size(), id: raw.len() };
        let entry = match found.header().entry_type() {
            EntryType::Regular | EntryType::Continuous => Entry::File(content),
            EntryType::Directory => {
                name.push(b'/');
                Entry::File(content)
            }
            EntryType::Symlink => Entry::Link(target.into_owned()),
            EntryType::Link => Entry::Link([b"../".repeat(depth(&name)), target.into_owned()].concat()),
            _ => continue,
        };
        raw.push(Raw { is_marked_utf_8: str::from_utf8(&name).is_ok(), name, entry });
    }
    Ok(raw)
}

/// The content decides, because browsers unpack gzip without renaming the file.
fn decompressed(file: File, bytes_max: u64) -> Result<File, Error> {
    let mut start = [0; GZIP_MAGIC.len()];
    if file.read_exact_at(&mut start, 0).is_err() || start != GZIP_MAGIC {
        return Ok(file);
    }
    let mut plain = tempfile::tempfile()?;
    if io::copy(&mut MultiGzDecoder::new(file).take(bytes_max + 1), &mut plain).map_err(damaged)? > bytes_max {
        return Err(Error::TooLarge(format!("it has more than {} MiB; remove the large files", bytes_max >> 20)));
    }
    Ok(plain)
}

fn check_headers(mut plain: &File) -> Result<(), Error> {
    let length = plain.metadata()?.len();
    plain.rewind()?;
    let mut archive = tar::Archive::new(plain);
    for (count, found) in (1..).zip(archive.entries_with_seek().map_err(damaged)?.raw(true)) {
        let found = found.map_err(damaged)?;
        // An entry can have a header for its attributes, its name and its link's target.
        check_limits(count / 4, b"")?;
        if found.raw_file_position().saturating_add(found.size()) > length {
            refuse!("the tar file was cut short");
        }
        if !found.header().entry_type().is_file() && found.size() > EXTENSION_BYTES_MAX {
            refuse!("the tar file has a special entry of more than {EXTENSION_BYTES_MAX} bytes");
        }
    }
    Ok(())
}

/// The target of a hard link is relative to the top, and not to the link's folder.
fn depth(name: &[u8]) -> usize {
    name.split(|byte| *byte == b'/').filter(|part| !matches!(*part, b"" | b".")).count().saturating_sub(1)
}

fn damaged(error: io::Error) -> Error {
    match error.kind() {
        io::ErrorKind::StorageFull => Error::Io(error),
        _ => unreadable("the tar file", error),
    }
}
