//! Opens the port of a server. `[::]` stands for all addresses of both families, on every host.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener, ToSocketAddrs};

use socket2::{Domain, Socket, Type};

const BACKLOG: i32 = 1_024;

/// Listens on the first address of `host:port` that works.
pub fn listen(host_and_port: impl ToSocketAddrs) -> io::Result<TcpListener> {
    let mut listener = Err(io::Error::other("the host has no address"));
    for address in host_and_port.to_socket_addrs()? {
        listener = listener.or_else(|_| listen_at(address));
    }
    listener
}

fn listen_at(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = bound_socket(address)?;
    socket.listen(BACKLOG)?;
    Ok(socket.into())
}

/// A socket that does not listen yet. It has `SO_REUSEADDR`, as those of the standard library do.
pub fn bound_socket(address: SocketAddr) -> io::Result<Socket> {
    let is_for_both_families = address.ip() == Ipv6Addr::UNSPECIFIED;
    let socket = match Socket::new(Domain::for_address(address), Type::STREAM, None) {
        // The kernel has no IPv6.
        Err(_) if is_for_both_families => return bound_socket((Ipv4Addr::UNSPECIFIED, address.port()).into()),
        socket => socket?,
    };
    if is_for_both_families {
        // The default depends on net.ipv6.bindv6only.
        socket.set_only_v6(false)?;
    }
    socket.set_reuse_address(true)?;
    socket.bind(&address.into())?;
    Ok(socket)
}
