//! Limits for anonymous connections: those that have shown neither a valid token nor a signed callback URL.
//!
//! Nothing is known of a connection before its headers arrive, so a new one is never refused. It spends its first second among the new
//! connections, which is enough for probes, callbacks and clients. Then it moves to the slow ones. A full group closes its oldest.
//!
//! Other connections are limited only by the [open files](super::open_files).

use std::any::Any;
use std::cell::{Cell, OnceCell, RefCell};
use std::collections::HashMap;
use std::net::{Shutdown, TcpStream};
use std::os::fd::AsFd;
use std::pin::pin;
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use actix_web::body::MessageBody;
use actix_web::dev::{Extensions, Payload, ServiceRequest, ServiceResponse};
use actix_web::error::InternalError;
use actix_web::http::ConnectionType;
use actix_web::http::header::TRANSFER_ENCODING;
use actix_web::middleware::Next;
use actix_web::{HttpMessage, HttpRequest};
use futures_util::{StreamExt, stream};
use judge_relay_base::socket_group::SocketGroup;
use judge_relay_config::AccessConfig;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use super::open_files::OpenFiles;
use super::{count_hit, lock, party};
use crate::ApiError;

/// How long a connection counts as new.
const NEW_FOR: Duration = Duration::from_secs(1);

/// The connections of one replica.
pub struct Connections {
    open: AtomicUsize,
    /// The open connections of each party, by their first authenticated request.
    of_party: Mutex<HashMap<Arc<str>, usize>>,
    open_files: OpenFiles,
    next_id: AtomicU64,
    new: SocketGroup,
    slow: SocketGroup,
    timeout: Duration,
}

fn join(group: &SocketGroup, id: u64, socket: TcpStream) {
    if group.insert(id, socket) {
        count_hit("anonymous_connections");
    }
}

impl Connections {
    /// None is open yet.
    pub fn new(config: &AccessConfig, open_files: OpenFiles) -> Arc<Connections> {
        Arc::new(Connections {
            open: AtomicUsize::new(0),
            of_party: Mutex::default(),
            open_files,
            next_id: AtomicU64::new(0),
            new: SocketGroup::new(open_files.new),
            slow: SocketGroup::new(open_files.slow),
            timeout: config.anonymous_timeout,
        })
    }

    /// Registers an accepted connection; for `HttpServer::on_connect`.
    pub fn admit(self: &Arc<Self>, stream: &dyn Any, data: &mut Extensions) {
        let Some(stream) = stream.downcast_ref::<tokio::net::TcpStream>() else { return };
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        // Without a file for the duplicate, the time limits for headers and body still apply.
        if let Ok(duplicate) = stream.as_fd().try_clone_to_owned() {
            join(&self.new, id, duplicate.into());
        }
        #[expect(clippy::disallowed_methods, reason = "a timer that cannot panic and ends with its connection")]
        let timer = actix_rt::spawn(Arc::clone(self).expire(id));
        self.open.fetch_add(1, Ordering::Relaxed);
        data.insert(Rc::new(Connection {
            all: Arc::clone(self),
            party: OnceCell::new(),
            anonymous: RefCell::new(Some(Registration { connections: Arc::clone(self), id, timer })),
            is_request_authenticated: Cell::new(false),
            chunked_body: Cell::new(None),
        }));
    }

    async fn expire(self: Arc<Self>, id: u64) {
        sleep(NEW_FOR).await;
        let Some(socket) = self.new.remove(id) else { return };
        join(&self.slow, id, socket);
        sleep(self.timeout).await;
        if let Some(socket) = self.slow.remove(id) {
            count_hit("anonymous_time");
            // It fails only if the peer has closed first.
            socket.shutdown(Shutdown::Both).ok();
        }
    }
}

/// Keeps a connection among the anonymous ones until it is dropped.
struct Registration {
    connections: Arc<Connections>,
    id: u64,
    timer: JoinHandle<()>,
}

impl Drop for Registration {
    fn drop(&mut self) {
        self.timer.abort();
        self.connections.new.remove(self.id).or_else(|| self.connections.slow.remove(self.id));
    }
}

/// What is known of one connection. It carries one request at a time.
struct Connection {
    all: Arc<Connections>,
    party: OnceCell<Arc<str>>,
    anonymous: RefCell<Option<Registration>>,
    /// A proxy sends requests of different callers over one connection.
    is_request_authenticated: Cell<bool>,
    /// actix reads a dropped chunked body to its end, without a time limit. If the body is kept, it closes the connection instead.
    chunked_body: Cell<Option<Rc<RefCell<Payload>>>>,
}

impl Connection {
    fn is_beyond(&self, most: usize) -> bool {
        self.all.open.load(Ordering::Relaxed) > most
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.all.open.fetch_sub(1, Ordering::Relaxed);
        if let Some(party) = self.party.take() {
            let mut of_party = lock(&self.all.of_party);
            if let Some(count @ 2..) = of_party.remove(&party) {
                of_party.insert(party, count - 1);
            }
        }
    }
}

/// Counts a new connection for the current party. While files are short, a party that has many is refused, before its
/// request can wait in a queue and keep one more.
pub(crate) fn admit_party(request: &HttpRequest) -> Result<(), ApiError> {
    let is_new = |connection: &&Rc<Connection>| connection.party.get().is_none();
    let Some(connection) = request.conn_data::<Rc<Connection>>().filter(is_new) else { return Ok(()) };
    let files = connection.all.open_files;
    let mut of_party = lock(&connection.all.of_party);
    let count = of_party.entry(Arc::clone(connection.party.get_or_init(party::current))).or_default();
    *count += 1;
    if *count > files.of_party() && connection.is_beyond(files.short) {
        count_hit("open_files");
        return Err(ApiError::TooManyConnections);
    }
    Ok(())
}

/// The request has shown a valid token or a signed callback URL.
pub fn authenticated(request: &HttpRequest) {
    if let Some(connection) = request.conn_data::<Rc<Connection>>() {
        connection.is_request_authenticated.set(true);
        connection.anonymous.take();
    }
}

/// Middleware: limits the time of a request that does not authenticate. After the answer, it closes an anonymous
/// connection, and any other while too many are open.
pub async fn limit_anonymous(
    mut request: ServiceRequest,
    next: Next<impl MessageBody>,
) -> Result<ServiceResponse<impl MessageBody>, actix_web::Error> {
    let Some(connection) = request.conn_data::<Rc<Connection>>().cloned() else { return next.call(request).await };
    connection.is_request_authenticated.set(false);
    connection.chunked_body.set(request.headers().contains_key(TRANSFER_ENCODING).then(|| share_body(&mut request)));
    let mut handling = pin!(next.call(request));
    let answer = match timeout(connection.all.timeout, &mut handling).await {
        Ok(answer) => answer,
        Err(_) if connection.is_request_authenticated.get() => handling.await,
        Err(_) => {
            count_hit("anonymous_time");
            Err(ApiError::BodyTooSlow.into())
        }
    };
    let mut response = answer.map_err(|error| {
        let mut response = error.error_response();
        response.head_mut().set_connection_type(ConnectionType::Close);
        InternalError::from_response(error, response)
    })?;
    let is_refused = response.status().is_client_error() && !connection.is_request_authenticated.get();
    if is_refused || connection.anonymous.borrow().is_some() || connection.is_beyond(connection.all.open_files.kept) {
        response.response_mut().head_mut().set_connection_type(ConnectionType::Close);
    }
    Ok(response)
}

fn share_body(request: &mut ServiceRequest) -> Rc<RefCell<Payload>> {
    let body = Rc::new(RefCell::new(request.take_payload()));
    let shared = Rc::clone(&body);
    let payload = stream::poll_fn(move |context| shared.borrow_mut().poll_next_unpin(context)).boxed_local();
    request.set_payload(Payload::Stream { payload });
    body
}
