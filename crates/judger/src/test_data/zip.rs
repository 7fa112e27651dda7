//! Unpacks a zip within limits. Its names are only keys of a map, so no entry can choose where it is written.

use std::collections::HashMap;
use std::io::Read;
use std::time::Instant;

use anyhow::{Context, bail, ensure};
use flate2::bufread::DeflateDecoder;
use rawzip::{CompressionMethod, ZipArchive};

use crate::content::{Content, ContentWriter};
use crate::settings::Settings;

const ENTRIES_MAX: usize = 10_000;
const NAME_BYTES_MAX: usize = 1024;

/// The files of a zip, by their path in it.
pub type Archive = HashMap<String, Content>;

/// Blocks. Sizes are counted while unpacking, because the zip's own may be false.
pub fn unpack(bytes: &[u8], settings: &Settings, deadline: Instant) -> anyhow::Result<Archive> {
    let zip = ZipArchive::from_slice(bytes).context("it is not a zip file")?;
    let (file_max, total_max) = (settings.options.download_bytes, settings.options.unpacked_bytes);
    let (mut files, mut total, mut buffer) = (Archive::new(), 0, vec![0; 64 << 10]);
    ensure!(zip.entries().nth(ENTRIES_MAX).is_none(), "the zip has more than {ENTRIES_MAX} entries");
    for header in zip.entries() {
        let header = header.context("the zip is damaged")?;
        if header.is_dir() {
            continue;
        }
        let name = normalised(&String::from_utf8_lossy(header.file_path().as_ref()));
        ensure!(name.len() <= NAME_BYTES_MAX, "a path in the zip has more than {NAME_BYTES_MAX} bytes");
        let damaged = || format!("{name} in the zip is damaged or encrypted");
        let entry = zip.get_entry(header.wayfinder()).with_context(damaged)?;
        let reader: Box<dyn Read> = match header.compression_method() {
            CompressionMethod::STORE => Box::new(entry.data()),
            CompressionMethod::DEFLATE => Box::new(DeflateDecoder::new(entry.data())),
            _ => bail!("{name} in the zip has an unsupported compression; use deflate"),
        };
        let (mut reader, mut file) = (entry.verifying_reader(reader), ContentWriter::new(settings.folder.path())?);
        while let read @ 1.. = reader.read(&mut buffer).with_context(damaged)? {
            total += read as u64;
            ensure!(
                total <= total_max,
                "it unpacks to more than {total_max} bytes; raise the judger's --unpacked-bytes"
            );
            ensure!(
                file.size + read as u64 <= file_max,
                "{name} has more than {file_max} bytes; raise the judger's --download-bytes"
            );
            ensure!(Instant::now() < deadline, "unpacking takes too long; raise the judger's --download-ms");
            file.append(&buffer[..read]).context("the judger's --work-dir cannot be written")?;
        }
        files.insert(name, file.finish());
    }
    Ok(files)
}

/// A path without `./`, and with `/` where some Windows programs write `\`.
pub fn normalised(path: &str) -> String {
    path.split(['/', '\\']).filter(|part| !matches!(*part, "" | ".")).collect::<Vec<_>>().join("/")
}
