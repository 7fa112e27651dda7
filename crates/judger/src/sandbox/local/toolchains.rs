//! The files of this machine that compilers and interpreters need. Programs may read these, and no others.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};

const SYSTEM: [&str; 6] = ["/usr", "/bin", "/lib", "/lib64", "/etc/alternatives", "/etc/ld.so.cache"];

pub struct Toolchains {
    /// Some of these paths may not exist.
    pub system: Vec<PathBuf>,
    /// The toolchain of rustup, which is in a home folder.
    pub rust: Option<PathBuf>,
    pub probes: Vec<Probe>,
}

/// A quick command that prints the same first line whenever one toolchain is within reach, such as its version.
pub struct Probe {
    pub arguments: Vec<String>,
    /// `NAME=value`.
    pub environment: Vec<String>,
}

impl Toolchains {
    pub fn find(with_rust: bool, probes: Vec<Probe>) -> Toolchains {
        let system = SYSTEM.into_iter().map(PathBuf::from).chain(in_etc("java")).collect();
        Toolchains { system, rust: with_rust.then(rust_toolchain).flatten(), probes }
    }

    pub fn of_system() -> Toolchains {
        Toolchains::find(false, Vec::new())
    }
}

/// The entries of `/etc` whose names begin with this prefix.
pub fn in_etc(prefix: &str) -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir("/etc").into_iter().flatten().flatten();
    entries.filter(move |entry| entry.file_name().to_string_lossy().starts_with(prefix)).map(|entry| entry.path())
}

fn rust_toolchain() -> Option<PathBuf> {
    let mut rustc = Command::new("rustc");
    rustc.args(["--print", "sysroot"]).env("RUSTUP_AUTO_INSTALL", "0").stdin(Stdio::null());
    let path = PathBuf::from(String::from_utf8(rustc.output().ok()?.stdout).ok()?.trim());
    (path.is_absolute() && !path.starts_with("/usr")).then_some(path)
}
