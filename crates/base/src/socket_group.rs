//! Bounds a server's connections without refusing a new one, which may be a probe: a full group closes its oldest.

use std::collections::BTreeMap;
use std::net::{Shutdown, TcpStream};
use std::sync::{Mutex, PoisonError};

/// The least capacity at which a burst closes none of its own connections: twice the listen backlog, which can be
/// accepted before any of it is read.
pub const BURST_MAX: usize = 2_048;
/// A connection in a group also has a duplicate.
pub const FILES_PER_SOCKET: usize = 2;

/// Duplicates of sockets, by rising ids. actix has no other way to close a connection from outside.
pub struct SocketGroup {
    capacity: usize,
    sockets: Mutex<BTreeMap<u64, TcpStream>>,
}

impl SocketGroup {
    /// An empty group.
    pub fn new(capacity: usize) -> SocketGroup {
        SocketGroup { capacity, sockets: Mutex::default() }
    }

    /// The largest capacity under this limit on open files. One group may use a quarter of them.
    pub fn capacity_within(open_files: usize) -> usize {
        open_files / 4 / FILES_PER_SOCKET
    }

    /// Returns whether the oldest connection was closed to make room.
    pub fn insert(&self, id: u64, socket: TcpStream) -> bool {
        let mut sockets = self.sockets.lock().unwrap_or_else(PoisonError::into_inner);
        sockets.insert(id, socket);
        let is_overfull = sockets.len() > self.capacity;
        if is_overfull && let Some((_, oldest)) = sockets.pop_first() {
            // It fails only if the peer has closed first.
            oldest.shutdown(Shutdown::Both).ok();
        }
        is_overfull
    }

    /// Leaves the connection open.
    pub fn remove(&self, id: u64) -> Option<TcpStream> {
        self.sockets.lock().unwrap_or_else(PoisonError::into_inner).remove(&id)
    }
}
