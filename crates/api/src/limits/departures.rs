//! Finds the connections whose client has left, so that its wait can end.
//!
//! actix lets a request run on after the client has closed, because the client may have closed only its sending side. Turning that
//! off would abort every request of such a client. An epoll set of our own sees the close, and needs no second file per connection.

use std::any::Any;
use std::collections::HashSet;
use std::os::fd::OwnedFd;
use std::sync::atomic::{AtomicU64, Ordering};

use actix_web::HttpRequest;
use actix_web::dev::Extensions;
use rustix::buffer::spare_capacity;
use rustix::event::{Timespec, epoll};

/// The most connections that one look reports. The next look begins with the others.
const AT_ONCE: usize = 32_768;

/// Names one connection.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct ConnectionId(u64);

impl ConnectionId {
    /// `None`: the request's connection is not watched.
    pub fn of(request: &HttpRequest) -> Option<ConnectionId> {
        request.conn_data().copied()
    }
}

/// The open connections of one replica. The kernel removes one when the server closes it.
pub struct Departures {
    epoll: Option<OwnedFd>,
    next_id: AtomicU64,
}

impl Default for Departures {
    fn default() -> Self {
        let epoll = epoll::create(epoll::CreateFlags::CLOEXEC)
            .inspect_err(|error| log::warn!("a wait will not end when its client leaves: {error}"));
        Departures { epoll: epoll.ok(), next_id: AtomicU64::new(0) }
    }
}

impl Departures {
    /// Watches an accepted connection.
    pub fn watch(&self, stream: &dyn Any, data: &mut Extensions) {
        let (Some(epoll), Some(stream)) = (&self.epoll, stream.downcast_ref::<tokio::net::TcpStream>()) else { return };
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        if epoll::add(epoll, stream, epoll::EventData::new_u64(id), epoll::EventFlags::RDHUP).is_ok() {
            data.insert(ConnectionId(id));
        }
    }

    /// The connections that their clients have closed and the server has not. It does not block.
    pub fn closed(&self) -> HashSet<ConnectionId> {
        let mut events: Vec<epoll::Event> = Vec::with_capacity(AT_ONCE);
        if let Some(epoll) = &self.epoll {
            // After an error, the next look finds the same connections.
            epoll::wait(epoll, spare_capacity(&mut events), Some(&Timespec { tv_sec: 0, tv_nsec: 0 })).ok();
        }
        events.into_iter().map(|event| ConnectionId(event.data.u64())).collect()
    }
}
