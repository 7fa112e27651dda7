//! The bytes of a source or a test file with their hash: in memory if they came with the request, else on disk.

use std::fs;
use std::io::{self, Write};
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
    pub async fn read(&self) -> io::Result<Bytes> {
        match &self.backing {
            Backing::Memory(bytes) => Ok(bytes.clone()),
            Backing::Disk(path) => read_file(path.to_path_buf()).await,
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

/// Reads a file without blocking the actors' thread.
pub async fn read_file(path: PathBuf) -> io::Result<Bytes> {
    Ok(tokio::task::spawn_blocking(move || fs::read(path)).await??.into())
}

/// Writes a [`Content`] to disk, under a random name.
pub struct ContentWriter {
    file: NamedTempFile,
    hasher: Sha256,
    pub size: u64,
}

impl ContentWriter {
    pub fn new(folder: &Path) -> io::Result<ContentWriter> {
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
