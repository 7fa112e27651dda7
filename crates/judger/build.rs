//! Compiles the watcher of the local sandbox into an object file, which the judger embeds and links at its start.
//!
//! A static program made here would put the C library, with its licence and its flaws, into every release.

use std::error::Error;
use std::path::Path;
use std::{env, fs};

const FOLDER: &str = "src/sandbox/local/watcher";

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed={FOLDER}");
    let mut build = cc::Build::new();
    // The same code in every profile, so that the tests run what a release runs. `scripts/check-watcher` compiles it
    // with the same flags, and only there a warning is an error.
    build.file(Path::new(FOLDER).join("main.c")).opt_level(2).debug(false);
    for flag in fs::read_to_string(Path::new(FOLDER).join("compile_flags.txt"))?.lines() {
        build.flag(flag);
    }
    let objects = build.try_compile_intermediates()?;
    fs::copy(&objects[0], Path::new(&env::var("OUT_DIR")?).join("watcher.o"))?;
    Ok(())
}
