//! The bytes of a source or a test file with their hash: in memory if they came with the request, else on disk.

use std::fs;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use sha2::{Digest, Sha256};
use tempfile::{NamedTempFile, TempPath};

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
        Content { hash: hex::encode(Sha256::digest(&bytes)), size: bytes.len() as u64, backing: Backing::Memory(bytes) }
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

    /// Blocks, so it is meant for a few bytes.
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
    pub size: u64,
}

impl ContentWriter {
    pub fn new(folder: &Path) -> io::Result<ContentWriter> {
        crate::work_folder::restore(folder)?;
        Ok(ContentWriter { file: NamedTempFile::new_in(folder)?, hasher: Sha256::new(), size: 0 })
    }

    pub fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.hasher.update(bytes);
        self.size += bytes.len() as u64;
        self.file.write_all(bytes)
    }

    pub fn finish(self) -> Content {
        let backing = Backing::Disk(Arc::new(self.file.into_temp_path()));
        Content { hash: hex::encode(self.hasher.finalize()), size: self.size, backing }
    }
}
