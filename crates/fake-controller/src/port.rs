//! A TCP port that can be closed and opened again, without being lost in between.

use std::io;
use std::net::{Shutdown, SocketAddr};
use std::time::Duration;

use socket2::SockRef;
use tokio::net::{TcpListener, TcpSocket, TcpStream};

const BACKLOG: u32 = 1024;

pub(super) struct Port {
    address: SocketAddr,
    /// A socket that is bound and never listens. It keeps the kernel from giving the closed port to another socket.
    _reservation: TcpSocket,
    /// `None` while the port is closed.
    listener: Option<TcpListener>,
}

impl Port {
    /// Reserves the address and opens it. For port 0, the kernel chooses one.
    pub(super) fn listen(address: SocketAddr) -> io::Result<Port> {
        let reservation = bind(address)?;
        let mut port = Port { address: reservation.local_addr()?, _reservation: reservation, listener: None };
        port.open()?;
        Ok(port)
    }

    pub(super) fn address(&self) -> SocketAddr {
        self.address
    }

    pub(super) fn open(&mut self) -> io::Result<()> {
        if self.listener.is_none() {
            self.listener = Some(bind(self.address)?.listen(BACKLOG)?);
        }
        Ok(())
    }

    /// Refuses new connections.
    pub(super) fn close(&mut self) -> io::Result<()> {
        let Some(listener) = self.listener.take() else { return Ok(()) };
        // Dropping the listener is not enough: a child process that another thread is starting has a copy of it until
        // `exec`. On Linux, `shutdown` stops the listening for all copies.
        SockRef::from(&listener).shutdown(Shutdown::Both)
    }

    /// The next connection; never while the port is closed.
    pub(super) async fn accept(&self) -> TcpStream {
        let Some(listener) = &self.listener else { return std::future::pending().await };
        loop {
            match listener.accept().await {
                Ok((stream, _)) => return stream,
                Err(error) => {
                    // Out of file descriptors, most likely: trying again at once would only burn the processor.
                    log::warn!("the fake controller cannot accept: {error}");
                    tokio::time::sleep(Duration::from_millis(20)).await;
                }
            }
        }
    }
}

/// Binds with `SO_REUSEADDR`, which lets sockets share an address as long as at most one of them listens.
fn bind(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = judge_relay_base::listener::bound_socket(address)?;
    socket.set_nonblocking(true)?;
    Ok(TcpSocket::from_std_stream(socket.into()))
}

#[cfg(test)]
mod tests {
    use std::os::fd::AsFd;

    use super::*;

    fn any_port() -> Port {
        Port::listen(([127, 0, 0, 1], 0).into()).unwrap()
    }

    #[tokio::test]
    async fn restarts_despite_an_inherited_listener() {
        let mut port = any_port();
        let _inherited = port.listener.as_ref().unwrap().as_fd().try_clone_to_owned().unwrap();

        port.close().unwrap();
        let error = TcpStream::connect(port.address()).await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::ConnectionRefused);

        port.open().unwrap();
        let client = TcpStream::connect(port.address()).await.unwrap();
        assert_eq!(port.accept().await.peer_addr().unwrap(), client.local_addr().unwrap());
    }

    #[tokio::test]
    async fn a_closed_port_stays_reserved() {
        let mut port = any_port();
        port.close().unwrap();
        let error = TcpSocket::new_v4().unwrap().bind(port.address()).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::AddrInUse);
    }
}
