//! A private MariaDB, for the judge of the webhook drill. It listens only on a socket in its private directory.

use std::os::unix::net::UnixStream;
use std::path::PathBuf;

use super::programs::{private_command, program_in_path};
use super::server::Server;
use super::{PrivateStoreError, StoreOptions};

const SOCKET: &str = "mariadb.sock";

/// A running server without accounts. Dropping it kills the server and deletes its data.
pub struct PrivateMariaDb(Server);

impl PrivateMariaDb {
    /// Starts it, and returns when it accepts connections.
    pub fn start() -> Result<Self, PrivateStoreError> {
        let program = program_in_path("mariadbd", "mariadb-server-core")?;
        let mut server = Server::prepare("mariadbd", &StoreOptions::disposable())?;
        let (data, socket) = (server.directory.make_directory("data")?, server.directory.path().join(SOCKET));
        let command = |server: &Server| {
            let mut command = private_command(&program, server.account, "KILL")?;
            command.args(["--no-defaults", "--skip-networking", "--skip-grant-tables", "--innodb-log-file-size=16M"]);
            command.arg("--datadir").arg(&data).arg("--tmpdir").arg(&data).arg("--socket").arg(&socket);
            Ok(command)
        };
        server.launch(command, |_, _| UnixStream::connect(&socket).is_ok())?;
        Ok(Self(server))
    }

    /// The path of its socket.
    pub fn socket(&self) -> PathBuf {
        self.0.directory.path().join(SOCKET)
    }
}
