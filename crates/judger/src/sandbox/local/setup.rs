//! Prepares the local sandbox on this machine, or says why it cannot run here.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use super::{LocalSandbox, read_report, watcher};
use crate::sandbox::{Limits, PATH, STACK_BYTES, SandboxError};
use crate::work_folder::{self, WorkFolder};

const WATCHER: &str = include_str!("watcher.c");
/// Where a Rust toolchain from a home folder appears.
const RUST: &str = "/opt/rust";
const ISOLATION: &str = "--unshare-all --die-with-parent --new-session --as-pid-1 --cap-drop ALL --clearenv \
    --dev /dev --proc /proc --ro-bind /usr /usr";

/// Can the local sandbox run on this machine? The error names the cause and the fix. It blocks for a moment.
pub fn check_local_sandbox() -> Result<(), String> {
    let folder = WorkFolder::new(&std::env::temp_dir()).map_err(|error| format!("no temporary folder: {error}"))?;
    LocalSandbox::new(folder.path(), false).map(drop)
}

impl LocalSandbox {
    /// Compiles the watcher into `folder`, and runs one command.
    pub fn new(folder: &Path, with_rust: bool) -> Result<LocalSandbox, String> {
        let mut shared: Vec<OsString> = ISOLATION.split_whitespace().map(OsString::from).collect();
        let mut add = |option: &str, from: &Path, to: &Path| shared.extend([option.into(), from.into(), to.into()]);
        add("--ro-bind", &compile_watcher(folder)?, Path::new("/watcher"));
        for path in toolchain_paths() {
            match fs::read_link(&path) {
                Ok(target) if path.parent() == Some(Path::new("/")) => add("--symlink", &target, &path),
                _ => add("--ro-bind-try", &path, &path),
            }
        }
        if let Some(toolchain) = with_rust.then(rust_toolchain).flatten() {
            add("--ro-bind", &toolchain, Path::new(RUST));
        }
        shared.extend(["--setenv".into(), "PATH".into(), format!("{RUST}/bin:{PATH}").into()]);
        let sandbox = LocalSandbox { folder: folder.to_owned(), shared };

        let time = Duration::from_secs(30);
        let limits = Limits { cpu: time, wall: time, memory: 1 << 30, stack: STACK_BYTES, output: 0 };
        let tried = sandbox.bubblewrap().args(watcher(limits)).arg("true").output().map_err(|error| {
            format!("bubblewrap (bwrap) cannot be started: {error}. Install it; scripts/install does")
        })?;
        read_report(&tried.stderr, limits).map_err(|error| format!("{error}. {}", advice(&error.to_string())))?;
        Ok(sandbox)
    }

    /// Compiles the watcher again if a cleaner of temporary files has deleted it.
    pub(super) fn restore_watcher(&self) -> Result<(), SandboxError> {
        work_folder::restore(&self.folder)?;
        if !self.folder.join("watcher").exists() {
            compile_watcher(&self.folder).map_err(SandboxError::Failed)?;
        }
        Ok(())
    }
}

fn compile_watcher(folder: &Path) -> Result<PathBuf, String> {
    let (source, binary) = (folder.join("watcher.c"), folder.join("watcher"));
    fs::write(&source, WATCHER).map_err(|error| format!("cannot write {}: {error}", source.display()))?;
    let why = match Command::new("cc").arg("-o").arg(&binary).arg(&source).output() {
        Ok(output) if output.status.success() => return Ok(binary),
        Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
        Err(error) => error.to_string(),
    };
    Err(format!("the local sandbox needs a C compiler, and cc fails: {why}. Install gcc; scripts/install does"))
}

/// What compilers and interpreters need beside `/usr`.
fn toolchain_paths() -> impl Iterator<Item = PathBuf> {
    let fixed = ["/bin", "/lib", "/lib64", "/etc/alternatives", "/etc/ld.so.cache"].map(PathBuf::from);
    let etc = fs::read_dir("/etc").into_iter().flatten().flatten();
    let java = etc.filter(|entry| entry.file_name().to_string_lossy().starts_with("java"));
    fixed.into_iter().chain(java.map(|entry| entry.path()))
}

/// The toolchain of rustup, which is in a home folder.
fn rust_toolchain() -> Option<PathBuf> {
    let mut rustc = Command::new("rustc");
    let output =
        rustc.args(["--print", "sysroot"]).env("RUSTUP_AUTO_INSTALL", "0").stdin(Stdio::null()).output().ok()?;
    let path = PathBuf::from(String::from_utf8(output.stdout).ok()?.trim());
    (path.is_absolute() && !path.starts_with("/usr")).then_some(path)
}

fn advice(error: &str) -> &'static str {
    let is = |path: &str, value: &str| fs::read_to_string(path).is_ok_and(|text| text.trim() == value);
    let container_marks = ["/.dockerenv", "/run/.containerenv", "/run/secrets/kubernetes.io"];
    if error.contains("execvp /watcher") {
        "Programs cannot run from the temporary folder; set TMPDIR to one that is mounted without noexec"
    } else if container_marks.iter().any(|path| Path::new(path).exists()) {
        "This is a container, which may not create namespaces; run on the host, or start the container with --privileged"
    } else if is("/proc/sys/kernel/apparmor_restrict_unprivileged_userns", "1") {
        "AppArmor forbids user namespaces, as Ubuntu does since 24.04; allow them until the next boot with \
         `sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0`"
    } else {
        "It needs version 0.5 or later, and user namespaces; see the sysctl settings user.max_user_namespaces and \
         kernel.unprivileged_userns_clone"
    }
}
