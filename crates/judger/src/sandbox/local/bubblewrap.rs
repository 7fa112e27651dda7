//! Isolation by namespaces: bubblewrap shows a program only the toolchains and its own files.
//!
//! All folders that a program can write to are in memory, and end with its sandbox.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::io::Write;
use std::path::Path;
use std::process::{Child, Command};
use std::{fs, io, mem};

use super::launch::{INPUT_FOLDER, KEPT_COPY, Launch, Launcher, MARGIN_BYTES, WORKING_FOLDER, kept_bytes};
use super::protections::Protection;
use super::toolchains::Toolchains;
use super::{system_calls, user};
use crate::sandbox::PATH;

/// Where a Rust toolchain from a home folder appears.
const RUST: &str = "/opt/rust";
const WATCHER: &str = "/watcher";
const OPTIONS: &str = "--unshare-ipc --unshare-pid --unshare-net --unshare-uts --unshare-cgroup-try --die-with-parent \
    --new-session --as-pid-1 --cap-drop ALL --clearenv --dev /dev --proc /proc";
/// Root mounts what only root can reach, and then the watcher changes its user. A user namespace would have one user.
const FOR_OWN_USER: &str = "--cap-add CAP_SETUID --cap-add CAP_SETGID --cap-add CAP_KILL --cap-add CAP_CHOWN";
/// Root owns the kernel's settings in /proc, even without capabilities.
const FOR_ROOT: &str = "--unshare-user-try --remount-ro /proc";
const FOR_ORDINARY_USER: &str = "--unshare-user-try";
const FOR_EVERYBODY: [&str; 2] = ["--perms", "0777"];

pub struct Bubblewrap {
    /// The arguments that all commands share.
    shared: Vec<OsString>,
    /// The mounts of the toolchains. They come last, because a toolchain may lie below `/tmp`.
    mounts: Vec<OsString>,
    has_sizes: bool,
    filter: Option<Vec<u8>>,
}

impl Bubblewrap {
    pub fn new(watcher: &Path, toolchains: &Toolchains, protections: &[Protection]) -> anyhow::Result<Bubblewrap> {
        let for_user = if protections.contains(&Protection::OwnUser) {
            FOR_OWN_USER
        } else if user::is_root() {
            FOR_ROOT
        } else {
            FOR_ORDINARY_USER
        };
        let words = OPTIONS.split_whitespace().chain(for_user.split_whitespace());
        let mut shared: Vec<OsString> = words.map(OsString::from).collect();
        shared.extend(["--ro-bind".into(), watcher.into(), WATCHER.into()]);
        shared.extend(["--setenv".into(), "PATH".into(), format!("{RUST}/bin:{PATH}").into()]);
        let has_filter = protections.contains(&Protection::SystemCallFilter);
        let filter = has_filter.then(system_calls::for_bubblewrap).transpose()?;
        let has_sizes = protections.contains(&Protection::FileLimit);
        Ok(Bubblewrap { shared, mounts: mounts(toolchains), has_sizes, filter })
    }

    fn add_tmpfs(&self, bubblewrap: &mut Command, path: &Path, bytes: u64) {
        if self.has_sizes {
            bubblewrap.arg("--size").arg((bytes + MARGIN_BYTES).to_string());
        }
        bubblewrap.args(FOR_EVERYBODY).arg("--tmpfs").arg(path);
    }

    fn add_files(&self, bubblewrap: &mut Command, launch: &mut Launch<'_>) -> io::Result<()> {
        let root = Path::new("/");
        let memory = launch.limits.memory;
        let sizes = launch.copied.iter().map(|(_, file)| Ok(file.metadata()?.len()));
        let copied_bytes = sizes.sum::<io::Result<u64>>()?;
        self.add_tmpfs(bubblewrap, &root.join("tmp"), memory);
        self.add_tmpfs(bubblewrap, &root.join("dev/shm"), memory);
        self.add_tmpfs(bubblewrap, &root.join(WORKING_FOLDER), memory + copied_bytes + kept_bytes(launch.command));
        if launch.is_reusable {
            // Nothing else shows the watcher which POSIX message queues exist.
            bubblewrap.args(["--mqueue", "/dev/mqueue"]);
        }
        bubblewrap.arg("--ro-bind").arg(launch.folder.join(INPUT_FOLDER)).arg(root.join(INPUT_FOLDER));
        for path in launch.subfolders() {
            bubblewrap.args(FOR_EVERYBODY).arg("--dir").arg(root.join(path));
        }
        for path in &launch.linked {
            bubblewrap.arg("--ro-bind").arg(launch.folder.join(path)).arg(root.join(path));
        }
        for (path, file) in mem::take(&mut launch.copied) {
            bubblewrap.args(FOR_EVERYBODY).arg("--file").arg(launch.inherit(file)).arg(root.join(path));
        }
        if launch.command.kept_file.is_some() {
            launch.pass("kept_copy", fs::File::create(launch.folder.join(KEPT_COPY))?);
        }
        bubblewrap.arg("--chdir").arg(root.join(WORKING_FOLDER));
        Ok(())
    }
}

fn mounts(toolchains: &Toolchains) -> Vec<OsString> {
    let root = Path::new("/");
    let rust = Path::new(RUST);
    let mut arguments: Vec<OsString> = Vec::new();
    // Without `--dir`, bubblewrap makes the parent of a mount for its own user only.
    let targets = toolchains.paths().map(|path| path.as_path()).chain([rust]);
    let parents: BTreeSet<&Path> = targets.flat_map(|path| path.ancestors().skip(1)).collect();
    for parent in parents.into_iter().filter(|parent| *parent != root) {
        arguments.extend(["--dir".into(), parent.into()]);
    }
    let mut add = |option: &str, from: &Path, to: &Path| arguments.extend([option.into(), from.into(), to.into()]);
    for path in toolchains.paths() {
        match fs::read_link(path) {
            Ok(target) if path.parent() == Some(root) => add("--symlink", &target, path),
            _ => add("--ro-bind-try", path, path),
        }
    }
    if let Some(toolchain) = &toolchains.rust {
        add("--ro-bind", toolchain, rust);
    }
    arguments
}

impl Launcher for Bubblewrap {
    /// bubblewrap ends with the thread that starts it, so this must not run on a thread of the blocking pool.
    fn launch(&self, mut launch: Launch<'_>) -> io::Result<Child> {
        let mut bubblewrap = Command::new("bwrap");
        bubblewrap.args(&self.shared);
        self.add_files(&mut bubblewrap, &mut launch)?;
        bubblewrap.args(&self.mounts);
        for (name, value) in launch.environment() {
            bubblewrap.args(["--setenv", name, value]);
        }
        if let Some(filter) = &self.filter {
            // The filter is smaller than any pipe.
            let (reader, mut writer) = io::pipe()?;
            writer.write_all(filter)?;
            bubblewrap.arg("--seccomp").arg(launch.inherit(reader));
        }
        bubblewrap.args(["--remount-ro", "/dev", "--remount-ro", "/", WATCHER]);
        let spawn = launch.complete(bubblewrap);
        spawn()
    }
}
