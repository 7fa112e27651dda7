//! Gives each state of the sources an id.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;
use std::{fs, io};

/// What the binary is made from. A hash instead of a commit, because the image is built without Git.
const SOURCES: [&str; 3] = ["crates", "migrations", "src"];

/// Files and folders that never reach the binary, so editing them must neither rebuild it nor change its id.
const IGNORED: [&str; 4] = ["README.md", "examples", "tests", "tests.rs"];

fn main() -> io::Result<()> {
    let mut hasher = DefaultHasher::new();
    // Cargo watches a folder with all that is in it, tests too. A new source file needs no watch, as an old one must
    // name it. Nothing names a new migration.
    println!("cargo:rerun-if-changed=migrations");
    for source in SOURCES {
        add(Path::new(source), &mut hasher)?;
    }
    println!("cargo:rustc-env=SOURCE_ID={:08x}", hasher.finish() >> 32);
    Ok(())
}

fn add(path: &Path, hasher: &mut DefaultHasher) -> io::Result<()> {
    if IGNORED.iter().any(|name| path.ends_with(name)) {
        return Ok(());
    }
    if !path.is_dir() {
        println!("cargo:rerun-if-changed={}", path.display());
        fs::read(path)?.hash(hasher);
        return Ok(());
    }
    let mut entries = fs::read_dir(path)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    entries.sort();
    entries.iter().try_for_each(|entry| add(entry, hasher))
}
