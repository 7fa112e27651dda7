//! Packs a problem on this machine into one zip, from which the service reads the same problem.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufWriter, Read, Write};
use std::path::Path;

use flate2::Compression;
use flate2::write::DeflateEncoder;
use judge_relay_judging::problem::UploadOptions;
use rawzip::path::EntryPath;
use rawzip::{CompressionMethod, ZipArchiveWriter};

use crate::flat_zip::next_chunk;
use crate::outside::{self, Programs};
use crate::tree::listing::{Entry, list_raw};
use crate::tree::{Tree, reader_of, split_folder, unreadable};
use crate::{Bounds, Error, Input, check_zip_size, programs, refuse};

const FILE: u32 = 0o100_644;
const LINK: u32 = 0o120_777;
/// At least as much as a zip adds to an entry's content.
const OVERHEAD_BYTES: u64 = 1024;

/// The zip to send for a folder or a zip. It also gets the checker and the interactor, if they're files elsewhere.
pub fn zip_for_service(path: &Path, options: &UploadOptions, bounds: &Bounds) -> Result<File, Error> {
    let input = Input::Local(path.to_owned());
    check_zip_size(&input, bounds)?;
    let mut outside = Programs::new();
    for option in options.checker.iter().chain(&options.interactor) {
        if Path::new(option).is_file()
            && !is_among(&Tree::open(Input::Local(path.to_owned()), options.encoding)?, option)
        {
            outside.extend(programs::from_disk(option)?.map(|program| (option.clone(), program)));
        }
    }
    if outside.is_empty() && !path.is_dir() {
        return File::open(path).map_err(|error| unreadable(path.display(), error));
    }
    let (source, entries) = list_raw(input)?;
    let size = |entry: &Entry| if let Entry::File(content) = entry { content.size } else { 0 };
    let total =
        entries.iter().fold(0, |total, one| size(&one.entry).saturating_add(total).saturating_add(OVERHEAD_BYTES));
    let outside_json = serde_json::to_vec(&outside).map_err(io::Error::from)?;
    // The service compresses the cases again, so doing it here too would double the time of an upload.
    let is_compressed = total.saturating_add(outside_json.len() as u64 + OVERHEAD_BYTES) > bounds.packed_bytes;
    let mut zip = Zip { writer: ZipArchiveWriter::new(BufWriter::new(tempfile::tempfile()?)), is_compressed, bounds };
    zip.add(outside::FILE.as_bytes(), FILE, &outside_json[..])?;
    for one in entries {
        let content_of = |content| reader_of(source.as_ref(), &String::from_utf8_lossy(&one.name), content);
        match &one.entry {
            Entry::File(content) => zip.add(&one.name, FILE, content_of(content)?)?,
            Entry::ZippedLink(content) => zip.add(&one.name, LINK, content_of(content)?)?,
            Entry::Link(target) => zip.add(&one.name, LINK, &target[..])?,
        }
    }
    Ok(zip.writer.finish().map_err(io::Error::other)?.into_inner().map_err(io::Error::from)?)
}

/// Only the service knows which folder is the problem's, so any of them counts.
fn is_among(tree: &Tree, option: &str) -> bool {
    let name = split_folder(option).1;
    let namesakes = tree.below("").filter(|path| split_folder(path).1.eq_ignore_ascii_case(name));
    let ends = namesakes.flat_map(|path| path.match_indices('/').map(|(at, _)| &path[..=at]));
    BTreeSet::from_iter(ends.chain([""])).into_iter().any(|folder| tree.within(folder).find(option).is_some())
}

struct Zip<'a> {
    writer: ZipArchiveWriter<BufWriter<File>>,
    is_compressed: bool,
    bounds: &'a Bounds,
}

impl Zip<'_> {
    /// The name's bytes stay as they are, because only the service knows their encoding.
    fn add(&mut self, name: &[u8], mode: u32, content: impl Read) -> Result<(), Error> {
        let method = if self.is_compressed { CompressionMethod::DEFLATE } else { CompressionMethod::STORE };
        let start = self.writer.new_file(EntryPath::verbatim(name)).compression_method(method).unix_permissions(mode);
        let (mut entry, config) = start.start().map_err(io::Error::other)?;
        let descriptor = if self.is_compressed {
            let mut writer = config.wrap(DeflateEncoder::new(&mut entry, Compression::fast()));
            copy(name, content, &mut writer)?;
            let (encoder, descriptor) = writer.finish().map_err(io::Error::other)?;
            encoder.finish().map(|_| descriptor)?
        } else {
            let mut writer = config.wrap(&mut entry);
            copy(name, content, &mut writer)?;
            writer.finish().map_err(io::Error::other)?.1
        };
        entry.finish(descriptor).map_err(io::Error::other)?;
        let limit = self.bounds.packed_bytes;
        if self.writer.stream_offset() > limit {
            refuse!(
                "the files have more than {limit} bytes as a zip; leave out what judging doesn't need, or raise \
                 JUDGE_RELAY_UPLOAD_BYTES in the service, and --upload-bytes if you use it"
            );
        }
        Ok(())
    }
}

/// Unlike `io::copy`, it tells an unreadable file from a full disk.
fn copy(name: &[u8], mut content: impl Read, writer: &mut impl Write) -> Result<(), Error> {
    let name = String::from_utf8_lossy(name);
    loop {
        match next_chunk(&mut content, &name)? {
            chunk if chunk.is_empty() => return Ok(()),
            chunk => writer.write_all(&chunk)?,
        }
    }
}
