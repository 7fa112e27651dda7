//! Opens one connection to a Redis server or a Sentinel.
//!
//! redis-rs takes no certificate verifier of ours. So TLS is set up here, by the same rules as for PostgreSQL.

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
use redis::{ConnectionAddr, ConnectionInfo, RedisResult};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::ServerName;

/// For TCP, TLS and the login. redis-rs has the same limit for a Unix socket.
const LOGIN_LIMIT: Duration = Duration::from_secs(1);

/// The task that reads and writes a TCP connection. Dropping it closes the socket, even if a reply is outstanding.
/// It is empty for a Unix socket, where redis-rs owns that task.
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
pub(super) async fn connect(
    server: &ConnectionInfo,
    addresses: &[SocketAddr],
    tls: &StoreTls,
) -> RedisResult<(MultiplexedConnection, Driver)> {
    if addresses.is_empty() {
        return Ok((RedisConnectionManager::new(server.clone())?.connect().await?, Driver::new()));
    }
    let exchange = async {
        // All addresses are tried at once, so that a silent one causes no delay.
        let (stream, _) = select_ok(addresses.iter().map(|address| Box::pin(TcpStream::connect(*address)))).await?;
        match server.addr() {
            ConnectionAddr::TcpTls { host, .. } => log_in(server, handshake(host, stream, tls).await?).await,
            _ => log_in(server, stream).await,
        }
    };
    tokio::time::timeout(LOGIN_LIMIT, exchange).await.map_err(io::Error::from)?
}

async fn handshake(host: &str, stream: TcpStream, tls: &StoreTls) -> io::Result<TlsStream<TcpStream>> {
    let config = tls.client_config().map_err(|error| io::Error::other(format!("{error:#}")))?;
    let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
    TlsConnector::from(Arc::new(config)).connect(name, stream).await
}

async fn log_in(
    server: &ConnectionInfo,
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
) -> RedisResult<(MultiplexedConnection, Driver)> {
    let (connection, task) =
        MultiplexedConnection::new_with_config(server.redis_settings(), stream, Default::default()).await?;
    let mut driver = Driver::new();
    driver.spawn(task);
    Ok((connection, driver))
}
