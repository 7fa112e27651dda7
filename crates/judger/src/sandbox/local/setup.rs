//! Prepares the local sandbox with the first isolation that works on this machine, or says why none does.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::{fs, process};

use super::cgroup::Cgroups;
use super::protections::Protection;
use super::restriction::landlock_allows_truncation;
use super::toolchains::Toolchains;
use super::trial::Trial;
use super::{Isolation, LocalSandbox, READ_ONLY, children};
use crate::open_files;
use crate::sandbox::SandboxError;
use crate::work_folder::{self, WorkFolder};

pub const WATCHER: &str = "watcher";
/// `build.rs` compiles it from `watcher/`.
const WATCHER_OBJECT: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/watcher.o"));
/// Makes the relocated tables read-only, and the stack not executable. See also `watcher/compile_flags.txt`.
const LINKER_HARDENING: &str = "-Wl,-z,relro,-z,now,-z,noexecstack";
/// The watcher exits with this if it gets no command.
const USAGE_EXIT_CODE: i32 = 2;

/// The first of these isolations that works on this machine. The error names the causes and the fix. It blocks for a
/// moment. It also divides a delegated cgroup, so `up` must call it before it starts its parts.
pub fn check_local_sandbox(isolations: &[Isolation]) -> Result<Isolation, String> {
    let folder = WorkFolder::new(&std::env::temp_dir()).map_err(|error| format!("no temporary folder: {error}"))?;
    Ok(check_local_sandbox_in(&folder, isolations)?.isolation)
}

/// An isolation that works on this machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WorkingIsolation {
    pub isolation: Isolation,
    /// Whether a program could empty the files of the judger's user.
    pub exposes_files: bool,
}

/// The same in a given folder.
pub fn check_local_sandbox_in(folder: &WorkFolder, isolations: &[Isolation]) -> Result<WorkingIsolation, String> {
    let sandbox = LocalSandbox::new(folder.path(), isolations, &Toolchains::of_system())?;
    let exposes_files = match sandbox.isolation {
        Isolation::Bubblewrap => false,
        Isolation::Landlock => !sandbox.protections.contains(&Protection::OwnUser) && landlock_allows_truncation(),
        Isolation::None => true,
    };
    Ok(WorkingIsolation { isolation: sandbox.isolation, exposes_files })
}

impl LocalSandbox {
    /// Links the watcher into `folder`, and tries the isolations in their order.
    pub fn new(folder: &Path, isolations: &[Isolation], toolchains: &Toolchains) -> Result<LocalSandbox, String> {
        // The kernel counts the descriptors that all processes of a user have sent and not yet received, and refuses a
        // sender whose limit is below that sum. So under a low limit, a program could block requests to watchers.
        open_files::raise_limit();
        link_watcher(folder, &[])?;
        let cgroups = Cgroups::claim().inspect_err(|why| log::info!("programs get no cgroup: {why:#}")).ok();
        let mut failures = Vec::new();
        for &isolation in isolations {
            let trial = Trial { folder, isolation, toolchains, cgroups: cgroups.as_ref() };
            match trial.best_sandbox() {
                Ok(sandbox) => return Ok(sandbox),
                Err(error) => failures.push(format!("{isolation}: {error}")),
            }
        }
        Err(format!(
            "programs cannot be isolated on this machine ({}). Install bubblewrap and allow user namespaces, or use \
             Linux 5.13 or newer with Landlock. If you trust every program, set JUDGER_ISOLATION=none",
            failures.join("; ")
        ))
    }

    /// Leaves the memory out of the core dumps of this process and its later children. A dump's time counts as the
    /// program's, and no resource limit prevents a dump to a socket. The watcher cannot do this, because its `/proc`
    /// may be read-only. `up` must not, because the stores would inherit it.
    pub fn empty_core_dumps() {
        // A kernel without core dumps lacks the file. If the setting matters, the status warns of it.
        if let Err(error) = fs::write("/proc/self/coredump_filter", "0") {
            log::debug!("the filter of core dumps stays as it is: {error}");
        }
    }

    /// Links the watcher again if a cleaner of temporary files has deleted it.
    pub(super) fn restore_watcher(&self) -> Result<(), SandboxError> {
        work_folder::restore(&self.folder)?;
        if !self.folder.join(WATCHER).exists() {
            link_watcher(&self.folder, &[]).map_err(SandboxError::Failed)?;
        }
        Ok(())
    }
}

/// A static watcher starts sooner, but not every system has the static C library, or one for random addresses. And a
/// static PIE crashes at its start if the compiler adds a run path, as conda's does. `flags` are further ones for it.
fn link_watcher(folder: &Path, flags: &[&str]) -> Result<(), String> {
    let cannot_write = |error| format!("cannot write to {}: {error}", folder.display());
    let object = folder.join("watcher.o");
    let watcher = folder.join(WATCHER);
    fs::write(&object, WATCHER_OBJECT).map_err(cannot_write)?;
    let mut failure = String::new();
    for kind in ["-static-pie", "-static", "-pie"] {
        let mut compiler = process::Command::new("cc");
        compiler.args([kind, LINKER_HARDENING, "-s"]).args(flags).arg("-o").arg(&watcher).arg(&object);
        failure = match children::output(&mut compiler) {
            Ok(output) if output.status.success() => {
                fs::set_permissions(&watcher, fs::Permissions::from_mode(READ_ONLY)).map_err(cannot_write)?;
                match start_watcher(folder)? {
                    status if status.code() == Some(USAGE_EXIT_CODE) => return Ok(()),
                    status => format!("its program ends at the start, with {status}"),
                }
            }
            Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
            Err(error) => error.to_string(),
        };
    }
    Err(format!("the local sandbox needs a C compiler, and cc fails: {failure}. Install gcc; scripts/install does"))
}

/// Starts the watcher without arguments. A core dump would stay in the folder.
fn start_watcher(folder: &Path) -> Result<process::ExitStatus, String> {
    let watcher = std::path::absolute(folder.join(WATCHER));
    let output = watcher.and_then(|path| children::output(process::Command::new(path).current_dir(folder)));
    output.map(|output| output.status).map_err(|error| {
        format!(
            "programs cannot run from {}: {error}. Set JUDGER_WORK_DIR or TMPDIR to a folder that is mounted without \
             noexec",
            folder.display()
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_watcher_starts_despite_a_run_path() {
        let folder = tempfile::tempdir().unwrap();
        link_watcher(folder.path(), &["-Wl,-rpath,/nowhere"]).unwrap();
        assert_eq!(start_watcher(folder.path()).unwrap().code(), Some(USAGE_EXIT_CODE));
    }

    #[test]
    fn the_watcher_is_hardened() {
        let folder = tempfile::tempdir().unwrap();
        link_watcher(folder.path(), &[]).unwrap();
        let mut readelf = process::Command::new("readelf");
        readelf.args(["--wide", "--segments", "--dynamic", "--symbols", WATCHER, "watcher.o"]).env("LC_ALL", "C");
        let printed = String::from_utf8(children::output(readelf.current_dir(&folder)).unwrap().stdout).unwrap();
        for sign in ["file type is DYN", "GNU_RELRO", "BIND_NOW", "__stack_chk_fail", "printf_chk"] {
            assert!(printed.contains(sign), "{sign} is missing: {printed}");
        }
        assert!(!printed.contains("RWE"), "{printed}");
    }
}
