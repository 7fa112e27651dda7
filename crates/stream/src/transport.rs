//! Opens one connection to a Redis server or a Sentinel.
//!
//! redis-rs takes no certificate verifier of ours. So TLS is set up here, by the same rules as for PostgreSQL.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bb8::ManageConnection;
use bb8_redis::RedisConnectionManager;
use futures_util::future::select_ok;
use judge_relay_base::tls::StoreTls;
use redis::aio::MultiplexedConnection;
use redis::{ConnectionAddr, ConnectionInfo, RedisResult};
use tokio::net::{TcpStream, lookup_host};
use tokio::task::JoinSet;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::ServerName;

/// For TCP, TLS and the login. redis-rs has the same limit for connections without TLS.
const LOGIN_LIMIT: Duration = Duration::from_secs(1);

/// The task that reads and writes a TLS connection. Dropping it closes the socket, even if a reply is outstanding.
/// It is empty without TLS, where redis-rs owns that task.
pub(super) type Driver = JoinSet<()>;

/// Connects and logs in. The connection works as long as its driver is kept.
pub(super) async fn connect(server: &ConnectionInfo, tls: &StoreTls) -> RedisResult<(MultiplexedConnection, Driver)> {
    let mut driver = Driver::new();
    let ConnectionAddr::TcpTls { host, port, .. } = server.addr() else {
        return Ok((RedisConnectionManager::new(server.clone())?.connect().await?, driver));
    };
    let login = async {
        let stream = handshake(host, *port, tls).await?;
        MultiplexedConnection::new_with_config(server.redis_settings(), stream, Default::default()).await
    };
    let (connection, task) = tokio::time::timeout(LOGIN_LIMIT, login).await.map_err(io::Error::from)??;
    driver.spawn(task);
    Ok((connection, driver))
}

/// Tries all addresses of the host at once, so that a silent one causes no delay.
async fn handshake(host: &str, port: u16, tls: &StoreTls) -> io::Result<TlsStream<TcpStream>> {
    let config = tls.client_config().map_err(|error| io::Error::other(format!("{error:#}")))?;
    let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
    let addresses = lookup_host((host, port)).await?;
    let attempts: Vec<_> = addresses.map(|address| Box::pin(TcpStream::connect(address))).collect();
    if attempts.is_empty() {
        return Err(io::Error::other("the host has no address"));
    }
    let (stream, _) = select_ok(attempts).await?;
    TlsConnector::from(Arc::new(config)).connect(name, stream).await
}
