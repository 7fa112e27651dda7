//! A private PostgreSQL and a private Redis, started from this machine's installed programs for one owner.
//! Their data is removed when the handle is dropped, unless the options are [`StoreOptions::lasting`].
//!
//! Three things keep a server from outliving its owner: dropping the handle stops it; when the owner is killed, the
//! kernel signals it (`setpriv --pdeathsig`); and the directory that a killed owner left is removed by the next start.

mod address;
mod directory;
mod lasting_log;
mod mariadb;
mod postgres;
mod postgres_data;
mod programs;
mod redis;
mod server;

use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::Duration;

pub use self::mariadb::PrivateMariaDb;
pub use self::postgres::PrivatePostgres;
pub use self::postgres_data::NewerPostgres;
pub(crate) use self::postgres_data::{data_version, postgres_client};
pub use self::programs::{postgres_directory, program_in_path, redis_program};
pub use self::redis::PrivateRedis;

/// A system's own packages usually have only one version.
pub(crate) const POSTGRES_SOURCE: &str =
    "PostgreSQL's own repository has packages of old and new versions: https://www.postgresql.org/download/linux/";

/// A command that ends at once when the thread that spawned it does, with an empty environment: what the owner's shell has set must not
/// reach it.
///
/// # Errors
///
/// `setpriv` is not installed.
pub fn ends_with_owner(program: &Path) -> Result<Command, PrivateStoreError> {
    programs::private_command(program, None, "KILL")
}

/// The versions of the installed PostgreSQL and Redis, as their programs say them.
///
/// # Errors
///
/// One of them is not installed.
pub fn installed_versions() -> Result<[String; 2], PrivateStoreError> {
    let programs = [programs::postgres_directory()?.join("postgres"), programs::redis_program()?];
    Ok(programs.map(|program| version_of(&program)))
}

fn version_of(program: &Path) -> String {
    let output = Command::new(program).arg("--version").output().map(|output| output.stdout).unwrap_or_default();
    version_in(&String::from_utf8_lossy(&output))
}

/// The first number with a dot in it.
fn version_in(text: &str) -> String {
    let mut numbers = text.split(|c: char| !c.is_ascii_digit() && c != '.');
    numbers.find(|number| number.contains('.')).unwrap_or("unknown").to_owned()
}

/// Where a private store listens.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Listen {
    /// A socket inside the private directory: no port to collide with, and no other user of the machine gets in.
    UnixSocket,
    /// 127.0.0.1 and a free port, with a random password. For drills that put a network in between.
    Loopback,
}

/// How to run a private store.
#[derive(Debug, Clone)]
pub struct StoreOptions {
    listen: Listen,
    durable: bool,
    settings: Vec<(String, String)>,
    /// Where the data stays. None: in a temporary directory.
    lasting: Option<PathBuf>,
}

impl StoreOptions {
    /// Nothing is flushed to disk: fast, and all of it may be lost when the *machine* fails. A private Redis that is
    /// killed starts again empty; a private PostgreSQL that is killed keeps its commits, as the kernel still has them.
    pub fn disposable() -> Self {
        Self { listen: Listen::UnixSocket, durable: false, settings: Vec::new(), lasting: None }
    }

    /// As in production: PostgreSQL flushes every commit, Redis appends to its file and flushes it every second.
    pub fn durable() -> Self {
        Self { durable: true, ..Self::disposable() }
    }

    /// Durable, in a directory that stays for the next start. The server logs to this process's standard error.
    pub fn lasting(directory: PathBuf) -> Self {
        Self { lasting: Some(directory), ..Self::durable() }
    }

    /// The same options, listening there.
    #[must_use]
    pub fn listen(mut self, listen: Listen) -> Self {
        self.listen = listen;
        self
    }

    /// The same options with one setting of the server (of postgresql.conf or redis.conf), which overrides ours.
    #[must_use]
    pub fn setting(mut self, name: &str, value: &str) -> Self {
        self.settings.push((name.to_owned(), value.to_owned()));
        self
    }
}

/// Why a private store could not be started or stopped.
#[derive(Debug, thiserror::Error)]
pub enum PrivateStoreError {
    /// A program is missing on this machine.
    #[error("{program} was not found in {searched}; on Debian: apt-get install {package}")]
    NotInstalled {
        /// The missing program.
        program: &'static str,
        /// Debian's package that has it.
        package: &'static str,
        /// Where it was looked for.
        searched: String,
    },
    /// The private directory could not be made, or a file in it not written.
    #[error("cannot prepare {}: {source}", path.display())]
    Directory {
        /// The file or directory concerned.
        path: PathBuf,
        /// The operating system's error.
        source: io::Error,
    },
    /// No installed PostgreSQL can read the data.
    #[error(
        "{} needs PostgreSQL {needed}, which is not installed. Nothing was changed.\n\
         To continue, install PostgreSQL {needed} beside any other version, or put its programs on the PATH.\n{}",
        path.display(),
        POSTGRES_SOURCE
    )]
    OtherVersion {
        /// The data directory.
        path: PathBuf,
        /// The major version that wrote it.
        needed: u32,
    },
    /// The system allows no socket with so long a path.
    #[error("the socket path {} has more than {max} bytes; set TMPDIR to a shorter directory", path.display())]
    SocketPathTooLong {
        /// The path that the socket would have.
        path: PathBuf,
        /// The longest path allowed, in bytes.
        max: usize,
    },
    /// The system refused to start the program, or to signal it or wait for it.
    #[error("cannot {verb} {program}: {source}")]
    Process {
        /// What was tried.
        verb: &'static str,
        /// The program concerned.
        program: &'static str,
        /// The operating system's error.
        source: io::Error,
    },
    /// The program ended instead of serving.
    #[error("{program} ended ({status}) instead of serving; {log_tail}")]
    Ended {
        /// The program concerned.
        program: &'static str,
        /// How it ended.
        status: ExitStatus,
        /// The end of its log, or where that is.
        log_tail: String,
    },
    /// The program runs, but does not answer.
    #[error("{program} did not answer within {} s; {log_tail}", limit.as_secs())]
    NotReady {
        /// The program concerned.
        program: &'static str,
        /// How long it was waited for.
        limit: Duration,
        /// The end of its log, or where that is.
        log_tail: String,
    },
}

#[cfg(test)]
mod tests {
    use super::version_in;

    #[test]
    fn a_version_is_found_among_the_words_of_a_program() {
        assert_eq!(version_in("postgres (PostgreSQL) 15.14 (Debian 15.14-0+deb12u1)\n"), "15.14");
        assert_eq!(version_in("Redis server v=7.0.15 sha=00000000:0 malloc=jemalloc-5.3.0 bits=64\n"), "7.0.15");
        assert_eq!(version_in("no version"), "unknown");
    }
}
