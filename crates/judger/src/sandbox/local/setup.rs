//! Prepares the local sandbox with the first isolation that works on this machine, or says why none does.

use std::fs;
use std::path::Path;
use std::process;

use judge_relay_protocol::job;

use super::bubblewrap::Bubblewrap;
use super::launch::Launcher;
use super::restriction::Restriction;
use super::toolchains::Toolchains;
use super::{Isolation, LocalSandbox, read_report};
use crate::sandbox::{Command, Descriptor, SandboxError};
use crate::work_folder::{self, WorkFolder};

const WATCHER: &str = "watcher";
const WATCHER_SOURCE: &str = include_str!("watcher.c");
const TRIAL_LIMITS: job::Limits = job::Limits { cpu_ms: 10_000, memory_bytes: 1 << 30, output_bytes: 0 };

/// The first of these isolations that works on this machine. The error names the causes and the fix. It blocks for a
/// moment.
pub fn check_local_sandbox(isolations: &[Isolation]) -> Result<Isolation, String> {
    let folder = WorkFolder::new(&std::env::temp_dir()).map_err(|error| format!("no temporary folder: {error}"))?;
    Ok(LocalSandbox::new(folder.path(), isolations, false)?.isolation)
}

impl LocalSandbox {
    /// Compiles the watcher into `folder`, and tries the isolations in their order.
    pub fn new(folder: &Path, isolations: &[Isolation], with_rust: bool) -> Result<LocalSandbox, String> {
        compile_watcher(folder)?;
        if let Err(error) = process::Command::new(folder.join(WATCHER)).output() {
            return Err(format!(
                "programs cannot run from {}: {error}. Set TMPDIR or --work-dir to a folder that is mounted without noexec",
                folder.display()
            ));
        }
        let toolchains = Toolchains::find(with_rust);
        let mut failures = Vec::new();
        for &isolation in isolations {
            match LocalSandbox::try_isolation(folder, isolation, &toolchains) {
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

    /// Runs one command.
    fn try_isolation(folder: &Path, isolation: Isolation, toolchains: &Toolchains) -> anyhow::Result<LocalSandbox> {
        let watcher = folder.join(WATCHER);
        let launcher: Box<dyn Launcher> = match isolation {
            Isolation::Bubblewrap => Box::new(Bubblewrap::new(&watcher, toolchains)),
            Isolation::Landlock => Box::new(Restriction::landlock(&watcher, toolchains)?),
            Isolation::None => Box::new(Restriction::limits_only(&watcher, toolchains)),
        };
        let sandbox = LocalSandbox { folder: folder.to_owned(), isolation, launcher };
        let command = Command::new(vec!["true".to_owned()], vec![Descriptor::Empty], TRIAL_LIMITS.into());
        let mut running = sandbox.start(&command, None)?;
        let report = running.process.stderr.take().map(std::io::read_to_string).transpose()?;
        read_report(report.unwrap_or_default().as_bytes(), command.limits)?;
        Ok(sandbox)
    }

    /// Compiles the watcher again if a cleaner of temporary files has deleted it.
    pub(super) fn restore_watcher(&self) -> Result<(), SandboxError> {
        work_folder::restore(&self.folder)?;
        if !self.folder.join(WATCHER).exists() {
            compile_watcher(&self.folder).map_err(SandboxError::Failed)?;
        }
        Ok(())
    }
}

/// A static watcher starts sooner, but not every system has the static C library.
fn compile_watcher(folder: &Path) -> Result<(), String> {
    let source = folder.join("watcher.c");
    fs::write(&source, WATCHER_SOURCE).map_err(|error| format!("cannot write {}: {error}", source.display()))?;
    let compile = |options: &[&str]| {
        let mut compiler = process::Command::new("cc");
        match compiler.args(options).arg("-o").arg(folder.join(WATCHER)).arg(&source).output() {
            Ok(output) if output.status.success() => Ok(()),
            Ok(output) => Err(String::from_utf8_lossy(&output.stderr).trim().to_owned()),
            Err(error) => Err(error.to_string()),
        }
    };
    compile(&["-static"]).or_else(|_| compile(&[])).map_err(|why| {
        format!("the local sandbox needs a C compiler, and cc fails: {why}. Install gcc; scripts/install does")
    })
}
