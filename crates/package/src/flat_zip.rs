//! Packs the cases into one zip with short names and without folders, which every judger can read.

use std::io::{self, Read, Write};

use flate2::Compression;
use flate2::write::DeflateEncoder;
use judge_relay_protocol::problem::{FileHash, case_files};
use rawzip::{CompressionMethod, ZipArchiveWriter};

use crate::draft::Case;
use crate::spool::{Spool, Writer};
use crate::text::DataConverter;
use crate::tree::{Tree, unreadable};
use crate::{Bounds, Error, some_of};

const CHUNK_BYTES: usize = 64 << 10;

pub struct Data {
    pub hash: FileHash,
    pub largest_answer: u64,
}

pub fn write(
    tree: &Tree,
    cases: &[Case],
    keeps_bytes: bool,
    bounds: &Bounds,
    spool: &mut Spool,
    warnings: &mut Vec<String>,
) -> Result<Data, Error> {
    check_sizes(tree, cases, bounds)?;
    // The default level takes several times as long. It is for data that would not fit otherwise.
    for level in [Compression::fast(), Compression::default()] {
        let mut packer =
            Packer { zip: ZipArchiveWriter::new(spool.begin()?), tree, level, keeps_bytes, converted: Vec::new() };
        let mut largest_answer = 0;
        for (index, case) in cases.iter().enumerate() {
            if packer.zip.stream_offset() > bounds.packed_bytes {
                break;
            }
            let (input, answer) = case_files(index);
            packer.add(&case.input, &input)?;
            largest_answer = largest_answer.max(packer.add(&case.answer, &answer)?);
        }
        let file = packer.zip.finish().map_err(io::Error::other)?;
        if file.size <= bounds.packed_bytes {
            if !packer.converted.is_empty() {
                let files = some_of(packer.converted);
                warnings.push(format!(
                    "CRLF line ends, byte order marks or UTF-16 were converted in {files}; the option keep_bytes prevents that"
                ));
            }
            return Ok(Data { hash: file.keep(), largest_answer });
        }
    }
    let limit = bounds.packed_bytes;
    Err(Error::TooLarge(format!("the test data has more than {limit} bytes as a zip; use fewer or smaller cases")))
}

/// No file gives more than its stated size, so a zip bomb is refused before it is unpacked.
fn check_sizes(tree: &Tree, cases: &[Case], bounds: &Bounds) -> Result<(), Error> {
    let mut total = 0;
    for path in cases.iter().flat_map(|case| [&case.input, &case.answer]) {
        let size = tree.size(path);
        total = size.saturating_add(total);
        let problem = if size > bounds.packed_bytes {
            format!("{path} has more than {} bytes", bounds.packed_bytes)
        } else if total > bounds.unpacked_bytes {
            format!("the test data has more than {} bytes", bounds.unpacked_bytes)
        } else {
            continue;
        };
        return Err(Error::TooLarge(format!("{problem}; use fewer or smaller cases")));
    }
    Ok(())
}

struct Packer<'a> {
    zip: ZipArchiveWriter<Writer<'a>>,
    tree: &'a Tree,
    level: Compression,
    keeps_bytes: bool,
    converted: Vec<&'a str>,
}

impl<'a> Packer<'a> {
    /// Returns the size of the file as the judge will see it.
    fn add(&mut self, path: &'a str, name: &str) -> Result<u64, Error> {
        let entry = self.zip.new_file(name).compression_method(CompressionMethod::DEFLATE);
        let (mut entry, config) = entry.start().map_err(io::Error::other)?;
        let mut writer = config.wrap(DeflateEncoder::new(&mut entry, self.level));
        let mut reader = self.tree.reader(path)?;
        let mut next_chunk = || {
            let mut chunk = Vec::with_capacity(CHUNK_BYTES);
            let read = reader.by_ref().take(CHUNK_BYTES as u64).read_to_end(&mut chunk);
            read.map(|_| chunk).map_err(|error| unreadable(path, error))
        };
        let mut chunk = next_chunk()?;
        let mut converter = DataConverter::for_file(&chunk).filter(|_| !self.keeps_bytes);
        // The compressor's output depends on the sizes of its writes, which must not depend on what was converted.
        let mut pending = Vec::new();
        loop {
            let is_last = chunk.len() < CHUNK_BYTES;
            match &mut converter {
                Some(converter) => pending.extend_from_slice(&converter.convert(&chunk, is_last)),
                None => pending.extend_from_slice(&chunk),
            }
            let ready = if is_last { pending.len() } else { pending.len() - pending.len() % CHUNK_BYTES };
            pending[..ready].chunks(CHUNK_BYTES).try_for_each(|part| writer.write_all(part))?;
            pending.drain(..ready);
            if is_last {
                break;
            }
            chunk = next_chunk()?;
        }
        if converter.is_some_and(|converter| converter.has_changed) {
            self.converted.push(path);
        }
        let (encoder, descriptor) = writer.finish().map_err(io::Error::other)?;
        encoder.finish()?;
        let size = descriptor.uncompressed_size();
        entry.finish(descriptor).map_err(io::Error::other)?;
        Ok(size)
    }
}
