//! The files of this machine that compilers and interpreters need. Programs may read these, and no others.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::children;
use super::further_paths::{self, RefusedPath};

const SYSTEM: [&str; 6] = ["/usr", "/bin", "/lib", "/lib64", "/etc/alternatives", "/etc/ld.so.cache"];
/// What the distributions keep of Pascal, PHP, Ruby, matplotlib and the fonts outside `/usr`.
const CONFIGURATION: [&str; 8] = [
    "/etc/fpc.cfg",
    "/etc/php.ini",
    "/etc/php.d",
    "/etc/php/php.ini",
    "/etc/php/conf.d",
    "/var/lib/gems",
    "/etc/matplotlibrc",
    "/etc/fonts",
];
/// In Debian's `/etc/php/VERSION`. The other folders there are for web servers, and may hold a site's passwords.
const PHP_FOLDERS: [&str; 2] = ["cli", "mods-available"];

pub struct Toolchains {
    /// Some of these paths may not exist.
    paths: BTreeSet<PathBuf>,
    /// The toolchain of rustup, which is in a home folder.
    pub rust: Option<PathBuf>,
    pub probes: Vec<Probe>,
    /// Whether a language compiles with `-m32`. No probe shows that, because compiling would delay the start.
    pub makes_32_bit_programs: bool,
}

/// A quick command that prints the same first line whenever one toolchain is within reach, such as its version.
pub struct Probe {
    pub arguments: Vec<String>,
    /// `NAME=value`.
    pub environment: Vec<String>,
}

impl Toolchains {
    pub fn find(with_rust: bool, probes: Vec<Probe>) -> Toolchains {
        let paths = SYSTEM.into_iter().map(PathBuf::from).chain(configuration()).collect();
        Toolchains { paths, rust: with_rust.then(rust_toolchain).flatten(), probes, makes_32_bit_programs: false }
    }

    /// Adds one of a language's `paths`. `data` lists the folders of this installation.
    pub fn add(&mut self, path: &Path, data: &[PathBuf]) -> Result<(), RefusedPath> {
        let real = further_paths::check(path, data)?;
        self.paths.extend([real, path.to_owned()]);
        Ok(())
    }

    /// The readable paths, without those that lie within another.
    pub fn paths(&self) -> impl Iterator<Item = &PathBuf> {
        self.paths.iter().filter(|path| !path.ancestors().skip(1).any(|parent| self.paths.contains(parent)))
    }

    pub fn of_system() -> Toolchains {
        Toolchains::find(false, Vec::new())
    }
}

fn configuration() -> impl Iterator<Item = PathBuf> {
    let php_versions = fs::read_dir("/etc/php").into_iter().flatten().flatten();
    let php = php_versions.flat_map(|version| PHP_FOLDERS.map(|folder| version.path().join(folder)));
    CONFIGURATION.into_iter().map(PathBuf::from).chain(in_etc("java")).chain(php).filter(|path| path.exists())
}

/// The entries of `/etc` whose names begin with this prefix.
pub fn in_etc(prefix: &str) -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir("/etc").into_iter().flatten().flatten();
    entries.filter(move |entry| entry.file_name().to_string_lossy().starts_with(prefix)).map(|entry| entry.path())
}

fn rust_toolchain() -> Option<PathBuf> {
    let mut rustc = Command::new("rustc");
    rustc.args(["--print", "sysroot"]).env("RUSTUP_AUTO_INSTALL", "0");
    let path = PathBuf::from(String::from_utf8(children::output(&mut rustc).ok()?.stdout).ok()?.trim());
    (path.is_absolute() && !path.starts_with("/usr")).then_some(path)
}
