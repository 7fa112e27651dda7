//! Isolation without namespaces: a new thread gives up its rights, and starts the watcher, which inherits that.
//!
//! Landlock decides which files can be opened, and [`system_calls`] refuses what Landlock does not cover. The hard links
//! to cached files are protected by their mode, which a program can neither change nor override.

use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::{fs, io, thread};

use anyhow::ensure;
use landlock::{
    ABI, Access, AccessFs, CompatLevel, Compatible, Ruleset, RulesetAttr, RulesetCreatedAttr, RulesetStatus, Scope,
    path_beneath_rules,
};
use rustix::thread::{CapabilitySet, CapabilitySets, capabilities, set_capabilities, set_no_new_privs};
use seccompiler::BpfProgram;

use super::launch::{Launch, Launcher, WORKING_FOLDER};
use super::toolchains::{Toolchains, in_etc};
use super::{READ_ONLY, WRITABLE, system_calls, user};
use crate::sandbox::{PATH, TEMPORARY_PATH};

/// An older kernel enforces the part of this that it knows.
const LANDLOCK_VERSION: ABI = ABI::V6;
/// Stands in for `/tmp`, which is shared with the whole machine.
const TEMPORARY_FOLDER: &str = "tmp";
/// Has an empty `sitecustomize.py`, which hides the host's. Ubuntu's starts a crash reporter at each exception, whose
/// memory and error output would count as the program's.
const PYTHON_FOLDER: &str = "python";
const PYTHON_PATH: &str = "PYTHONPATH";
const DEVICES: [&str; 5] = ["/dev/full", "/dev/null", "/dev/random", "/dev/urandom", "/dev/zero"];
/// Programs do without these files if they are missing, but fail if they are refused: Node.js without those of OpenSSL,
/// and Python's `mimetypes` without the others.
const OPTIONAL_SETTINGS: [&str; 8] = [
    "/etc/ssl/openssl.cnf",
    "/etc/pki/tls/openssl.cnf",
    "/etc/crypto-policies",
    "/etc/mime.types",
    "/etc/httpd/mime.types",
    "/etc/httpd/conf/mime.types",
    "/etc/apache/mime.types",
    "/etc/apache2/mime.types",
];

pub struct Restriction {
    watcher: PathBuf,
    /// The value of `PATH`.
    path: String,
    /// `None` leaves only the watcher's limits.
    rules: Option<Rules>,
}

struct Rules {
    readable: Vec<PathBuf>,
    filters: Vec<BpfProgram>,
}

impl Restriction {
    pub fn limits_only(watcher: &Path, toolchains: &Toolchains) -> Restriction {
        let path = match &toolchains.rust {
            Some(toolchain) => format!("{}/bin:{PATH}", toolchain.display()),
            None => PATH.to_owned(),
        };
        Restriction { watcher: watcher.to_owned(), path, rules: None }
    }

    pub fn landlock(watcher: &Path, toolchains: &Toolchains) -> anyhow::Result<Restriction> {
        // Landlock hides the memory, environment and files of other processes in /proc.
        let mut readable = vec![watcher.to_owned(), PathBuf::from("/proc")];
        readable.extend(toolchains.paths().chain(&toolchains.rust).cloned());
        readable.extend(OPTIONAL_SETTINGS.map(PathBuf::from));
        // A Python that ignores PYTHONPATH would complain of a refused sitecustomize.py in its error output.
        readable.extend(in_etc("python").chain(in_etc("pypy")));
        let rules = Rules { readable, filters: system_calls::for_landlock()? };
        Ok(Restriction { rules: Some(rules), ..Restriction::limits_only(watcher, toolchains) })
    }
}

impl Launcher for Restriction {
    fn launch(&self, launch: Launch<'_>) -> io::Result<Child> {
        let folder = launch.folder;
        prepare_folder(&launch)?;
        // Root keeps the capability to read, because its work folder may lie below another user's home folder. A watcher
        // that changes its user loses all capabilities then.
        let needed = if launch.user.is_some() { user::CAPABILITIES } else { CapabilitySet::DAC_READ_SEARCH };
        let mut watcher = Command::new(&self.watcher);
        watcher.current_dir(folder.join(WORKING_FOLDER));
        watcher.env_clear().env("PATH", &self.path).env("TMPDIR", folder.join(TEMPORARY_FOLDER));
        watcher.envs(launch.environment()).env(PYTHON_PATH, python_path(&launch));
        if launch.environment().any(|pair| pair == ("HOME", TEMPORARY_PATH)) {
            watcher.env("HOME", folder.join(TEMPORARY_FOLDER));
        }
        let spawn = launch.complete(watcher);
        let restrict_and_spawn = || {
            drop_privileges(needed)?;
            if let Some(rules) = &self.rules {
                rules.enforce(folder).map_err(io::Error::other)?;
            }
            spawn()
        };
        thread::scope(|scope| {
            let thread = thread::Builder::new().spawn_scoped(scope, restrict_and_spawn)?;
            thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })
    }
}

/// The command's own entries come first.
fn python_path(launch: &Launch<'_>) -> String {
    let ours = launch.folder.join(PYTHON_FOLDER).display().to_string();
    match launch.environment().filter(|(name, _)| *name == PYTHON_PATH).last() {
        Some((_, own)) => format!("{own}:{ours}"),
        None => ours,
    }
}

fn add_python_folder(folder: &Path) -> io::Result<()> {
    const READABLE_FOLDER: u32 = 0o755;
    fs::create_dir(folder)?;
    fs::set_permissions(folder, fs::Permissions::from_mode(READABLE_FOLDER))?;
    fs::File::create(folder.join("sitecustomize.py"))?.set_permissions(fs::Permissions::from_mode(READ_ONLY))
}

/// Adds the further folders and the copies, and opens the folders to the command's user.
fn prepare_folder(launch: &Launch<'_>) -> io::Result<()> {
    let folder = launch.folder;
    fs::create_dir(folder.join(TEMPORARY_FOLDER))?;
    add_python_folder(&folder.join(PYTHON_FOLDER))?;
    for (path, cached) in &launch.copied {
        let mut copy =
            fs::File::options().write(true).create(true).truncate(true).mode(WRITABLE).open(folder.join(path))?;
        io::copy(&mut &*cached, &mut copy)?;
        launch.user.map_or(Ok(()), |user| user.own(copy))?;
    }
    let Some(owner) = launch.user else { return Ok(()) };
    for path in launch.subfolders().into_iter().chain([WORKING_FOLDER, TEMPORARY_FOLDER].map(PathBuf::from)) {
        owner.own(fs::File::open(folder.join(path))?)?;
    }
    // The command's folder, and the judger's around it.
    folder.ancestors().take(2).try_for_each(user::allow_passage)
}

fn drop_privileges(needed: CapabilitySet) -> io::Result<()> {
    let kept = capabilities(None)?.effective & needed;
    set_capabilities(None, CapabilitySets { effective: kept, permitted: kept, inheritable: CapabilitySet::empty() })?;
    Ok(set_no_new_privs(true)?)
}

impl Rules {
    /// Restricts the calling thread for good.
    fn enforce(&self, folder: &Path) -> anyhow::Result<()> {
        let everything = AccessFs::from_all(LANDLOCK_VERSION);
        // The judger reads the descriptors' files afterwards, so a program must not replace one with a symbolic link.
        let existing_files = AccessFs::from_file(LANDLOCK_VERSION);
        let status = Ruleset::default()
            .handle_access(everything)?
            .scope(Scope::from_all(LANDLOCK_VERSION))?
            .create()?
            .add_rules(path_beneath_rules(&self.readable, AccessFs::from_read(LANDLOCK_VERSION)))?
            .add_rules(path_beneath_rules([folder.join(PYTHON_FOLDER)], AccessFs::from_read(LANDLOCK_VERSION)))?
            .add_rules(path_beneath_rules(DEVICES, existing_files))?
            .add_rules(path_beneath_rules([folder], existing_files))?
            .add_rules(path_beneath_rules([folder.join(WORKING_FOLDER), folder.join(TEMPORARY_FOLDER)], everything))?
            .restrict_self()?;
        ensure!(status.ruleset != RulesetStatus::NotEnforced, "this kernel offers no Landlock");
        for filter in &self.filters {
            seccompiler::apply_filter(filter)?;
        }
        Ok(())
    }
}

/// What Landlock cannot prevent on the running kernel, if programs have the judger's user.
pub fn landlock_gaps() -> Vec<&'static str> {
    let mut gaps = Vec::new();
    if strict_ruleset().scope(Scope::Signal).is_err() {
        gaps.push("a program can end this user's other processes, and so escape its limits; use Linux 6.12 or newer");
    }
    if landlock_allows_truncation() {
        gaps.push("a program can empty files that this user owns; use Linux 6.2 or newer");
    }
    gaps
}

/// Whether the running kernel's Landlock lets a program empty any file that its user owns.
pub fn landlock_allows_truncation() -> bool {
    strict_ruleset().handle_access(AccessFs::Truncate).is_err()
}

/// Rejects any rule that the running kernel can't enforce.
fn strict_ruleset() -> Ruleset {
    Ruleset::default().set_compatibility(CompatLevel::HardRequirement)
}
