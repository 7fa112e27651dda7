//! Lists the files that tar would unpack from a tar file, which may be compressed with gzip.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom};
use std::os::unix::fs::FileExt;
use std::rc::Rc;

use flate2::bufread::GzDecoder;
use tar::EntryType;

use super::links::broken;
use super::listing::{Content, Entry, FileLocation, GZIP_MAGIC, Raw, check_limits};
use super::{PATH_BYTES_MAX, is_hidden, unreadable};
use crate::{Error, refuse};

/// The library holds an entry's long names and attributes in memory.
const HEADER_BYTES_MAX: u64 = 1 << 20;

/// A compressed file has no index, so all of it is unpacked into a temporary file of up to `bytes_max`.
pub fn list(file: File, bytes_max: u64) -> Result<Vec<Raw>, Error> {
    let plain = Rc::new(decompressed(file, bytes_max)?);
    let length = plain.metadata()?.len();
    if length == 0 {
        refuse!("the file is empty");
    }
    (&*plain).rewind()?;
    let header_bytes = Cell::new(0);
    let mut archive = tar::Archive::new(HeaderReader { file: &plain, bytes: &header_bytes });
    // A later entry replaces an earlier one with the same path.
    let mut by_path: BTreeMap<Vec<u8>, Raw> = BTreeMap::new();
    for (id, found) in archive.entries_with_seek().map_err(damaged)?.enumerate() {
        let found = found.map_err(damaged)?;
        header_bytes.set(0);
        check_limits(id + 1, &found.path_bytes())?;
        let kind = found.header().entry_type();
        let offset = found.raw_file_position();
        let stored_bytes =
            if kind.is_gnu_sparse() { found.header().entry_size().map_err(damaged)? } else { found.size() };
        if offset.saturating_add(stored_bytes) > length {
            refuse!("the tar file was cut short");
        }
        let path = normalized(&found.path_bytes());
        let shown = String::from_utf8_lossy(&path);
        let target = found.link_name_bytes().unwrap_or_default();
        let content =
            Content { location: FileLocation::Part { file: Rc::clone(&plain), offset }, size: stored_bytes, id };
        let entry = match kind {
            EntryType::Regular | EntryType::Continuous | EntryType::Directory => Entry::File(content),
            // Hard links copy this entry, so it must be small.
            EntryType::Symlink if target.len() > PATH_BYTES_MAX => {
                Entry::File(broken(format!("the link {shown} has a target of more than {PATH_BYTES_MAX} bytes")))
            }
            EntryType::Symlink => Entry::Link(target.into_owned()),
            // It keeps the content that its target has at this point. The target may be its own path.
            EntryType::Link => match by_path.get(&normalized(&target)) {
                Some(earlier) => earlier.entry.clone(),
                None => Entry::File(broken(format!("the link {shown} leads to a missing file; add it"))),
            },
            // Its holes stand for zero bytes, so it can't be a text.
            EntryType::GNUSparse => Entry::File(broken(format!("{shown} is a sparse file; pack it without --sparse"))),
            _ => continue,
        };
        let is_folder = kind.is_dir() || found.path_bytes().ends_with(b"/");
        let name = if is_folder { [&path[..], b"/"].concat() } else { path.clone() };
        by_path.insert(path, Raw { is_marked_utf_8: str::from_utf8(&name).is_ok(), name, entry });
    }
    Ok(by_path.into_values().collect())
}

/// The path without `.` and empty parts. A control character, which a slip in a shell can leave in a name, becomes `?`.
fn normalized(path: &[u8]) -> Vec<u8> {
    let printable = |part: &[u8]| match str::from_utf8(part) {
        Ok(name) if is_hidden(name) => part.to_vec(),
        _ => part.iter().map(|byte| if byte.is_ascii_control() { b'?' } else { *byte }).collect(),
    };
    let parts = path.split(|byte| *byte == b'/').filter(|part| !matches!(*part, b"" | b"."));
    Vec::from_iter(parts.map(printable)).join(&b'/')
}

/// The content decides, because browsers unpack gzip without renaming the file.
fn decompressed(file: File, bytes_max: u64) -> Result<File, Error> {
    let mut start = [0; GZIP_MAGIC.len()];
    if file.read_exact_at(&mut start, 0).is_err() || start != GZIP_MAGIC {
        return Ok(file);
    }
    let mut packed = BufReader::new(file);
    let mut plain = tempfile::tempfile()?;
    let mut bytes = 0;
    // One gzip stream can follow another.
    while packed.fill_buf()?.first().is_some_and(|byte| *byte != 0) {
        bytes += io::copy(&mut GzDecoder::new(&mut packed).take(bytes_max - bytes + 1), &mut plain).map_err(damaged)?;
        if bytes > bytes_max {
            return Err(Error::TooLarge(format!("it has more than {} MiB; remove the large files", bytes_max >> 20)));
        }
    }
    // BSD tar pads its output with zeros.
    for byte in packed.bytes() {
        if byte? != 0 {
            refuse!("the tar file has other data after its end");
        }
    }
    Ok(plain)
}

/// Limits what the library reads for one entry. It seeks past the contents, so these bytes are all headers.
struct HeaderReader<'a> {
    file: &'a File,
    bytes: &'a Cell<u64>,
}

impl Read for HeaderReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.file.read(buffer)?;
        self.bytes.update(|bytes| bytes + count as u64);
        if self.bytes.get() > HEADER_BYTES_MAX {
            return Err(io::Error::other(format!("an entry's headers have more than {HEADER_BYTES_MAX} bytes")));
        }
        Ok(count)
    }
}

impl Seek for HeaderReader<'_> {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.file.seek(position)
    }
}

fn damaged(error: io::Error) -> Error {
    match error.kind() {
        io::ErrorKind::StorageFull => Error::Io(error),
        _ => unreadable("the tar file", error),
    }
}
