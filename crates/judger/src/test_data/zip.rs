//! Unpacks a zip within limits. Its names are only keys of a map, so no entry can choose where it is written.

use std::collections::HashMap;
use std::io::Read;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use flate2::bufread::DeflateDecoder;
use rawzip::{CompressionMethod, ZipArchive};
use tokio::sync::Semaphore;

use crate::content::{Content, ContentWriter};
use crate::memory;
use crate::settings::Settings;

const ENTRIES_MAX: usize = 10_000;
const NAME_BYTES_MAX: usize = 1024;
/// Of the small zips, and again of the large ones. More would only share the CPU, until all exceed their time limit.
const AT_ONCE: usize = 2;
/// A zip is small if neither it nor its files together have more bytes.
const SMALL_BYTES: u64 = 16 << 20;

/// Each size has its own queue, so neither waits for the other.
static SMALL_TURNS: Semaphore = Semaphore::const_new(AT_ONCE);
static LARGE_TURNS: Semaphore = Semaphore::const_new(AT_ONCE);

/// The files of a zip, by their path in it.
pub type Archive = HashMap<String, Content>;

/// The time limit begins when the zip has its turn and its memory.
pub async fn unpack(zip: Content, settings: Arc<Settings>, limit: Duration) -> anyhow::Result<Archive> {
    in_turn(zip, move |bytes| extract(bytes, &settings, Instant::now() + limit)).await
}

async fn in_turn<T: Send + 'static>(
    zip: Content,
    work: impl FnOnce(&[u8]) -> anyhow::Result<T> + Send + 'static,
) -> anyhow::Result<T> {
    if zip.size <= SMALL_BYTES {
        // The turns already bound the memory of these zips, so they do not wait for that of the large ones.
        let turn = SMALL_TURNS.acquire().await?;
        let bytes = zip.read().await?;
        if declared_bytes(&bytes) <= SMALL_BYTES {
            drop(zip);
            return on_thread(turn, move || work(&bytes)).await;
        }
    }
    let turn = LARGE_TURNS.acquire().await?;
    let reservation = memory::reserve(zip.size).await;
    let bytes = zip.read().await?;
    // The zip itself need not stay on the disk while it is unpacked.
    drop(zip);
    on_thread((turn, reservation), move || work(&bytes)).await
}

/// The thread goes on if this future is dropped, so it holds the permits.
async fn on_thread<T: Send + 'static>(
    permits: impl Send + 'static,
    work: impl FnOnce() -> anyhow::Result<T> + Send + 'static,
) -> anyhow::Result<T> {
    let with_permits = move || {
        let _permits = permits;
        work()
    };
    tokio::task::spawn_blocking(with_permits).await?
}

/// The size of its files, as far as the zip tells it.
pub fn declared_bytes(bytes: &[u8]) -> u64 {
    let Ok(zip) = ZipArchive::from_slice(bytes) else { return 0 };
    let headers = zip.entries().take(ENTRIES_MAX).map_while(Result::ok);
    headers.map(|header| header.uncompressed_size_hint()).fold(0, u64::saturating_add)
}

/// Blocks. Sizes are counted while unpacking, because the zip's own may be false.
fn extract(bytes: &[u8], settings: &Settings, deadline: Instant) -> anyhow::Result<Archive> {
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

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use tokio::time::timeout;

    use super::*;

    /// A zip of few bytes, with one file of this size.
    fn zip_of(bytes: u64) -> Content {
        let mut packed = Vec::new();
        let mut zip = rawzip::ZipArchiveWriter::new(&mut packed);
        let (mut entry, config) = zip.new_file("a").compression_method(CompressionMethod::DEFLATE).start().unwrap();
        let mut writer = config.wrap(flate2::write::DeflateEncoder::new(&mut entry, flate2::Compression::fast()));
        std::io::copy(&mut std::io::repeat(0).take(bytes), &mut writer).unwrap();
        let (encoder, descriptor) = writer.finish().unwrap();
        encoder.finish().unwrap();
        entry.finish(descriptor).unwrap();
        zip.finish().unwrap();
        bytes::Bytes::from(packed).into()
    }

    /// The paused clock moves only while no thread works.
    #[tokio::test(start_paused = true)]
    async fn each_size_has_its_own_turns() {
        let hour = Duration::from_secs(3600);
        let unpack = |zip: &Content| in_turn(zip.clone(), |_| Ok(()));
        let small = zip_of(SMALL_BYTES);
        let large = Content::filler(SMALL_BYTES as usize + 1);
        let well_packed = zip_of(SMALL_BYTES + 1);
        for (taken, waiting, passing) in
            [(&LARGE_TURNS, &large, &small), (&LARGE_TURNS, &well_packed, &small), (&SMALL_TURNS, &small, &large)]
        {
            let others = taken.acquire_many(AT_ONCE as u32).await.unwrap();
            let mut waiting = pin!(unpack(waiting));
            assert!(timeout(hour, &mut waiting).await.is_err());
            timeout(hour, unpack(passing)).await.unwrap().unwrap();
            drop(others);
            waiting.await.unwrap();
        }
    }
}
