//! The local sandbox: bubblewrap hides the machine, and `watcher.c` inside it applies the limits. Not for hostile programs.

mod setup;

use std::ffi::OsString;
use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{self, Child, Stdio};
use std::time::Duration;

use async_trait::async_trait;
use futures_util::future::try_join_all;
pub use setup::check_local_sandbox;
use tempfile::TempDir;
use tokio::io::AsyncReadExt;
use tokio::net::unix::pipe::{Receiver, Sender};
use uuid::Uuid;

use super::{
    Beginning, Command, Descriptor, End, ErrorOutput, File, Limits, Outcome, PROGRAM, SIGXFSZ, Sandbox, SandboxError,
    TASKS_MAX,
};
use crate::content::{Content, beginning_of, read_file};
use crate::work_folder;

/// The wait for the watcher's report beyond the wall limit.
const REPORT_LIMIT: Duration = Duration::from_secs(30);
/// A compiler may write files of this size, as in go-judge, and the size of its program decides. gcc would report the signal for a
/// file that is too large as an internal error.
const COMPILER_FILE_BYTES: u64 = 256 << 20;

pub struct LocalSandbox {
    /// Holds the files, each named by its id.
    folder: PathBuf,
    /// The arguments of bubblewrap that all commands share.
    shared: Vec<OsString>,
}

/// A started command. Dropping it ends all its processes and deletes its folder.
struct Running {
    bubblewrap: Child,
    /// Has the working folder `w`, and a file for each descriptor that is written.
    folder: TempDir,
}

impl Drop for Running {
    fn drop(&mut self) {
        drop(self.bubblewrap.kill());
        drop(self.bubblewrap.wait());
    }
}

#[async_trait(?Send)]
impl Sandbox for LocalSandbox {
    async fn check(&self) -> Result<(), SandboxError> {
        Ok(())
    }

    async fn put(&self, content: &Content) -> Result<File, SandboxError> {
        work_folder::restore(&self.folder)?;
        let file = self.new_file();
        content.link(&self.path(&file))?;
        fs::set_permissions(self.path(&file), fs::Permissions::from_mode(0o700))?;
        Ok(file)
    }

    async fn get(&self, file: &File, bytes_max: u64) -> Result<Beginning, SandboxError> {
        let size = fs::metadata(self.path(file))?.len();
        Ok(Beginning { bytes: read_file(self.path(file), bytes_max).await?, size })
    }

    async fn run(&self, commands: &[Command<'_>]) -> Result<Vec<Outcome>, SandboxError> {
        let mut running = commands.iter().map(|command| self.start(command)).collect::<Result<Vec<_>, _>>()?;
        let mut pipes = Vec::new();
        if let [one, other] = &mut running[..] {
            pipes.extend([forward(one, other)?, forward(other, one)?]);
        }
        let outcomes = commands.iter().zip(&mut running).map(|(command, running)| self.finish(command, running));
        let both = async { tokio::try_join!(try_join_all(outcomes), try_join_all(pipes)) };
        let limit = commands.iter().map(|command| command.limits.wall).max().unwrap_or_default() + REPORT_LIMIT;
        let silent = |_| SandboxError::Failed(format!("bubblewrap has not ended after {limit:?}"));
        Ok(tokio::time::timeout(limit, both).await.map_err(silent)??.0)
    }
}

impl LocalSandbox {
    fn path(&self, file: &File) -> PathBuf {
        self.folder.join(&file.id)
    }

    fn new_file(&self) -> File {
        let folder = self.folder.clone();
        let release = move |id: &str| drop(fs::remove_file(folder.join(id)));
        File { id: Uuid::new_v4().simple().to_string(), release: Box::new(release) }
    }

    fn bubblewrap(&self) -> process::Command {
        let mut bubblewrap = process::Command::new("bwrap");
        // In a process group of its own, so that Ctrl-C drains the judger instead of ending the programs.
        bubblewrap.args(&self.shared).stderr(Stdio::piped()).process_group(0);
        bubblewrap
    }

    /// bubblewrap ends with the thread that starts it, so this must not run on a thread of the blocking pool.
    fn start(&self, command: &Command<'_>) -> Result<Running, SandboxError> {
        self.restore_watcher()?;
        let folder = tempfile::tempdir_in(&self.folder)?;
        let work = folder.path().join("w");
        fs::create_dir(&work)?;
        let mut bubblewrap = self.bubblewrap();
        bubblewrap.args(["--tmpfs", "/tmp", "--bind"]).arg(&work).args(["/w", "--chdir", "/w"]);
        for (name, file) in &command.files {
            if command.may_change_files {
                fs::copy(self.path(file), work.join(name))?;
            } else {
                // A deleted file must not look like a failure of bubblewrap.
                fs::metadata(self.path(file))?;
                bubblewrap.arg("--ro-bind").arg(self.path(file)).arg(format!("/w/{name}"));
            }
        }
        for (number, descriptor) in command.descriptors.iter().enumerate() {
            let (written, inside) = (folder.path().join(number.to_string()), format!("/run/{number}"));
            match (number, descriptor) {
                (0, Descriptor::Read(file)) => bubblewrap.stdin(fs::File::open(self.path(file))?),
                (0, Descriptor::Peer) => bubblewrap.stdin(Stdio::piped()),
                (0, _) => bubblewrap.stdin(Stdio::null()),
                (1, Descriptor::Peer) => bubblewrap.stdout(Stdio::piped()),
                (1, Descriptor::Discard) => bubblewrap.stdout(Stdio::null()),
                (1, _) => bubblewrap.stdout(fs::File::create(written)?),
                (_, Descriptor::Read(file)) => bubblewrap.arg("--ro-bind").arg(self.path(file)).arg(inside),
                (_, Descriptor::Message(_) | Descriptor::ErrorOutput(_)) => {
                    fs::File::create(&written)?;
                    bubblewrap.arg("--bind").arg(written).arg(inside)
                }
                _ => continue,
            };
        }
        for (name, value) in command.environment.iter().filter_map(|pair| pair.split_once('=')) {
            bubblewrap.args(["--setenv", name, value]);
        }
        let is_compiler = command.kept_file == Some(PROGRAM);
        let output = command.limits.output.max(if is_compiler { COMPILER_FILE_BYTES } else { 0 });
        bubblewrap.args(watcher(Limits { output, ..command.limits })).args(&command.arguments);
        let cannot_start = |error| SandboxError::Failed(format!("bubblewrap cannot be started: {error}"));
        Ok(Running { bubblewrap: bubblewrap.spawn().map_err(cannot_start)?, folder })
    }

    async fn finish(&self, command: &Command<'_>, running: &mut Running) -> Result<Outcome, SandboxError> {
        let mut report = Vec::new();
        if let Some(stderr) = running.bubblewrap.stderr.take() {
            Receiver::from_owned_fd(stderr.into())?.read_to_end(&mut report).await?;
        }
        let mut outcome = read_report(&report, command.limits)?;
        let mut has_too_much_output = outcome.end == End::Signalled(SIGXFSZ);
        let mut keep = |path: PathBuf| {
            let Some(metadata) = path.symlink_metadata().ok().filter(fs::Metadata::is_file) else { return Ok(None) };
            // The size decides, because Python survives the signal.
            has_too_much_output |= metadata.len() > command.limits.output;
            let file = self.new_file();
            fs::rename(path, self.path(&file))?;
            fs::set_permissions(self.path(&file), fs::Permissions::from_mode(0o700))?;
            io::Result::Ok(Some(file))
        };
        for (number, descriptor) in command.descriptors.iter().enumerate() {
            let written = running.folder.path().join(number.to_string());
            match descriptor {
                Descriptor::Output => outcome.output = Some(keep(written)?.ok_or(SandboxError::WorkFileGone)?),
                Descriptor::Message(bytes) => {
                    let beginning = beginning_of(&written, *bytes as u64)?;
                    outcome.messages.push(String::from_utf8_lossy(&beginning).into_owned());
                }
                Descriptor::ErrorOutput(bytes) => {
                    // The watcher bounds the size of this file.
                    let kept = fs::read(written)?;
                    outcome.error_output.text =
                        String::from_utf8_lossy(&kept[kept.len().saturating_sub(*bytes)..]).into();
                }
                _ => {}
            }
        }
        if let Some(name) = command.kept_file {
            outcome.kept_file = keep(running.folder.path().join("w").join(name))?;
        }
        Ok(outcome.within_limits(has_too_much_output))
    }
}

/// The last arguments of bubblewrap before the command.
fn watcher(limits: Limits) -> impl Iterator<Item = String> {
    let Limits { cpu, wall, memory, stack, output } = limits;
    let numbers = [cpu.as_millis() as u64, wall.as_millis() as u64, memory, output + 1, stack, TASKS_MAX];
    ["--remount-ro", "/", "/watcher"].map(str::to_owned).into_iter().chain(numbers.map(|number| number.to_string()))
}

/// Without a report, the text is bubblewrap's own error.
fn read_report(bytes: &[u8], limits: Limits) -> Result<Outcome, SandboxError> {
    let text = String::from_utf8_lossy(bytes);
    let line = text.lines().last().unwrap_or("it was killed");
    if let Some(why) = line.strip_prefix("cannot-start ") {
        return Err(SandboxError::NotStarted(why.to_owned()));
    }
    let outcome = || {
        let ["report", end, number, cpu, wall, memory] = line.split(' ').collect::<Vec<_>>()[..] else { return None };
        let end = match end {
            "exit" => End::Exited(number.parse().ok()?),
            "cpu" => End::CpuLimit,
            "wall" => End::WallLimit,
            "memory" => End::MemoryLimit,
            _ => End::Signalled(number.parse().ok()?),
        };
        Some(Outcome {
            end,
            cpu: Duration::from_micros(cpu.parse().ok()?),
            wall: Duration::from_millis(wall.parse().ok()?),
            memory: memory.parse().ok()?,
            limits,
            messages: Vec::new(),
            error_output: ErrorOutput::default(),
            output: None,
            kept_file: None,
        })
    };
    outcome().ok_or_else(|| SandboxError::Failed(format!("bubblewrap failed: {line}")))
}

/// Copies one command's output to the other's input, and discards it once the other has ended.
fn forward(from: &mut Running, to: &mut Running) -> io::Result<impl Future<Output = Result<(), SandboxError>> + use<>> {
    let pipes = from.bubblewrap.stdout.take().zip(to.bubblewrap.stdin.take());
    let (output, input) = pipes.ok_or_else(|| io::Error::other("two commands must be peers"))?;
    let (mut output, mut input) = (Receiver::from_owned_fd(output.into())?, Sender::from_owned_fd(input.into())?);
    Ok(async move {
        if tokio::io::copy(&mut output, &mut input).await.is_err() {
            tokio::io::copy(&mut output, &mut tokio::io::sink()).await?;
        }
        Ok(())
    })
}
