//! The baseline of a workload: its program is compiled and run without a sandbox, one case after the other.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use anyhow::{Context, anyhow, ensure};
use tempfile::TempDir;

use super::catalogue::{Check, Language, Workload};

/// The sandboxes find their compilers here too.
const PATH: &str = "/usr/local/bin:/usr/bin:/bin";
const OUTPUT: &str = "output";

pub fn is_installed(language: &Language) -> bool {
    language.compile.unwrap_or(language.run).split(' ').next().and_then(installed).is_some()
}

fn installed(program: &str) -> Option<PathBuf> {
    std::env::split_paths(PATH).map(|folder| folder.join(program)).find(|path| path.exists())
}

/// Does `one` for the numbers below `count`, with one thread for each core.
pub fn on_all_cores(count: usize, one: impl Fn(usize) -> anyhow::Result<()> + Sync) -> anyhow::Result<()> {
    let cores = thread::available_parallelism()?.get();
    let next = AtomicUsize::new(0);
    let take_turns = || loop {
        let number = next.fetch_add(1, Ordering::Relaxed);
        if number >= count {
            return anyhow::Ok(());
        }
        one(number)?;
    };
    thread::scope(|scope| {
        let threads: Vec<_> = (0..cores).map(|_| scope.spawn(take_turns)).collect();
        threads.into_iter().try_for_each(|thread| thread.join().map_err(|_| anyhow!("the baseline has panicked"))?)
    })
}

pub struct Bare<'a> {
    workload: &'a Workload,
    folder: TempDir,
}

impl<'a> Bare<'a> {
    /// Compiles the checker or interactor beforehand, because the judger keeps it compiled too.
    pub fn new(workload: &'a Workload) -> anyhow::Result<Bare<'a>> {
        let bare = Bare { workload, folder: tempfile::tempdir()? };
        fs::write(bare.folder.path().join(workload.language.file), workload.source)?;
        if let Check::Checker(source) | Check::Interactor(source) = workload.check {
            fs::write(bare.folder.path().join("jury.c"), source)?;
            succeed(&mut bare.command("gcc -O2 -static -o jury jury.c"))?;
        }
        Ok(bare)
    }

    /// Fails unless the program ends as its workload says. Each input has its answer beside it.
    pub fn judge(&self, inputs: &[PathBuf]) -> anyhow::Result<()> {
        if let Some(compile) = self.workload.language.compile {
            if !self.workload.compiles {
                ensure!(!self.command(compile).status()?.success(), "a source with a syntax error has compiled");
                return Ok(());
            }
            succeed(&mut self.command(compile))?;
        }
        inputs.iter().try_for_each(|input| self.judge_case(input, &input.with_extension("out")))
    }

    /// Runs a script once, without input.
    pub fn succeeds(&self) -> anyhow::Result<bool> {
        Ok(self.command(self.workload.language.run).stdin(Stdio::null()).stdout(Stdio::null()).status()?.success())
    }

    fn judge_case(&self, input: &Path, answer: &Path) -> anyhow::Result<()> {
        let output = self.folder.path().join(OUTPUT);
        let jury_arguments = [input, &output, answer];
        if let Check::Interactor(_) = self.workload.check {
            return self.talk(jury_arguments);
        }
        succeed(self.command(self.workload.language.run).stdin(File::open(input)?).stdout(File::create(&output)?))?;
        match self.workload.check {
            Check::Checker(_) => succeed(self.command("./jury").args(jury_arguments))?,
            _ => ensure!(fs::read(&output)? == fs::read(answer)?, "the output for {} is wrong", input.display()),
        }
        // ext4 would write the file to disk if the next case overwrote it.
        Ok(fs::remove_file(output)?)
    }

    /// Both programs share one core. That is fastest, because neither has to wake another core.
    fn talk(&self, jury_arguments: [&Path; 3]) -> anyhow::Result<()> {
        let core = rustix::thread::sched_getcpu();
        let pinned = |line: &str| self.command(&format!("taskset --cpu-list {core} {line}"));
        let mut user = pinned(self.workload.language.run).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let (from_user, to_user) = user.stdout.take().zip(user.stdin.take()).context("the program has no pipes")?;
        let ruling = succeed(pinned("./jury").args(jury_arguments).stdin(from_user).stdout(to_user));
        user.wait()?;
        ruling
    }

    fn command(&self, line: &str) -> Command {
        let mut words = line.split(' ');
        let program = words.next().unwrap_or_default();
        // For a name without a path, the standard library would fork this large process, which is slow.
        let mut command = Command::new(installed(program).unwrap_or_else(|| self.folder.path().join(program)));
        command.args(words).current_dir(&self.folder).env_clear().env("PATH", PATH).stderr(Stdio::null());
        command
    }
}

fn succeed(command: &mut Command) -> anyhow::Result<()> {
    let status = command.status().with_context(|| format!("cannot start {command:?}"))?;
    ensure!(status.success(), "{command:?} has failed with {status}");
    Ok(())
}
