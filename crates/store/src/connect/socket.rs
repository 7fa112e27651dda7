//! Opens the socket to one server and logs in, with [`WithSqlstate`] between tokio-postgres and the socket or its TLS layer.

use std::io;

use futures_util::future::BoxFuture;
use futures_util::{FutureExt, TryFutureExt};
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, UnixStream};
use tokio_postgres::config::{Host, SslMode};
use tokio_postgres::tls::{ChannelBinding, MakeTlsConnect, TlsConnect, TlsStream};
use tokio_postgres::{Client, Config, NoTls};
use tokio_postgres_rustls::MakeRustlsConnect;

use super::link::Server;
use super::sqlstate::WithSqlstate;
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
    // The server first says with one byte whether it offers TLS.
    let (client, socket) = config.connect_raw(WithSqlstate::new(stream, 1), TlsBelowAdapter(tls)).await?;
    Ok((client, socket.boxed()))
}

async fn unencrypted(
    mut config: Config,
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
) -> Result<Opened, ConnectError> {
    let (client, socket) = config.ssl_mode(SslMode::Disable).connect_raw(WithSqlstate::new(stream, 0), NoTls).await?;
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

/// Starts TLS on the bare socket, and puts a new adapter on top. Nothing that arrived unencrypted is carried over.
struct TlsBelowAdapter<T>(T);

impl<T> TlsConnect<WithSqlstate<TcpStream>> for TlsBelowAdapter<T>
where
    T: TlsConnect<TcpStream, Future: Send + 'static> + 'static,
{
    type Stream = WithSqlstate<T::Stream>;
    type Error = T::Error;
    type Future = BoxFuture<'static, Result<Self::Stream, T::Error>>;

    fn connect(self, adapter: WithSqlstate<TcpStream>) -> Self::Future {
        self.0.connect(adapter.stream).map_ok(|stream| WithSqlstate::new(stream, 0)).boxed()
    }
}

impl<S: TlsStream + Unpin> TlsStream for WithSqlstate<S> {
    fn channel_binding(&self) -> ChannelBinding {
        self.stream.channel_binding()
    }
}
