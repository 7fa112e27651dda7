//! Opens one connection to a Redis server or a Sentinel.
//!
//! bb8-redis connects plain TCP and Unix sockets. It takes no certificate verifier of ours, so TLS is set up here, by
//! the same rules as for PostgreSQL.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bb8::ManageConnection;
use bb8_redis::RedisConnectionManager;
use futures_util::future::select_ok;
use judge_relay_base::dns::Dns;
use judge_relay_base::tls::StoreTls;
use redis::aio::MultiplexedConnection;
use redis::{ConnectionAddr, ConnectionInfo, ErrorKind, RedisError, RedisResult};
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;

/// For TCP, TLS and the login. bb8-redis has the same limit.
const LOGIN_LIMIT: Duration = Duration::from_secs(1);
/// A server with room sends no greeting, so this delays the report of other failures.
const GREETING_LIMIT: Duration = Duration::from_millis(200);

/// The task that reads and writes a TLS connection. Dropping it closes the socket, even if a reply is outstanding.
/// It is empty without TLS, where the connection owns that task and ends it in the same way.
pub(super) type Driver = JoinSet<()>;

/// The addresses of a server; none for a Unix socket. The lookup is no part of the time limits for connecting.
pub(super) async fn look_up(server: &ConnectionInfo, dns: &Dns) -> Result<Vec<SocketAddr>, String> {
    let (ConnectionAddr::Tcp(host, port) | ConnectionAddr::TcpTls { host, port, .. }) = server.addr() else {
        return Ok(Vec::new());
    };
    let found = dns.addresses(host).await;
    let found = found.map_err(|fault| format!("{}: {fault}; check REDIS_URL and the name servers", server.addr()))?;
    Ok(found.into_iter().map(|address| SocketAddr::new(address, *port)).collect())
}

/// Connects to one of the server's `addresses` and logs in. The connection works as long as its driver is kept.
/// All addresses are tried at once, so that one that takes no connection causes no delay.
pub(super) async fn connect(
    server: &ConnectionInfo,
    addresses: &[SocketAddr],
    tls: &StoreTls,
) -> RedisResult<(MultiplexedConnection, Driver)> {
    let connected = match server.addr() {
        ConnectionAddr::TcpTls { host, .. } => {
            let connecting = connect_with_tls(server, host, addresses, tls);
            tokio::time::timeout(LOGIN_LIMIT, connecting).await.map_err(io::Error::from)?
        }
        ConnectionAddr::Tcp(..) => connect_to_any(server, addresses).await.map(without_driver),
        _ => RedisConnectionManager::new(server.clone())?.connect().await.map(without_driver),
    };
    connected.map_err(without_password)
}

fn without_driver(connection: MultiplexedConnection) -> (MultiplexedConnection, Driver) {
    (connection, Driver::new())
}

/// Drops the server's reply to a refused login. A server on which `AUTH` is disabled repeats the password in it.
fn without_password(error: RedisError) -> RedisError {
    match error.kind() {
        ErrorKind::AuthenticationFailed => (ErrorKind::AuthenticationFailed, "Password authentication failed").into(),
        _ => error,
    }
}

/// Whether the server greets a new connection with the refusal for `maxclients`. It closes the socket right after that,
/// so the client library reports only a broken connection or a failed login.
pub(super) async fn is_at_client_limit(addresses: &[SocketAddr]) -> bool {
    const REFUSAL: &[u8] = b"-ERR max number of clients";
    let mut greeting = [0; REFUSAL.len()];
    let read = async { TcpStream::connect(addresses).await?.read_exact(&mut greeting).await };
    tokio::time::timeout(GREETING_LIMIT, read).await.is_ok() && greeting == REFUSAL
}

/// bb8-redis gets IP addresses, so it asks no name server. The first address that answers decides, also with a refusal
/// of the login: the timeout of a silent address must not hide a wrong password.
async fn connect_to_any(server: &ConnectionInfo, addresses: &[SocketAddr]) -> RedisResult<MultiplexedConnection> {
    let answer_of = async |address: SocketAddr| {
        let resolved = server.clone().set_addr(ConnectionAddr::Tcp(address.ip().to_string(), address.port()));
        match RedisConnectionManager::new(resolved)?.connect().await {
            Err(error) if error.is_io_error() => Err(error),
            answer => Ok(answer),
        }
    };
    let (answer, _) = select_ok(addresses.iter().copied().map(answer_of).map(Box::pin)).await?;
    answer
}

async fn connect_with_tls(
    server: &ConnectionInfo,
    host: &str,
    addresses: &[SocketAddr],
    tls: &StoreTls,
) -> RedisResult<(MultiplexedConnection, Driver)> {
    let (socket, _) = select_ok(addresses.iter().map(|address| Box::pin(TcpStream::connect(*address)))).await?;
    let config = tls.client_config().map_err(|error| io::Error::other(format!("{error:#}")))?;
    let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
    let stream = TlsConnector::from(Arc::new(config)).connect(name, socket).await?;
    let (connection, task) =
        MultiplexedConnection::new_with_config(server.redis_settings(), stream, Default::default()).await?;
    let mut driver = Driver::new();
    driver.spawn(task);
    Ok((connection, driver))
}

#[cfg(test)]
mod tests {
    use redis::{ErrorKind, IntoConnectionInfo};
    use tokio::io::AsyncWriteExt;
    use tokio::net::TcpListener;

    use super::*;

    /// Connects to a host with two addresses. The first is silent, and the second gives `reply` to each command.
    async fn connect_past_silence(reply: &str) -> RedisResult<MultiplexedConnection> {
        const LOGIN_COMMANDS: usize = 3;
        let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let answering = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let addresses = [silent.local_addr().unwrap(), answering.local_addr().unwrap()];
        let server = "redis://:password@never-looked-up.invalid".into_connection_info().unwrap();
        let answer = async {
            let (mut socket, _) = answering.accept().await.unwrap();
            socket.read_u8().await.unwrap();
            socket.write_all(reply.repeat(LOGIN_COMMANDS).as_bytes()).await.unwrap();
            std::future::pending().await
        };
        tokio::select! {
            connected = connect_to_any(&server, &addresses) => connected,
            never = answer => never,
        }
    }

    #[tokio::test]
    async fn a_silent_address_hides_no_answer() {
        connect_past_silence("+OK\r\n").await.unwrap();
        let refusal = connect_past_silence("-WRONGPASS invalid password\r\n").await.unwrap_err();
        assert_eq!(refusal.kind(), ErrorKind::AuthenticationFailed, "{refusal}");
    }

    #[tokio::test]
    async fn a_refusal_that_repeats_the_password_is_not_shown() {
        let reply = "-ERR unknown command 'AUTH', with args beginning with: 'hunter2'\r\n";
        let refusal = connect_past_silence(reply).await.unwrap_err();
        assert!(refusal.to_string().contains("hunter2"), "{refusal}");
        let shown = without_password(refusal);
        assert_eq!(shown.kind(), ErrorKind::AuthenticationFailed);
        assert!(!format!("{shown} {shown:?}").contains("hunter2"), "{shown:?}");
    }
}
