//! A private Redis server.
//! Not a cluster and not a cache: it refuses writes when memory is short rather than forget an entry.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};
use std::{fmt, fs, io, thread};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use rustix::process::Signal;

use super::address::{Address, SocketAddress, ask};
use super::directory::or_missing;
use super::programs::{private_command, redis_program};
use super::server::Server;
use super::{PrivateStoreError, StoreOptions};

const SOCKET: &str = "redis.sock";
/// Where Redis keeps what is appended.
const APPEND_ONLY: &str = "appendonlydir";
/// Where those files are moved if Redis cannot start with them.
const SET_ASIDE: &str = "appendonlydir.damaged";
/// What a URL escapes in the socket's path.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b'.').remove(b'-').remove(b'_');
/// Where Redis puts a snapshot; we take none.
const SNAPSHOT: &str = "dump.rdb";
/// A snapshot of a private store takes a moment.
const SNAPSHOT_LIMIT: Duration = Duration::from_secs(20);
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// A starting server that accepts a connection may not answer yet.
const ANSWER_LIMIT: Duration = Duration::from_secs(3);
/// Redis flushes its file and ends.
const STOP: Signal = Signal::TERM;
/// SIGTERM waits for a running script; the data of a dead owner need no flush.
const OWNER_DIED: &str = "KILL";

/// A running Redis server, stopped on drop.
///
/// Starting, stopping and dropping block the thread for some milliseconds; they may be called anywhere, an asynchronous
/// runtime included, as the server's life does not depend on the calling thread.
pub struct PrivateRedis {
    server: Server,
    program: PathBuf,
    options: StoreOptions,
}

impl PrivateRedis {
    /// Starts a server, empty unless it has lasting data, and returns when it answers.
    ///
    /// # Errors
    ///
    /// Redis is not installed, or the system refuses a directory, a process or a socket.
    pub fn start(options: &StoreOptions) -> Result<Self, PrivateStoreError> {
        let program = redis_program()?;
        let server = Server::prepare("redis-server", options)?;
        let mut store = Self { server, program, options: options.clone() };
        let (program, options) = (&store.program, &store.options);
        let launched = store.server.launch_first(|server| command(server, program, options), is_ready);
        launched.or_else(|error| store.start_empty_after(error))?;
        Ok(store)
    }

    /// Starts a replica of this server, which must listen on loopback, with the same options and password.
    pub fn start_replica(&self) -> Result<Self, PrivateStoreError> {
        let (port, _) = self.port_and_password()?;
        self.start_peer(self.options.clone().setting("replicaof", &format!("127.0.0.1 {port}")))
    }

    /// Starts one of three Sentinels that watch this server under a name, and begin a failover after five seconds of silence.
    pub fn start_sentinel(&self, name: &str) -> Result<Self, PrivateStoreError> {
        let (port, password) = self.port_and_password()?;
        let options = StoreOptions::disposable()
            .listen(self.options.listen)
            .setting("sentinel", &format!("monitor {name} 127.0.0.1 {port} 2"))
            .setting("sentinel", &format!("auth-pass {name} {password}"))
            .setting("sentinel", &format!("down-after-milliseconds {name} 5000"))
            .setting("sentinel", &format!("failover-timeout {name} 10000"));
        self.start_peer(options)
    }

    fn start_peer(&self, options: StoreOptions) -> Result<Self, PrivateStoreError> {
        let mut server = self.server.prepare_peer(options.listen)?;
        server.launch_first(|server| command(server, &self.program, &options), is_ready)?;
        Ok(Self { server, program: self.program.clone(), options })
    }

    fn port_and_password(&self) -> Result<(u16, &str), PrivateStoreError> {
        let Address::Loopback { port, password } = &self.server.address else {
            let source = io::Error::other("it listens on no port");
            return Err(PrivateStoreError::Process { verb: "replicate", program: self.server.program, source });
        };
        Ok((*port, password))
    }

    /// The address of database 0, in a form that both redis-rs and redis-py take.
    /// With [`Listen::Loopback`](super::Listen::Loopback) it contains the password.
    pub fn url(&self) -> String {
        match &self.server.address {
            Address::UnixSocket { directory } => {
                format!("unix://{}", utf8_percent_encode(&directory.join(SOCKET).to_string_lossy(), ESCAPED))
            }
            Address::Loopback { port, password } => format!("redis://:{password}@127.0.0.1:{port}/0"),
        }
    }

    /// The private directory: data, socket and `server.log`.
    pub fn directory(&self) -> &Path {
        self.server.directory.path()
    }

    /// The server's process id, while it runs.
    pub fn process_id(&self) -> Option<u32> {
        self.server.id()
    }

    /// Shuts the server down gracefully. Address and, if durable, data stay, for [`Self::start_again`].
    ///
    /// # Errors
    ///
    /// The system refuses to signal the process or to wait for it.
    pub fn stop(&mut self) -> Result<(), PrivateStoreError> {
        self.server.stop(STOP)
    }

    /// Ends the server with SIGKILL. Address and, if durable, data stay, for [`Self::start_again`].
    ///
    /// # Errors
    ///
    /// The system refuses to signal the process or to wait for it.
    pub fn kill(&mut self) -> Result<(), PrivateStoreError> {
        self.server.kill()
    }

    /// Suspends the server with SIGSTOP: its kernel accepts connections, and nothing answers.
    pub fn freeze(&mut self) -> Result<(), PrivateStoreError> {
        self.server.freeze()
    }

    /// Starts a stopped or killed server on the same data and address; does nothing if it runs.
    ///
    /// # Errors
    ///
    /// As [`Self::start`], or another program has taken the port meanwhile.
    pub fn start_again(&mut self) -> Result<(), PrivateStoreError> {
        let (program, options) = (&self.program, &self.options);
        let launched = self.server.launch(|server| command(server, program, options), is_ready);
        launched.or_else(|error| self.start_empty_after(error))
    }

    /// Redis exits if a power cut has torn its file. It may start empty then: the service refills it from PostgreSQL.
    fn start_empty_after(&mut self, error: PrivateStoreError) -> Result<(), PrivateStoreError> {
        let files = self.directory().join(APPEND_ONLY);
        let has_exited = matches!(&error, PrivateStoreError::Ended { status, .. } if status.code().is_some());
        if !(has_exited && self.server.directory.is_lasting() && files.exists()) {
            return Err(error);
        }
        let aside = self.directory().join(SET_ASIDE);
        or_missing(fs::remove_dir_all(&aside))
            .and_then(|()| fs::rename(&files, &aside))
            .map_err(|source| self.server.directory.error(source))?;
        log::warn!(
            "Redis cannot start with its files, so it starts empty; PostgreSQL has every submission and verdict. \
             You may delete {}",
            aside.display()
        );
        self.server.launch(|server| command(server, &self.program, &self.options), is_ready)
    }

    /// Whether the server was started and has not ended.
    pub fn runs(&mut self) -> bool {
        self.server.runs()
    }

    /// Removes everything that a server which does not run has kept on its disk: it starts again empty.
    ///
    /// # Errors
    ///
    /// A file cannot be removed.
    pub fn forget(&self) -> io::Result<()> {
        or_missing(fs::remove_dir_all(self.directory().join(APPEND_ONLY)))
    }

    /// Lets snapshots fail, as on a full disk: the server answers, and refuses writes with MISCONF until [`Self::find_disk`].
    ///
    /// # Errors
    ///
    /// The server does not answer, or has saved its snapshot anyway.
    pub fn lose_disk(&self) -> io::Result<()> {
        // A directory where the snapshot should go: the new file cannot take its place.
        fs::create_dir(self.directory().join(SNAPSHOT))?;
        self.tell("CONFIG SET save \"3600 1\"")?;
        self.tell("BGSAVE")?;
        let deadline = Instant::now() + SNAPSHOT_LIMIT;
        while !self.tell("INFO persistence")?.contains("rdb_last_bgsave_status:err") {
            if Instant::now() > deadline {
                return Err(io::Error::other("the snapshot does not fail"));
            }
            thread::sleep(LOOK_EVERY);
        }
        Ok(())
    }

    /// Takes [`Self::lose_disk`] back.
    ///
    /// # Errors
    ///
    /// The server does not answer.
    pub fn find_disk(&self) -> io::Result<()> {
        self.tell("CONFIG SET save \"\"")?;
        fs::remove_dir(self.directory().join(SNAPSHOT))
    }

    /// Sends one command, as an operator with a terminal would, and returns the server's raw answer.
    ///
    /// # Errors
    ///
    /// The server does not answer.
    pub fn tell(&self, command: &str) -> io::Result<String> {
        ask_server(&self.server, command)
    }
}

impl fmt::Debug for PrivateRedis {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("PrivateRedis").field("directory", &self.directory()).finish_non_exhaustive()
    }
}

/// The settings go through a file: the password must not appear in the machine's list of processes.
fn command(server: &Server, program: &Path, options: &StoreOptions) -> Result<Command, PrivateStoreError> {
    server.directory.write("redis.conf", &settings(server, options))?;
    let mut redis = private_command(program, server.account, OWNER_DIED)?;
    redis.arg(server.directory.path_for_server().join("redis.conf"));
    if options.settings.iter().any(|(name, _)| name == "sentinel") {
        redis.arg("--sentinel");
    }
    Ok(redis)
}

fn settings(server: &Server, options: &StoreOptions) -> String {
    let directory = server.directory.path_for_server();
    let append = if options.durable { "yes" } else { "no" };
    let mut lines = vec![
        format!("dir \"{}\"", directory.display()),
        "save \"\"".to_owned(),
        format!("appendonly {append}"),
        "appendfsync everysec".to_owned(),
        // The streams are queues, so nothing may be evicted.
        "maxmemory-policy noeviction".to_owned(),
    ];
    match &server.address {
        Address::UnixSocket { .. } => {
            lines.push("port 0".to_owned());
            lines.push(format!("unixsocket \"{}\"", directory.join(SOCKET).display()));
        }
        Address::Loopback { port, password } => {
            lines.push(format!("bind 127.0.0.1\nport {port}\nrequirepass {password}\nmasterauth {password}"));
        }
    }
    lines.extend(options.settings.iter().map(|(name, value)| format!("{name} {value}")));
    lines.join("\n") + "\n"
}

/// The process id is asked for as well: on a port that somebody else took, another Redis could answer.
fn is_ready(server: &Server, id: u32) -> bool {
    let answer = ask_server(server, "PING\r\nINFO server").unwrap_or_default();
    answer.contains("+PONG\r\n") && answer.contains(&format!("process_id:{id}\r\n"))
}

fn ask_server(server: &Server, commands: &str) -> io::Result<String> {
    // A Sentinel does not know QUIT, but it hangs up after a protocol error.
    let question = format!("{commands}\r\nQUIT\r\n*?\r\n");
    let answer = match &server.address {
        Address::UnixSocket { directory } => {
            ask(&SocketAddress::Path(&directory.join(SOCKET)), question.as_bytes(), ANSWER_LIMIT)
        }
        Address::Loopback { port, password } => {
            ask(&SocketAddress::Port(*port), format!("AUTH {password}\r\n{question}").as_bytes(), ANSWER_LIMIT)
        }
    }?;
    Ok(answer.split("-ERR unknown command 'QUIT'").next().unwrap_or_default().to_owned())
}
