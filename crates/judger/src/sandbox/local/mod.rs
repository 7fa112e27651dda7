//! The local sandbox: an [`Isolation`] hides the machine, and `watcher.c` applies the limits. Not for hostile programs.

mod bubblewrap;
mod isolation;
mod launch;
mod restriction;
mod setup;
mod system_calls;
mod toolchains;

use std::fs;
use std::io::{self, PipeReader, PipeWriter};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::time::Duration;

use async_trait::async_trait;
pub use isolation::Isolation;
use launch::{Launch, Launcher, WORKING_FOLDER};
use rustix::process::{Pid, Signal, kill_process, kill_process_group};
pub use setup::check_local_sandbox;
use tempfile::TempDir;
use tokio::io::AsyncReadExt;
use tokio::net::unix::pipe::Receiver;
use uuid::Uuid;

use super::{
    Beginning, Command, Descriptor, End, ErrorOutput, File, Limits, Outcome, PROGRAM, SIGXFSZ, Sandbox, SandboxError,
};
use crate::content::{Content, beginning_of, read_file};
use crate::work_folder;

/// The wait for the watcher's report beyond the wall limit.
const REPORT_LIMIT: Duration = Duration::from_secs(30);
/// A compiler may write files of this size, as in go-judge, and the size of its program decides. gcc would report the signal for a
/// file that is too large as an internal error.
const COMPILER_FILE_BYTES: u64 = 256 << 20;
/// The mode of the sandbox's files. Commands get hard links to them.
const READ_ONLY: u32 = 0o500;
const WRITABLE: u32 = 0o700;

pub struct LocalSandbox {
    /// Holds the files, each named by its id.
    folder: PathBuf,
    pub isolation: Isolation,
    launcher: Box<dyn Launcher>,
}

/// A started command. Dropping it ends all its processes and deletes its folder.
struct Running {
    /// The watcher, or bubblewrap around it.
    process: Child,
    isolation: Isolation,
    /// See [`Launch::folder`].
    folder: TempDir,
}

impl Drop for Running {
    fn drop(&mut self) {
        let id = Pid::from_child(&self.process);
        if self.isolation == Isolation::Bubblewrap {
            // The whole group, because the child of a bubblewrap that is just starting would wait for it forever.
            kill_process_group(id, Signal::KILL).unwrap_or(());
        } else {
            // The watcher must live to end its descendants. If it is suspended, the wait must not hang.
            kill_process(id, Signal::TERM).and_then(|()| kill_process(id, Signal::CONT)).unwrap_or(());
        }
        drop(self.process.wait());
    }
}

/// The pipes from and to the other command.
struct Peer {
    input: PipeReader,
    output: PipeWriter,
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
        fs::set_permissions(self.path(&file), fs::Permissions::from_mode(READ_ONLY))?;
        Ok(file)
    }

    async fn get(&self, file: &File, bytes_max: u64) -> Result<Beginning, SandboxError> {
        let size = fs::metadata(self.path(file))?.len();
        Ok(Beginning { bytes: read_file(self.path(file), bytes_max).await?, size })
    }

    async fn run(&self, commands: &[Command<'_>]) -> Result<Vec<Outcome>, SandboxError> {
        let outcomes = async {
            match commands {
                [only] => Ok(vec![self.finish(only, self.start(only, None)?).await?]),
                [first, second] => self.run_pair(first, second).await,
                _ => Err(SandboxError::Failed("a run must have one or two commands".to_owned())),
            }
        };
        let limit = commands.iter().map(|command| command.limits.wall).max().unwrap_or_default() + REPORT_LIMIT;
        let silent = |_| SandboxError::Failed(format!("the sandbox's watcher has not ended after {limit:?}"));
        tokio::time::timeout(limit, outcomes).await.map_err(silent)?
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

    async fn run_pair(&self, first: &Command<'_>, second: &Command<'_>) -> Result<Vec<Outcome>, SandboxError> {
        let (from_first, to_second) = io::pipe()?;
        let (from_second, to_first) = io::pipe()?;
        let outcomes = tokio::try_join!(
            self.run_peer(first, Peer { input: from_second, output: to_second }),
            self.run_peer(second, Peer { input: from_first, output: to_first }),
        )?;
        Ok(vec![outcomes.0, outcomes.1])
    }

    /// Once the command has ended, the judger reads its input instead, so the other command can still write.
    async fn run_peer(&self, command: &Command<'_>, peer: Peer) -> Result<Outcome, SandboxError> {
        let unread = peer.input.try_clone()?;
        let outcome = self.finish(command, self.start(command, Some(peer))?).await?;
        tokio::io::copy(&mut Receiver::from_owned_fd(unread.into())?, &mut tokio::io::sink()).await?;
        Ok(outcome)
    }

    fn start(&self, command: &Command<'_>, peer: Option<Peer>) -> Result<Running, SandboxError> {
        self.restore_watcher()?;
        let folder = tempfile::tempdir_in(&self.folder)?;
        let is_compiler = command.kept_file == Some(PROGRAM);
        let output = command.limits.output.max(if is_compiler { COMPILER_FILE_BYTES } else { 0 });
        let mut launch = Launch {
            folder: folder.path(),
            linked: Vec::new(),
            written: Vec::new(),
            stdin: Stdio::null(),
            stdout: Stdio::null(),
            environment: command.environment.iter().filter_map(|pair| pair.split_once('=')).collect(),
            limits: Limits { output, ..command.limits },
            arguments: &command.arguments,
        };
        self.add_files(command, &mut launch)?;
        self.add_descriptors(command, &mut launch)?;
        if let Some(peer) = peer {
            launch.stdin = peer.input.into();
            launch.stdout = peer.output.into();
        }
        let process = self.launcher.launch(launch).map_err(|error| match error.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => SandboxError::WorkDiskFull,
            _ => SandboxError::Failed(format!("the sandbox cannot be started: {error}")),
        })?;
        Ok(Running { process, isolation: self.isolation, folder })
    }

    fn add_files(&self, command: &Command<'_>, launch: &mut Launch<'_>) -> io::Result<()> {
        fs::create_dir(launch.folder.join(WORKING_FOLDER))?;
        for (name, file) in &command.files {
            let relative = Path::new(WORKING_FOLDER).join(name);
            let path = launch.folder.join(&relative);
            fs::create_dir_all(path.parent().unwrap_or(launch.folder))?;
            if command.may_change_files {
                fs::copy(self.path(file), &path)?;
                fs::set_permissions(path, fs::Permissions::from_mode(WRITABLE))?;
            } else {
                fs::hard_link(self.path(file), path)?;
                launch.linked.push(relative);
            }
        }
        Ok(())
    }

    /// The watcher inherits descriptors 0 and 1, and opens the others itself.
    fn add_descriptors(&self, command: &Command<'_>, launch: &mut Launch<'_>) -> io::Result<()> {
        for (number, descriptor) in command.descriptors.iter().enumerate() {
            let name = PathBuf::from(number.to_string());
            let path = launch.folder.join(&name);
            match descriptor {
                Descriptor::Empty | Descriptor::Discard | Descriptor::Peer => {}
                Descriptor::Read(file) => {
                    // Under Landlock, /dev/stdin works only for a file in the command's folder.
                    fs::hard_link(self.path(file), &path)?;
                    match number {
                        0 => launch.stdin = fs::File::open(path)?.into(),
                        _ => launch.linked.push(name),
                    }
                }
                Descriptor::Output | Descriptor::Message(_) | Descriptor::ErrorOutput(_) => {
                    let created = fs::File::create(path)?;
                    match number {
                        1 => launch.stdout = created.into(),
                        _ => launch.written.push(name),
                    }
                }
            }
        }
        Ok(())
    }

    async fn finish(&self, command: &Command<'_>, mut running: Running) -> Result<Outcome, SandboxError> {
        let mut report = Vec::new();
        if let Some(stderr) = running.process.stderr.take() {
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
            fs::set_permissions(self.path(&file), fs::Permissions::from_mode(READ_ONLY))?;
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
            outcome.kept_file = keep(running.folder.path().join(WORKING_FOLDER).join(name))?;
        }
        Ok(outcome.within_limits(has_too_much_output))
    }
}

/// Without a report, the text is an error of the watcher or of bubblewrap.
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
    outcome().ok_or_else(|| SandboxError::Failed(format!("the sandbox failed: {line}")))
}
