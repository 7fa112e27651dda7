//! Opens the socket to one server and logs in.

use std::io;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, UnixStream};
use tokio_postgres::config::{Host, SslMode};
use tokio_postgres::tls::MakeTlsConnect;
use tokio_postgres::{Client, Config, NoTls};
use tokio_postgres_rustls::MakeRustlsConnect;

use super::link::Server;
use super::target::Target;
use super::{ConnectCause, ConnectError};

/// A client, and the future that drives its socket.
type Opened = (Client, BoxFuture<'static, Result<(), tokio_postgres::Error>>);

/// The caller limits the time. Boxed, or every crate that awaits a connection would compile the protocol and TLS code again.
pub(super) fn open<'a>(
    target: &'a Target,
    server: Server,
    application_name: &'a str,
) -> BoxFuture<'a, Result<Opened, ConnectError>> {
    connect(target, server, application_name).boxed()
}

async fn connect(target: &Target, server: Server, application_name: &str) -> Result<Opened, ConnectError> {
    let (endpoint, mut config) = (&target.endpoints[server.endpoint], target.common.clone());
    config.application_name(application_name);
    if let Some(file) = &target.password_file {
        let unusable = |error| ConnectError::new(ConnectCause::Rejected, format!("PostgreSQL's password file {error}"));
        config.password(file.read().map_err(unusable)?);
    }
    let unreachable =
        |error| ConnectError::new(ConnectCause::Unreachable, format!("error connecting to server: {error}"));
    let stream = match (server.address, &endpoint.host) {
        (Some(address), _) => TcpStream::connect((address, endpoint.port)).await,
        (None, Host::Tcp(name)) => TcpStream::connect((name.as_str(), endpoint.port)).await,
        (None, Host::Unix(directory)) => {
            let stream = UnixStream::connect(directory.join(format!(".s.PGSQL.{}", endpoint.port))).await;
            return unencrypted(config, stream.map_err(unreachable)?).await;
        }
    };
    let stream = stream.and_then(|stream| configured(stream, &config)).map_err(unreachable)?;
    let name = match &endpoint.host {
        Host::Tcp(name) if config.get_ssl_mode() != SslMode::Disable => name,
        _ => return unencrypted(config, stream).await,
    };
    let mut tls =
        target.tls.client_config().map_err(|error| ConnectError::new(ConnectCause::Rejected, format!("{error:#}")))?;
    // Required with sslnegotiation=direct.
    tls.alpn_protocols = vec![b"postgresql".to_vec()];
    let Ok(tls) = MakeTlsConnect::<TcpStream>::make_tls_connect(&mut MakeRustlsConnect::new(tls), name);
    let (client, socket) = config.connect_raw(stream, tls).await?;
    Ok((client, socket.boxed()))
}

async fn unencrypted(
    mut config: Config,
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
) -> Result<Opened, ConnectError> {
    let (client, socket) = config.ssl_mode(SslMode::Disable).connect_raw(stream, NoTls).await?;
    Ok((client, socket.boxed()))
}

fn configured(stream: TcpStream, config: &Config) -> io::Result<TcpStream> {
    stream.set_nodelay(true)?;
    let socket = SockRef::from(&stream);
    #[cfg(target_os = "linux")]
    if let Some(timeout) = config.get_tcp_user_timeout() {
        socket.set_tcp_user_timeout(Some(*timeout))?;
    }
    if config.get_keepalives() {
        let keepalive = TcpKeepalive::new().with_time(config.get_keepalives_idle());
        let keepalive = config.get_keepalives_interval().into_iter().fold(keepalive, TcpKeepalive::with_interval);
        socket.set_tcp_keepalive(
            &config.get_keepalives_retries().into_iter().fold(keepalive, TcpKeepalive::with_retries),
        )?;
    }
    Ok(stream)
}
