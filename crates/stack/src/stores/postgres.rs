//! A private PostgreSQL server.
//! Not a cluster that Debian's tools see: a data directory of its own, made with `initdb` at the first start.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fmt, fs};

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use rustix::process::Signal;

use super::address::Address;
use super::directory::or_missing;
use super::programs::{postgres_directory, private_command};
use super::server::Server;
use super::{PrivateStoreError, StoreOptions, postgres_data};

/// A server with this file in its data directory starts as a standby.
const STANDBY_SIGNAL: &str = "data/standby.signal";
/// Names the socket; on a socket nothing listens at this number.
const SOCKET_PORT: u16 = 5432;
/// The longest path of a socket that Linux takes, in bytes.
const SOCKET_PATH_MAX: usize = 107;
/// Fast shutdown: clients are disconnected, transactions rolled back, data written.
const STOP: Signal = Signal::INT;
/// Immediate shutdown for a dead owner and for a drop: the workers end and give back what is shared with the kernel.
/// A later start recovers the commits from the write-ahead log.
const ABANDON: Signal = Signal::QUIT;
const OWNER_DIED: &str = "QUIT";

/// A running PostgreSQL server, stopped on drop. Its superuser is `postgres`.
///
/// Starting, stopping and dropping block the thread, for about a second at the start; they may be called anywhere, an
/// asynchronous runtime included, as the server's life does not depend on the calling thread.
pub struct PrivatePostgres {
    server: Server,
    programs: PathBuf,
    data: PathBuf,
    options: StoreOptions,
}

impl PrivatePostgres {
    /// Starts a server, empty unless it has lasting data, and returns when it accepts connections.
    ///
    /// # Errors
    ///
    /// PostgreSQL is not installed, or the system refuses a directory, a process or a socket.
    pub fn start(options: &StoreOptions) -> Result<Self, PrivateStoreError> {
        let programs = match &options.lasting {
            Some(directory) => postgres_data::programs_for(&directory.join("data"))?,
            None => postgres_directory()?,
        };
        let server = Server::prepare("postgres", options)?;
        check_socket_path(server.directory.path())?;
        let data = server.directory.path().join("data");
        let mut store = Self { server, programs, data, options: options.clone() };
        if !store.data.exists() {
            store.initialise()?;
        }
        let (programs, data, options) = (&store.programs, &store.data, &store.options);
        store.server.launch_first(|server| command(server, programs, options), |_, id| is_ready(data, id))?;
        Ok(store)
    }

    /// Starts a streaming standby of this server from a base backup, with the same options and password.
    pub fn start_standby(&self) -> Result<Self, PrivateStoreError> {
        let mut server = self.server.prepare_peer(self.options.listen)?;
        let (programs, data, options) =
            (self.programs.clone(), server.directory.make_directory("data")?, self.options.clone());
        // PATH may hold links to some of the programs only.
        let installed = fs::canonicalize(programs.join("postgres")).unwrap_or_else(|_| programs.join("postgres"));
        let mut backup = private_command(&installed.with_file_name("pg_basebackup"), server.account, "KILL")?;
        backup.args(["--username=postgres", "--checkpoint=fast", "--no-sync", "--pgdata"]).arg(&data);
        match &self.server.address {
            Address::UnixSocket { directory } => backup.env("PGHOST", directory),
            Address::Loopback { port, password } => {
                backup.env("PGHOST", "127.0.0.1").env("PGPORT", port.to_string()).env("PGPASSWORD", password)
            }
        };
        server.run_to_end(backup)?;
        server.directory.write(STANDBY_SIGNAL, "")?;
        server.launch_first(|server| command(server, &programs, &options), |_, id| is_ready(&data, id))?;
        let standby = Self { server, programs, data, options };
        standby.follow(Some(self))?;
        Ok(standby)
    }

    /// Has a standby replicate from this primary, or from none.
    pub fn follow(&self, primary: Option<&Self>) -> Result<(), PrivateStoreError> {
        self.reconfigure(&[("primary_conninfo", &primary.map(Self::url).unwrap_or_default())])
    }

    /// Starts a stopped standby as a primary without a promotion, so on the same timeline, like a restored disk snapshot.
    pub fn start_as_primary(&mut self) -> Result<(), PrivateStoreError> {
        let path = self.directory().join(STANDBY_SIGNAL);
        fs::remove_file(&path).map_err(|source| PrivateStoreError::Directory { path, source })?;
        self.start_again()
    }

    /// The address of the database `postgres`, in the form that tokio-postgres takes. With [`Listen::Loopback`](super::Listen::Loopback) it
    /// contains the password.
    pub fn url(&self) -> String {
        match &self.server.address {
            Address::UnixSocket { directory } => {
                let host = directory.to_string_lossy();
                let port = self.options.settings.iter().rfind(|(name, _)| name == "port");
                let port = port.map_or(SOCKET_PORT.to_string(), |(_, port)| port.clone());
                format!("postgres://postgres@{}:{port}/postgres", utf8_percent_encode(&host, NON_ALPHANUMERIC))
            }
            Address::Loopback { port, password } => format!("postgres://postgres:{password}@127.0.0.1:{port}/postgres"),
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

    /// Whether the server was started and has not ended.
    pub fn runs(&mut self) -> bool {
        self.server.runs()
    }

    /// Disconnects the clients and shuts the server down gracefully. Data and address stay, for [`Self::start_again`].
    ///
    /// # Errors
    ///
    /// The system refuses to signal the process or to wait for it.
    pub fn stop(&mut self) -> Result<(), PrivateStoreError> {
        self.server.stop(STOP)
    }

    /// Ends the server and its connections with SIGKILL. Data and address stay, for [`Self::start_again`].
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
        let (programs, data, options) = (&self.programs, &self.data, &self.options);
        self.server.launch(|server| command(server, programs, options), |_, id| is_ready(data, id))
    }

    /// Changes settings of the running server, as `alter system` and a reload do; these alone are changed then, and none by an empty list.
    ///
    /// # Errors
    ///
    /// The file of settings cannot be written, or the server does not run.
    pub fn reconfigure(&self, settings: &[(&str, &str)]) -> Result<(), PrivateStoreError> {
        let path = self.data.join("postgresql.auto.conf");
        let text: String = settings.iter().map(|(name, value)| format!("{name} = '{value}'\n")).collect();
        fs::write(&path, text).map_err(|source| PrivateStoreError::Directory { path, source })?;
        self.server.signal(Signal::HUP)
    }

    /// The data directory gets its name only when it is complete, so a start that is killed here can be repeated.
    fn initialise(&self) -> Result<(), PrivateStoreError> {
        const UNFINISHED: &str = "data.new";
        let directory = &self.server.directory;
        let unfinished = directory.path().join(UNFINISHED);
        if unfinished.exists() {
            let _lock = directory.lock_when_unused()?;
            or_missing(fs::remove_dir_all(&unfinished)).map_err(|source| directory.error(source))?;
        }
        directory.make_directory(UNFINISHED)?;
        let mut initdb = private_command(&self.programs.join("initdb"), self.server.account, "KILL")?;
        initdb.args(["--username=postgres", "--encoding=UTF8", "--locale=C.UTF-8", "--no-instructions"]);
        if !directory.is_lasting() {
            initdb.arg("--no-sync");
        }
        initdb.arg("--pgdata").arg(directory.path_for_server().join(UNFINISHED)).arg("--auth-local=trust");
        match &self.server.address {
            // Nobody else gets to the socket. If a setting opens a port, the superuser has no password for it.
            Address::UnixSocket { .. } => {
                initdb.arg("--auth-host=scram-sha-256");
            }
            // In clear text: it does not leave the machine, and a hash would cost each new connection milliseconds.
            Address::Loopback { password, .. } => {
                let file = self.server.directory.write("password", password)?;
                initdb.arg("--auth-host=password").arg("--pwfile").arg(file);
            }
        }
        self.server.run_to_end(initdb)?;
        fs::rename(&unfinished, &self.data).map_err(|source| directory.error(source))?;
        if directory.is_lasting() {
            fs::File::open(directory.path())
                .and_then(|opened| opened.sync_all())
                .map_err(|source| directory.error(source))?;
        }
        Ok(())
    }
}

impl Drop for PrivatePostgres {
    fn drop(&mut self) {
        if let Err(error) = self.server.stop(ABANDON) {
            log::warn!("the private PostgreSQL did not stop: {error}");
        }
    }
}

impl fmt::Debug for PrivatePostgres {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("PrivatePostgres").field("directory", &self.directory()).finish_non_exhaustive()
    }
}

fn check_socket_path(directory: &Path) -> Result<(), PrivateStoreError> {
    let path = directory.join(format!(".s.PGSQL.{SOCKET_PORT}"));
    if path.as_os_str().len() > SOCKET_PATH_MAX {
        return Err(PrivateStoreError::SocketPathTooLong { path, max: SOCKET_PATH_MAX });
    }
    Ok(())
}

fn command(server: &Server, programs: &Path, options: &StoreOptions) -> Result<Command, PrivateStoreError> {
    if server.directory.is_lasting() {
        postgres_data::remove_stale_locks(&server.directory)?;
    }
    let directory = server.directory.path_for_server();
    let mut postgres = private_command(&programs.join("postgres"), server.account, OWNER_DIED)?;
    postgres.arg("-D").arg(directory.join("data"));
    let mut set = |name: &str, value: &str| {
        postgres.arg("-c").arg(format!("{name}={value}"));
    };
    match &server.address {
        Address::UnixSocket { .. } => {
            set("listen_addresses", "");
            set("unix_socket_directories", &directory.to_string_lossy());
            set("port", &SOCKET_PORT.to_string());
        }
        Address::Loopback { port, .. } => {
            set("listen_addresses", "127.0.0.1");
            set("unix_socket_directories", "");
            set("port", &port.to_string());
        }
    }
    if !options.durable {
        // Commits still reach the kernel, so that a killed server loses none.
        set("fsync", "off");
        set("full_page_writes", "off");
    }
    for (name, value) in &options.settings {
        set(name, value);
    }
    Ok(postgres)
}

/// The server writes its state into the eighth line of this file, where pg_ctl reads it too. The first line is the
/// process id: the file of a killed predecessor says nothing about us.
fn is_ready(data: &Path, id: u32) -> bool {
    let state = fs::read_to_string(data.join("postmaster.pid")).unwrap_or_default();
    let lines: Vec<&str> = state.lines().map(str::trim).collect();
    lines.first() == Some(&id.to_string().as_str()) && lines.get(7) == Some(&"ready")
}
