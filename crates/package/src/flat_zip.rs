//! Packs the cases into one zip with short names and without folders, which every judger can read.

use std::fs::File;
use std::io::{self, Read, Write};
use std::time::SystemTime;

use flate2::Compression;
use flate2::write::DeflateEncoder;
use judge_relay_judging::encoding::Encoding;
use judge_relay_judging::problem::{Definition, FileHash, case_files};
use rawzip::time::UtcDateTime;
use rawzip::{
    CompressionMethod, DataDescriptorOutput, RECOMMENDED_BUFFER_SIZE, ZipArchive, ZipArchiveWriter,
    ZipDataWriterConfig, ZipEntryWriter,
};

use crate::draft::Case;
use crate::oddities::{Oddities, Search};
use crate::spool::Spool;
use crate::text::{DataConverter, Utf8Check};
use crate::tree::{Tree, unreadable};
use crate::{Bounds, Error, data_encoding, some_of};

pub const CHUNK_BYTES: usize = 64 << 10;

pub struct Data {
    pub hash: FileHash,
    pub largest_answer: u64,
    /// The names of the cases whose input is a text without its last line end.
    pub unended_inputs: Vec<String>,
}

/// A file as the judge will see it.
pub struct Added {
    size: u64,
    lacks_line_end: bool,
}

/// `named` is the encoding of the texts that aren't UTF-8.
pub fn write(
    tree: &Tree,
    cases: &[Case],
    keeps_bytes: bool,
    named: Option<Encoding>,
    bounds: &Bounds,
    spool: &mut Spool,
    warnings: &mut Vec<String>,
) -> Result<Data, Error> {
    // The default level takes several times as long. It is for data that would not fit otherwise.
    for level in [Compression::fast(), Compression::default()] {
        let mut packer = Packer::new(spool.begin()?, level, keeps_bytes);
        let mut largest_answer = 0;
        let mut unended_inputs = Vec::new();
        for (index, case) in cases.iter().enumerate() {
            if packer.zip.stream_offset() > bounds.packed_bytes {
                break;
            }
            let (input, answer) = case_files(index);
            let mut add = |path: &str, name: &str| {
                packer.add_from(data_encoding::code_page(tree, path, named)?, path, tree.reader(path)?, name)
            };
            if add(&case.input, &input)?.lacks_line_end {
                unended_inputs.push(case.name.clone());
            }
            let added = match &case.answer {
                Some(path) => add(path, &answer)?,
                None => packer.add(&answer, io::empty(), &answer)?,
            };
            largest_answer = largest_answer.max(added.size);
        }
        let notes = packer.warnings();
        let file = packer.finish()?;
        if file.size <= bounds.packed_bytes {
            warnings.extend(notes);
            return Ok(Data { hash: file.keep(), largest_answer, unended_inputs });
        }
    }
    let limit = bounds.packed_bytes;
    Err(too_large(&format!("the test data has more than {limit} bytes as a zip")))
}

fn too_large(problem: &str) -> Error {
    Error::TooLarge(format!(
        "{problem}; use fewer or smaller cases, or raise JUDGE_RELAY_UPLOAD_BYTES. Then give the judger as much in \
         JUDGER_DOWNLOAD_BYTES, and four times that in JUDGER_UNPACKED_BYTES"
    ))
}

impl Data {
    /// An interactor or a driver is the author's own, and reads the input in place of the submission.
    pub fn warning_of_line_ends(&self, definition: &Definition) -> Option<String> {
        let has_driver = definition.included.values().any(|included| included.driver.is_some());
        if self.unended_inputs.is_empty() || has_driver || definition.judging.is_interactive() {
            return None;
        }
        Some(format!(
            "the input of these cases lacks its last line end: {}. A program that reads up to a line end, or cuts \
             off a line's last character, works at a terminal but can fail here; add the line end, or confirm the \
             files with the option keep_bytes",
            some_of(self.unended_inputs.iter().map(String::as_str))
        ))
    }
}

/// No file gives more than its stated size, so a zip bomb is refused before it is unpacked.
pub fn check_sizes(tree: &Tree, cases: &[Case], bounds: &Bounds) -> Result<(), Error> {
    let mut total = 0;
    for path in cases.iter().flat_map(|case| std::iter::once(&case.input).chain(&case.answer)) {
        let size = tree.size(path);
        total = size.saturating_add(total);
        let problem = if size > bounds.packed_bytes {
            format!("{path} has more than {} bytes", bounds.packed_bytes)
        } else if total > bounds.unpacked_bytes {
            format!("the test data has more than {} bytes", bounds.unpacked_bytes)
        } else {
            continue;
        };
        return Err(too_large(&problem));
    }
    Ok(())
}

/// Only the last chunk of a file is shorter than [`CHUNK_BYTES`].
pub fn next_chunk(reader: &mut impl Read, path: &str) -> Result<Vec<u8>, Error> {
    let mut chunk = Vec::with_capacity(CHUNK_BYTES);
    reader.take(CHUNK_BYTES as u64).read_to_end(&mut chunk).map_err(|error| unreadable(path, error))?;
    Ok(chunk)
}

/// Writes a zip.
pub struct Packer<W> {
    zip: ZipArchiveWriter<W>,
    level: Compression,
    keeps_bytes: bool,
    /// `None` for test data, whose hash must depend only on its content.
    time: Option<UtcDateTime>,
    converted: Vec<String>,
    not_utf_8: Vec<String>,
    oddities: Oddities,
}

impl<W: Write> Packer<W> {
    pub fn new(out: W, level: Compression, keeps_bytes: bool) -> Packer<W> {
        Packer {
            zip: ZipArchiveWriter::new(out),
            level,
            keeps_bytes,
            time: None,
            converted: Vec::new(),
            not_utf_8: Vec::new(),
            oddities: Oddities::default(),
        }
    }

    /// For a zip that people unpack. It keeps the bytes of each file, and gives it this date.
    pub fn for_people(out: W, time: SystemTime) -> Packer<W> {
        let seconds = time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs();
        let time = Some(UtcDateTime::from_unix(seconds.cast_signed()));
        Packer { time, ..Packer::new(out, Compression::default(), true) }
    }

    pub fn finish(self) -> io::Result<W> {
        self.zip.finish().map_err(io::Error::other)
    }

    fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        if !self.converted.is_empty() {
            let files = some_of(self.converted.iter().map(String::as_str));
            warnings.push(format!(
                "CRLF line ends, byte order marks or encodings were converted in {files}; the option keep_bytes \
                 prevents that"
            ));
        }
        if !self.not_utf_8.is_empty() {
            let files = some_of(self.not_utf_8.iter().map(String::as_str));
            warnings.push(format!(
                "these files are not text in UTF-8, which programs read and print: {files}; convert them, or \
                 confirm them with the option keep_bytes"
            ));
        }
        warnings.extend(self.oddities.warnings());
        warnings
    }

    /// Adds the file `path` under `name`.
    pub fn add(&mut self, path: &str, reader: impl Read, name: &str) -> Result<Added, Error> {
        self.add_from(None, path, reader, name)
    }

    /// Adds all files of a flat zip to a folder, without unpacking them.
    pub fn copy_all(&mut self, flat_zip: File, folder: &str) -> io::Result<()> {
        let mut buffer = vec![0; RECOMMENDED_BUFFER_SIZE];
        let archive = ZipArchive::from_file(flat_zip, &mut buffer).map_err(io::Error::other)?;
        let mut headers = archive.entries(&mut buffer);
        while let Some(header) = headers.next_entry().map_err(io::Error::other)? {
            let path = format!("{folder}/{}", String::from_utf8_lossy(header.file_path().as_bytes()));
            let stored = archive.get_entry(header.wayfinder()).map_err(io::Error::other)?;
            let (mut entry, _) = start_entry(&mut self.zip, &path, self.time)?;
            io::copy(&mut stored.reader(), &mut entry)?;
            let descriptor = DataDescriptorOutput::new(header.crc32(), header.uncompressed_size_hint());
            entry.finish(descriptor).map_err(io::Error::other)?;
        }
        Ok(())
    }

    fn add_from(
        &mut self,
        code_page: Option<Encoding>,
        path: &str,
        mut reader: impl Read,
        name: &str,
    ) -> Result<Added, Error> {
        let (mut entry, config) = start_entry(&mut self.zip, name, self.time)?;
        let mut writer = config.wrap(DeflateEncoder::new(&mut entry, self.level));
        let mut chunk = next_chunk(&mut reader, path)?;
        let mut converter = DataConverter::for_file(&chunk, code_page).filter(|_| !self.keeps_bytes);
        // The compressor's output depends on the sizes of its writes, which must not depend on what was converted.
        let mut pending = Vec::new();
        let mut utf_8 = Utf8Check::default();
        let mut search = Search::default();
        let mut last_byte = None;
        loop {
            let is_last = chunk.len() < CHUNK_BYTES;
            match &mut converter {
                Some(converter) => pending.extend_from_slice(&converter.convert(&chunk, is_last)),
                None => pending.extend_from_slice(&chunk),
            }
            let ready = if is_last { pending.len() } else { pending.len() - pending.len() % CHUNK_BYTES };
            pending[..ready].chunks(CHUNK_BYTES).try_for_each(|part| writer.write_all(part))?;
            if ready > 0 && converter.is_some() {
                utf_8.feed(&pending[..ready], |text| search.feed(text));
            }
            last_byte = pending[..ready].last().copied().or(last_byte);
            pending.drain(..ready);
            if is_last {
                break;
            }
            chunk = next_chunk(&mut reader, path)?;
        }
        let is_text = converter.is_some() && utf_8.has_passed();
        if !self.keeps_bytes && !is_text {
            self.not_utf_8.push(path.to_owned());
        } else {
            self.oddities.add(path, search.finish());
        }
        if converter.is_some_and(|converter| converter.has_changed) {
            self.converted.push(path.to_owned());
        }
        let (encoder, descriptor) = writer.finish().map_err(io::Error::other)?;
        encoder.finish()?;
        let size = descriptor.uncompressed_size();
        entry.finish(descriptor).map_err(io::Error::other)?;
        Ok(Added { size, lacks_line_end: is_text && last_byte.is_some_and(|byte| byte != b'\n') })
    }
}

fn start_entry<'zip, W: Write>(
    zip: &'zip mut ZipArchiveWriter<W>,
    name: &str,
    time: Option<UtcDateTime>,
) -> io::Result<(ZipEntryWriter<'zip, W>, ZipDataWriterConfig)> {
    let mut entry = zip.new_file(name).compression_method(CompressionMethod::DEFLATE);
    if let Some(time) = time {
        // Without permissions, the entry claims to come from DOS, and `unzip` converts its name from that code page.
        entry = entry.unix_permissions(0o100_644).last_modified(time);
    }
    entry.start().map_err(io::Error::other)
}
