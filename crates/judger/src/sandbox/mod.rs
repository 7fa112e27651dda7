//! What the judger needs of a sandbox: it keeps files and runs commands within limits. It knows no languages or verdicts.

pub mod go_judge;
pub mod local;

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;

use crate::content::Content;

/// The file that a compiler must write. [`go_judge`] recognises its own files by this beginning.
pub const PROGRAM: &str = "judge-relay-program";
const STACK_BYTES: u64 = 64 << 20;
/// Processes and threads of one command.
const TASKS_MAX: u64 = 128;
const PATH: &str = "/usr/local/bin:/usr/bin:/bin";

#[async_trait(?Send)]
pub trait Sandbox: Send + Sync {
    /// Checks that it answers and may be used, and deletes the files that nobody holds. Called every second.
    async fn check(&self) -> Result<(), SandboxError>;

    async fn put(&self, content: &Content) -> Result<File, SandboxError>;

    async fn get(&self, file: &File) -> Result<Bytes, SandboxError>;

    /// Runs one command, or two at the same time that talk through [`Descriptor::Peer`]. Dropping the future ends them.
    async fn run(&self, commands: &[Command<'_>]) -> Result<Vec<Outcome>, SandboxError>;
}

/// What `--sandbox` names.
#[derive(Clone)]
pub enum Source {
    Local(Arc<local::LocalSandbox>),
    /// `host:port`, where the host may have several addresses.
    GoJudge {
        authority: String,
        access: go_judge::Access,
    },
}

/// Never the fault of the program.
#[derive(Debug, thiserror::Error)]
pub enum SandboxError {
    #[error("{0}")]
    Failed(String),
    /// The command does not exist, or the sandbox is broken.
    #[error("the command cannot be started: {0}")]
    NotStarted(String),
    /// It was restarted, or the file has expired.
    #[error("the sandbox has lost a file")]
    FileGone,
}

impl From<std::io::Error> for SandboxError {
    fn from(error: std::io::Error) -> SandboxError {
        SandboxError::Failed(format!("a file or pipe of the judger cannot be used: {error}"))
    }
}

/// A file in one sandbox, which deletes it after this is dropped.
pub struct File {
    pub id: String,
    release: Box<dyn Fn(&str)>,
}

impl Drop for File {
    fn drop(&mut self) {
        (self.release)(&self.id);
    }
}

pub struct Command<'a> {
    pub arguments: Vec<String>,
    /// `NAME=value`, beside `PATH`.
    pub environment: &'a [String],
    /// The files of the working folder, by name.
    pub files: Vec<(&'a str, &'a File)>,
    /// From descriptor 0 on; three to five.
    pub descriptors: Vec<Descriptor<'a>>,
    pub limits: Limits,
    /// It may write files, and [`PROGRAM`] becomes [`Outcome::file`].
    pub is_compiler: bool,
    /// It needs an empty `/tmp` that it may write. In go-judge, every command has one.
    pub has_tmp: bool,
}

#[derive(Clone, Copy)]
pub enum Descriptor<'a> {
    Empty,
    Read(&'a File),
    /// Becomes [`Outcome::file`].
    Output,
    /// At least this many bytes of it go to [`Outcome::messages`].
    Message(usize),
    Discard,
    /// Descriptor 0 reads what the other command writes to descriptor 1. Writing never fails because the other has ended.
    Peer,
}

#[derive(Clone, Copy)]
pub struct Limits {
    pub cpu: Duration,
    pub wall: Duration,
    pub memory: u64,
    /// Of [`Outcome::file`].
    pub output: u64,
}

pub struct Outcome {
    pub end: End,
    pub cpu: Duration,
    /// The peak, in bytes.
    pub memory: u64,
    /// One for each [`Descriptor::Message`].
    pub messages: Vec<String>,
    pub file: Option<File>,
}

/// How a command ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    Exited(i32),
    Signalled(i32),
    OutputLimit,
    /// CPU or wall time.
    TimeLimit,
    MemoryLimit,
}

impl Outcome {
    /// A limit counts even if the sandbox did not have to end the command. The order is output, time, memory.
    fn within(mut self, limits: Limits, has_too_much_output: bool) -> Outcome {
        if has_too_much_output {
            self.end = End::OutputLimit;
        } else if self.end == End::TimeLimit || self.cpu > limits.cpu {
            self.end = End::TimeLimit;
        } else if self.memory >= limits.memory {
            self.end = End::MemoryLimit;
        }
        self
    }

    /// The CPU time, rounded up.
    pub fn milliseconds(&self) -> u64 {
        self.cpu.as_micros().div_ceil(1000) as u64
    }
}

impl std::fmt::Display for End {
    /// What follows the command's name in a sentence.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            End::Exited(code) => write!(f, "exited with code {code}"),
            End::Signalled(signal) => write!(f, "was ended by signal {signal}"),
            End::OutputLimit => f.write_str("exceeded its output limit"),
            End::TimeLimit => f.write_str("exceeded its time limit"),
            End::MemoryLimit => f.write_str("exceeded its memory limit"),
        }
    }
}
