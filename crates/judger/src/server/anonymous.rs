//! Bounds the connections that have sent no signed request, so that they keep out neither probes nor the service.

use std::any::Any;
use std::os::fd::AsFd;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use actix_web::HttpRequest;
use actix_web::dev::Extensions;
use judge_relay_base::socket_group::{BURST_MAX, SocketGroup};
use rustix::process::{Resource, getrlimit};

pub struct AnonymousConnections {
    group: SocketGroup,
    next_id: AtomicU64,
}

/// Lives as long as its connection.
struct Registration {
    all: Arc<AnonymousConnections>,
    id: u64,
}

impl AnonymousConnections {
    pub fn new() -> Arc<AnonymousConnections> {
        let open_files = getrlimit(Resource::Nofile).current.and_then(|files| usize::try_from(files).ok());
        let capacity = BURST_MAX.min(SocketGroup::capacity_within(open_files.unwrap_or(usize::MAX)));
        Arc::new(AnonymousConnections { group: SocketGroup::new(capacity), next_id: AtomicU64::new(0) })
    }

    /// Registers an accepted connection; for `HttpServer::on_connect`.
    pub fn admit(self: &Arc<Self>, stream: &dyn Any, data: &mut Extensions) {
        let Some(stream) = stream.downcast_ref::<tokio::net::TcpStream>() else { return };
        let Ok(duplicate) = stream.as_fd().try_clone_to_owned() else { return };
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        self.group.insert(id, duplicate.into());
        data.insert(Registration { all: Arc::clone(self), id });
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        self.all.group.remove(self.id);
    }
}

/// The request has a valid signature, so its connection is the service's.
pub fn authenticated(request: &HttpRequest) {
    if let Some(registration) = request.conn_data::<Registration>() {
        registration.all.group.remove(registration.id);
    }
}
