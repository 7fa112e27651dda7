//! The bytes of a source or a test file with their hash: in memory if they're very few or came with the request,
//! else on disk.

use std::fs;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use futures_util::stream::{self, BoxStream, StreamExt};
use rustix::buffer::spare_capacity;
use sha2::{Digest, Sha256};
use tempfile::{NamedTempFile, TempPath};

const CHUNK_BYTES: usize = 512 << 10;
/// Hashing this much takes less time than handing a read to another thread.
const QUICK_HASH_BYTES: u64 = 4 << 10;

/// A file's hash and path take about as much memory as this.
pub const IN_MEMORY_BYTES: u64 = 256;

/// Cheap to clone. A file on disk is deleted with the last clone.
#[derive(Clone)]
pub struct Content {
    /// SHA-256 in lower-case hex.
    pub hash: String,
    pub size: u64,
    backing: Backing,
}

#[derive(Clone)]
enum Backing {
    Memory(Bytes),
    Disk(Arc<TempPath>),
}

impl From<Bytes> for Content {
    fn from(bytes: Bytes) -> Content {
        Content { hash: hash_of(&bytes), size: bytes.len() as u64, backing: Backing::Memory(bytes) }
    }
}

impl From<String> for Content {
    fn from(text: String) -> Content {
        Bytes::from(text).into()
    }
}

impl Content {
    /// Bytes that only take room. Hashing them would cost more than writing them, so the hash is only a name.
    pub fn filler(bytes: usize) -> Content {
        let backing = Backing::Memory(vec![b'.'; bytes].into());
        Content { hash: format!("filler-{bytes}"), size: bytes as u64, backing }
    }

    pub async fn read(&self) -> io::Result<Bytes> {
        match &self.backing {
            Backing::Memory(bytes) => Ok(bytes.clone()),
            Backing::Disk(path) => read_file(path.to_path_buf(), self.size).await,
        }
    }

    /// Reads the bytes only as they are taken, so that a file of any size needs little memory.
    pub fn chunks(&self) -> io::Result<BoxStream<'static, io::Result<Bytes>>> {
        let size = self.size as usize;
        let ranges =
            stream::iter((0..size).step_by(CHUNK_BYTES)).map(move |start| start..size.min(start + CHUNK_BYTES));
        let file = match self.backing.clone() {
            Backing::Memory(bytes) => return Ok(ranges.map(move |range| Ok(bytes.slice(range))).boxed()),
            Backing::Disk(path) => Arc::new(fs::File::open(&*path)?),
        };
        Ok(ranges.then(move |range| read_chunk(Arc::clone(&file), range.len())).boxed())
    }

    /// Whether the content is tiny and equals these bytes. It reads nothing from the disk.
    pub fn is_tiny_copy_of(&self, bytes: &[u8]) -> bool {
        self.size <= QUICK_HASH_BYTES && self.size == bytes.len() as u64 && self.hash == hash_of(bytes)
    }

    /// Blocks, so an actor's thread should ask for only a few bytes.
    pub fn beginning(&self, bytes_max: usize) -> io::Result<Bytes> {
        match &self.backing {
            Backing::Memory(bytes) => Ok(bytes.slice(..bytes_max.min(bytes.len()))),
            Backing::Disk(path) => beginning_of(path, bytes_max as u64),
        }
    }

    /// Makes the bytes available under a new path of the same file system.
    pub fn link(&self, to: &Path) -> io::Result<()> {
        match &self.backing {
            Backing::Memory(bytes) => fs::write(to, bytes),
            Backing::Disk(path) => fs::hard_link(&**path, to),
        }
    }
}

fn hash_of(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}

async fn read_chunk(file: Arc<fs::File>, size: usize) -> io::Result<Bytes> {
    // The thread that will free the buffer allocates it, and so reuses the memory of earlier chunks.
    let mut bytes = Vec::with_capacity(size);
    let read = move || {
        while bytes.len() < size {
            if rustix::io::read(&file, spare_capacity(&mut bytes))? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
        Ok(bytes.into())
    };
    tokio::task::spawn_blocking(read).await?
}

/// Reads up to so many bytes of a file without blocking the actors' thread.
pub async fn read_file(path: PathBuf, bytes_max: u64) -> io::Result<Bytes> {
    tokio::task::spawn_blocking(move || beginning_of(&path, bytes_max)).await?
}

pub fn beginning_of(path: &Path, bytes_max: u64) -> io::Result<Bytes> {
    let file = fs::File::open(path)?;
    let mut bytes = Vec::with_capacity(file.metadata()?.len().min(bytes_max) as usize);
    file.take(bytes_max).read_to_end(&mut bytes)?;
    Ok(bytes.into())
}

/// Writes a [`Content`] to disk, under a random name.
pub struct ContentWriter {
    file: NamedTempFile,
    hasher: Sha256,
    /// The whole content, while it's no larger than [`IN_MEMORY_BYTES`].
    few_bytes: Vec<u8>,
    pub size: u64,
}

impl ContentWriter {
    pub fn new(folder: &Path) -> io::Result<ContentWriter> {
        crate::work_folder::restore(folder)?;
        Ok(ContentWriter {
            file: NamedTempFile::new_in(folder)?,
            hasher: Sha256::new(),
            few_bytes: Vec::new(),
            size: 0,
        })
    }

    pub fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.hasher.update(bytes);
        self.size += bytes.len() as u64;
        if self.size <= IN_MEMORY_BYTES {
            self.few_bytes.extend_from_slice(bytes);
        }
        self.file.write_all(bytes)
    }

    pub fn finish(self) -> Content {
        let backing = match self.size {
            0..=IN_MEMORY_BYTES => Backing::Memory(self.few_bytes.into()),
            _ => Backing::Disk(Arc::new(self.file.into_temp_path())),
        };
        Content { hash: hex::encode(self.hasher.finalize()), size: self.size, backing }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_few_bytes_need_no_file() {
        for (size, files) in [(0, 0), (IN_MEMORY_BYTES as usize, 0), (IN_MEMORY_BYTES as usize + 1, 1)] {
            let folder = tempfile::tempdir().unwrap();
            let mut writer = ContentWriter::new(folder.path()).unwrap();
            let bytes: Vec<u8> = (0..size).map(|index| index as u8).collect();
            bytes.chunks(100).for_each(|chunk| writer.append(chunk).unwrap());
            let content = writer.finish();
            assert_eq!(content.beginning(1000).unwrap(), bytes);
            assert_eq!(fs::read_dir(folder.path()).unwrap().count(), files);
        }
    }

    #[test]
    fn only_tiny_equal_bytes_are_a_copy() {
        let longest = "a".repeat(QUICK_HASH_BYTES as usize);
        let too_long = format!("{longest}a");
        for (content, bytes, expected) in [
            ("", "", true),
            ("12\n", "12\n", true),
            ("12\n", "13\n", false),
            ("12\n", "12", false),
            (&longest, &longest, true),
            (&too_long, &too_long, false),
        ] {
            assert_eq!(Content::from(content.to_owned()).is_tiny_copy_of(bytes.as_bytes()), expected, "{bytes:?}");
        }
    }
}
