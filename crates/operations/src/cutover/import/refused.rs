//! The file of the rows that are refused, or whose score or source isn't stored.

use std::fs::{File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use anyhow::Context;
use judge_relay_tabular::Reader;

const ADVICE: &str = "choose another file with --refused";

/// Where refused rows go. Only its owner can read it, because rows contain sources.
pub struct RefusedFile {
    path: PathBuf,
    file: Option<File>,
    header: String,
    extension: &'static str,
}

impl RefusedFile {
    /// A new file beside the input, created for the first refused row. It never replaces one that may have corrections.
    pub fn beside(input: &Path, reader: &Reader<'_>) -> RefusedFile {
        let (extension, header) = reader.refused_file();
        RefusedFile { path: input.to_owned(), file: None, header, extension }
    }

    /// This file, which is emptied now.
    pub fn at(path: &Path, reader: &Reader<'_>) -> anyhow::Result<RefusedFile> {
        let file = OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(path);
        let file = file.with_context(|| format!("{} cannot be written ({ADVICE})", path.display()))?;
        Ok(RefusedFile { file: Some(file), ..RefusedFile::beside(path, reader) })
    }

    /// Appends lines, and returns the file's path.
    pub(super) fn write(&mut self, lines: &str) -> anyhow::Result<&Path> {
        let text = std::mem::take(&mut self.header) + lines;
        let file = self.file.take().map_or_else(|| self.create(), Ok);
        file.and_then(|file| self.file.insert(file).write_all(text.as_bytes()))
            .with_context(|| format!("{} cannot be written ({ADVICE})", self.path.display()))?;
        Ok(&self.path)
    }

    fn create(&mut self) -> io::Result<File> {
        let (input, mut number) = (self.path.clone(), 1);
        loop {
            let suffix = if number == 1 { String::new() } else { format!("-{number}") };
            self.path = input.with_extension(format!("refused{suffix}.{}", self.extension));
            match OpenOptions::new().write(true).create_new(true).mode(0o600).open(&self.path) {
                Err(error) if error.kind() == ErrorKind::AlreadyExists => number += 1,
                opened => return opened,
            }
        }
    }
}
