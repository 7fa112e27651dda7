//! Ports for servers that restart on the same address.

use std::collections::VecDeque;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::ops::Range;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{self, UnixDatagram};
use std::sync::atomic::{AtomicU16, Ordering};
use std::sync::{Mutex, PoisonError};

use tokio::net::TcpSocket;

/// Below the ephemeral range, where an outgoing connection could take the port while our server is down.
const PORTS: Range<u16> = 20_000..32_000;
/// The distance between the first ports that consecutive processes try.
const APART: u32 = 251;

/// Each reservation is an open file, so a process keeps only its latest ones.
const RESERVATIONS_MAX: usize = 128;

static RESERVATIONS: Mutex<VecDeque<UnixDatagram>> = Mutex::new(VecDeque::new());
/// The next port to try.
static NEXT: AtomicU16 = AtomicU16::new(0);

/// A port of this machine that nobody listens to, and that this function has not given to a running process lately.
///
/// Errors: none can be had.
pub fn free_port() -> io::Result<u16> {
    let begin = std::process::id().wrapping_mul(APART) % PORTS.len() as u32;
    for _ in PORTS {
        let step = NEXT.fetch_add(1, Ordering::Relaxed);
        let port = PORTS.start + ((begin + u32::from(step)) % PORTS.len() as u32) as u16;
        if is_free(port) && reserve(port).is_ok() {
            return Ok(port);
        }
    }
    Ok(probe(0)?.local_addr()?.port())
}

/// Keeps other processes from choosing the port while its server does not listen. The lock is the name of an abstract
/// socket, which the kernel frees when this process ends.
fn reserve(port: u16) -> io::Result<()> {
    let name = net::SocketAddr::from_abstract_name(format!("judge-relay-port-{port}"))?;
    let mut reservations = RESERVATIONS.lock().unwrap_or_else(PoisonError::into_inner);
    reservations.push_front(UnixDatagram::bind_addr(&name)?);
    reservations.truncate(RESERVATIONS_MAX);
    Ok(())
}

fn is_free(port: u16) -> bool {
    probe(port).is_ok()
}

/// Binds the port as a server would, but does not listen. A child process that another thread is starting has a copy of
/// the socket until `exec`. If that copy listened, the real server could not bind.
fn probe(port: u16) -> io::Result<TcpSocket> {
    let socket = TcpSocket::new_v4()?;
    socket.set_reuseaddr(true)?;
    socket.bind(SocketAddr::from((Ipv4Addr::LOCALHOST, port)))?;
    Ok(socket)
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn a_port_is_given_once_and_not_while_somebody_listens_to_it() {
        let port = free_port().unwrap();
        assert!(is_free(port));
        let _listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).unwrap();
        assert!(!is_free(port) && PORTS.contains(&port));
        assert_ne!(free_port().unwrap(), port);
    }

    #[test]
    fn a_given_port_is_reserved() {
        let port = free_port().unwrap();
        assert_eq!(reserve(port).unwrap_err().kind(), io::ErrorKind::AddrInUse);
    }

    #[test]
    fn an_inherited_probe_blocks_no_server() {
        let port = free_port().unwrap();
        let _inherited = probe(port).unwrap();
        assert!(TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok());
    }
}
