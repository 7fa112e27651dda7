//! Isolation by namespaces: bubblewrap shows a program only the toolchains and its own files.

use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::{fs, io};

use super::launch::{Launch, Launcher, WORKING_FOLDER};
use super::toolchains::Toolchains;
use crate::sandbox::PATH;

/// Where a Rust toolchain from a home folder appears.
const RUST: &str = "/opt/rust";
const WATCHER: &str = "/watcher";
const OPTIONS: &str = "--unshare-all --die-with-parent --new-session --as-pid-1 --cap-drop ALL --clearenv \
    --dev /dev --proc /proc --tmpfs /tmp";

pub struct Bubblewrap {
    /// The arguments that all commands share.
    shared: Vec<OsString>,
}

impl Bubblewrap {
    pub fn new(watcher: &Path, toolchains: &Toolchains) -> Bubblewrap {
        let mut shared: Vec<OsString> = OPTIONS.split_whitespace().map(OsString::from).collect();
        let mut add = |option: &str, from: &Path, to: &Path| shared.extend([option.into(), from.into(), to.into()]);
        add("--ro-bind", watcher, Path::new(WATCHER));
        for path in &toolchains.system {
            match fs::read_link(path) {
                Ok(target) if path.parent() == Some(Path::new("/")) => add("--symlink", &target, path),
                _ => add("--ro-bind-try", path, path),
            }
        }
        if let Some(toolchain) = &toolchains.rust {
            add("--ro-bind", toolchain, Path::new(RUST));
        }
        shared.extend(["--setenv".into(), "PATH".into(), format!("{RUST}/bin:{PATH}").into()]);
        Bubblewrap { shared }
    }
}

impl Launcher for Bubblewrap {
    /// bubblewrap ends with the thread that starts it, so this must not run on a thread of the blocking pool.
    fn launch(&self, launch: Launch<'_>) -> io::Result<Child> {
        let root = Path::new("/");
        let mut bubblewrap = Command::new("bwrap");
        bubblewrap.args(&self.shared);
        let mut bind = |option: &str, path: &Path| {
            bubblewrap.arg(option).arg(launch.folder.join(path)).arg(root.join(path));
        };
        bind("--bind", Path::new(WORKING_FOLDER));
        launch.written.iter().for_each(|path| bind("--bind", path));
        launch.linked.iter().for_each(|path| bind("--ro-bind", path));
        for (name, value) in &launch.environment {
            bubblewrap.args(["--setenv", name, value]);
        }
        bubblewrap.arg("--chdir").arg(root.join(WORKING_FOLDER));
        bubblewrap.args(["--remount-ro", "/", WATCHER]).args(launch.watcher_arguments());
        bubblewrap.stdin(launch.stdin).stdout(launch.stdout).stderr(Stdio::piped()).process_group(0).spawn()
    }
}
