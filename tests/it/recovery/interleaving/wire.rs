//! The network between a story's processes and the servers. It forwards one request at a time, and the story continues
//! only when all answers are delivered, so nothing depends on timing. Only the scheduled task sends requests.

use std::io::{ErrorKind, Read, Write};
use std::mem::take;
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::pin::pin;
use std::task::Poll;
use std::time::{Duration, Instant};

use percent_encoding::percent_decode_str;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use tokio_postgres::Client;
use url::Url;

use super::speech::{Language, Speech};
use crate::harness::database::rows;
use crate::harness::engine::PATIENCE;

/// The number of yields without a new request after which the clients count as idle.
const CALM: usize = 3;
/// A statement without an answer for this long may be waiting for a lock. The check costs more than most statements.
const LOCK_CHECK_AFTER: Timespec = Timespec { tv_sec: 0, tv_nsec: 25_000_000 };
/// The same while a statement is known to wait for a lock: every step of the story then needs a check.
const LOCK_RECHECK_AFTER: Timespec = Timespec { tv_sec: 0, tv_nsec: 4_000_000 };
/// The pause between two looks for an answer to ourselves grows from this length with the wait.
const NAP_MIN: Duration = Duration::from_micros(200);
const NAP_MAX: Duration = Duration::from_millis(1);
const AT_ONCE: Timespec = Timespec { tv_sec: 0, tv_nsec: 0 };
/// Statements that wait for somebody else's transaction.
const LOCKED_OUT: &str = "
    select count(distinct pid) from pg_locks join pg_stat_activity using (pid)
    where not granted and datname = current_database()";

/// Waits without ever letting the runtime rest: it would take the story's clock forward to whatever comes next.
pub async fn awake<F: Future>(work: F) -> F::Output {
    let mut work = pin!(work);
    let begun = Instant::now();
    loop {
        if let Poll::Ready(done) = futures_util::poll!(work.as_mut()) {
            return done;
        }
        tokio::task::yield_now().await;
        std::thread::sleep((begun.elapsed() / 8).clamp(NAP_MIN, NAP_MAX));
    }
}

/// Where a server listens.
#[derive(Clone)]
enum ServerAddress {
    Tcp(SocketAddr),
    Unix(PathBuf),
}

enum Socket {
    Tcp(TcpStream),
    Unix(UnixStream),
}

impl Socket {
    fn to(place: &ServerAddress) -> std::io::Result<Socket> {
        Ok(match place {
            ServerAddress::Tcp(address) => {
                let stream = TcpStream::connect(address)?;
                stream.set_nodelay(true)?;
                stream.set_nonblocking(true)?;
                Socket::Tcp(stream)
            }
            ServerAddress::Unix(path) => {
                let stream = UnixStream::connect(path)?;
                stream.set_nonblocking(true)?;
                Socket::Unix(stream)
            }
        })
    }

    /// As much as is there; `None`: the other side has ended.
    fn hear(&mut self) -> Option<Vec<u8>> {
        match self {
            Socket::Tcp(stream) => hear(stream),
            Socket::Unix(stream) => hear(stream),
        }
    }

    /// Returns how many bytes were written. A closed peer counts as taking all.
    fn say(&mut self, bytes: &[u8]) -> usize {
        let said = match self {
            Socket::Tcp(stream) => stream.write(bytes),
            Socket::Unix(stream) => stream.write(bytes),
        };
        said.unwrap_or_else(|error| if error.kind() == ErrorKind::WouldBlock { 0 } else { bytes.len() })
    }

    fn end(&self) {
        drop(match self {
            Socket::Tcp(stream) => stream.shutdown(Shutdown::Write),
            Socket::Unix(stream) => stream.shutdown(Shutdown::Write),
        });
    }

    fn handle(&self) -> BorrowedFd<'_> {
        match self {
            Socket::Tcp(stream) => stream.as_fd(),
            Socket::Unix(stream) => stream.as_fd(),
        }
    }
}

fn hear(stream: &mut impl Read) -> Option<Vec<u8>> {
    let (mut heard, mut piece) = (Vec::new(), [0; 16 * 1024]);
    loop {
        match stream.read(&mut piece) {
            Ok(0) => return if heard.is_empty() { None } else { Some(heard) },
            Ok(count) => heard.extend(&piece[..count]),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) if error.kind() == ErrorKind::WouldBlock => return Some(heard),
            Err(_) => return None,
        }
    }
}

/// One connection.
struct Line {
    number: usize,
    /// Where it was opened.
    endpoint: usize,
    /// `None` after the client has disconnected.
    client: Option<Socket>,
    server: Socket,
    speech: Speech,
    to_server: Vec<u8>,
    to_client: Vec<u8>,
    /// The server works on a statement that waits for somebody else's transaction.
    is_locked_out: bool,
}

impl Line {
    /// Whether the server still owes an answer, or has yet to finish the work of a disconnected client.
    fn is_open(&self) -> bool {
        self.client.is_none() || self.speech.owed > 0 && !self.is_held()
    }

    /// Is there something that the server is to hear when everybody has asked?
    fn is_held(&self) -> bool {
        !self.speech.asked.is_empty()
    }

    /// What is held, for an order: first how it begins, then the rest, of HTTP without its head.
    fn request(&self) -> (Vec<String>, Vec<u8>, usize) {
        let head = self.to_server.windows(4).position(|end| end == b"\r\n\r\n").unwrap_or(0);
        (self.speech.asked.clone(), self.to_server[head..].to_vec(), self.number)
    }

    /// Reads from the client. True if it sent anything.
    fn asks(&mut self) -> bool {
        let Some(client) = &mut self.client else { return false };
        let Some(heard) = client.hear() else {
            self.client = None;
            self.speech.asked.clear();
            self.server.end();
            return true;
        };
        self.speech.client_says(&heard);
        self.to_server.extend(&heard);
        if !self.is_held() {
            self.passes_on();
        }
        !heard.is_empty()
    }

    /// The controller closes connections that nobody has used for some seconds, and those are no story's: each request to it has a new one.
    fn renews(&mut self, endpoints: &[Endpoint]) {
        if self.speech.language == Language::Http {
            self.server = Socket::to(&endpoints[self.endpoint].server).expect("the server is there");
        }
    }

    fn passes_on(&mut self) {
        let said = self.server.say(&self.to_server);
        self.to_server.drain(..said);
    }

    /// Reads from the server; false when it has closed the connection.
    fn is_answered(&mut self) -> bool {
        self.is_locked_out = false;
        if !self.to_server.is_empty() {
            self.passes_on();
        }
        let Some(heard) = self.server.hear() else {
            // Forward its remaining output.
            if let Some(client) = &mut self.client {
                client.say(&self.to_client);
            }
            return false;
        };
        self.speech.server_says(&heard);
        self.to_client.extend(&heard);
        true
    }

    /// Hands over what is whole. True if anything was.
    fn tells(&mut self) -> bool {
        let Some(client) = &mut self.client else { return false };
        if self.speech.owed > 0 || self.to_client.is_empty() {
            return false;
        }
        let said = client.say(&self.to_client);
        self.to_client.drain(..said);
        true
    }
}

struct Endpoint {
    listener: TcpListener,
    server: ServerAddress,
    language: Language,
}

/// All connections.
pub struct Wire {
    endpoints: Vec<Endpoint>,
    lines: Vec<Line>,
    made: usize,
    /// Looks at PostgreSQL from outside.
    observer: Client,
}

impl Wire {
    /// A wire without connections.
    pub fn new(observer: Client) -> Wire {
        Wire { endpoints: Vec::new(), lines: Vec::new(), made: 0, observer }
    }

    /// The URL that leads to this PostgreSQL over the wire.
    pub fn before_postgresql(&mut self, url: &str) -> String {
        let parsed = Url::parse(url).expect("a URL");
        let host = percent_decode_str(parsed.host_str().expect("a host")).decode_utf8_lossy().into_owned();
        let port = parsed.port().unwrap_or(5432);
        let place = match host.strip_prefix('/') {
            Some(_) => ServerAddress::Unix(PathBuf::from(host).join(format!(".s.PGSQL.{port}"))),
            None => ServerAddress::Tcp(format!("{host}:{port}").parse().expect("an address of this machine")),
        };
        let address = self.open(place, Language::Postgresql);
        let secret = parsed.password().map(|password| format!(":{password}")).unwrap_or_default();
        format!("postgres://{}{secret}@{address}{}?sslmode=disable", parsed.username(), parsed.path())
    }

    /// The same for Redis.
    pub fn before_redis(&mut self, url: &str) -> String {
        let parsed = Url::parse(url).expect("a URL");
        if parsed.scheme() == "unix" {
            let address = self.open(ServerAddress::Unix(PathBuf::from(parsed.path())), Language::Redis);
            return format!("redis://{address}/0");
        }
        let host = parsed.host_str().expect("a host");
        let place = format!("{host}:{}", parsed.port().unwrap_or(6379)).parse().expect("an address of this machine");
        let address = self.open(ServerAddress::Tcp(place), Language::Redis);
        let secret = parsed.password().map(|password| format!(":{password}@")).unwrap_or_default();
        format!("redis://{secret}{address}{}", parsed.path())
    }

    /// The address that leads to this controller over the wire.
    pub fn before_controller(&mut self, address: SocketAddr) -> SocketAddr {
        self.open(ServerAddress::Tcp(address), Language::Http)
    }

    fn open(&mut self, server: ServerAddress, language: Language) -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        listener.set_nonblocking(true).expect("a socket need not block");
        let address = listener.local_addr().expect("an address");
        self.endpoints.push(Endpoint { listener, server, language });
        address
    }

    /// Something outside the story, which may go over the wire.
    pub async fn during<F: Future>(&mut self, work: F) -> F::Output {
        let mut work = pin!(work);
        loop {
            if let Poll::Ready(done) = futures_util::poll!(work.as_mut()) {
                return done;
            }
            self.settle().await;
        }
    }

    /// Everything that is asked is answered and heard.
    pub async fn settle(&mut self) {
        self.prepare().await;
        while self.release().await.0 {}
    }

    /// Carries everything that was asked, until it is answered or waits for a lock, and whoever asked has heard it. Returns whether there is
    /// more to come that belongs to it, and what was asked, each request by its first words.
    pub async fn release(&mut self) -> (bool, Vec<String>) {
        // In an order that does not depend on who has which connection.
        let mut held: Vec<_> = self.lines.iter().filter(|line| line.is_held()).map(Line::request).collect();
        held.sort();
        let (mut asked, mut has_more) = (Vec::new(), false);
        for (_, _, number) in held {
            let Some(line) = self.lines.iter_mut().find(|line| line.number == number) else { continue };
            asked.append(&mut line.speech.asked);
            line.renews(&self.endpoints);
            line.passes_on();
            self.answered().await;
            let Some(line) = self.lines.iter_mut().find(|line| line.number == number) else { continue };
            has_more |= take(&mut line.speech.has_more);
            if take(&mut line.speech.is_in_vain) {
                asked.pop();
                has_more = true;
            }
        }
        if !asked.is_empty() || has_more {
            self.prepare().await;
        }
        (has_more, asked)
    }

    /// Lets all clients read their answers and react. Connections are opened and do their housekeeping, but other
    /// requests are held.
    pub async fn prepare(&mut self) {
        let mut calm = 0;
        while calm < CALM {
            tokio::task::yield_now().await;
            calm = if self.listen().await { 0 } else { calm + 1 };
        }
    }

    async fn listen(&mut self) -> bool {
        let clients = self.lines.iter().filter_map(|line| line.client.as_ref()).map(Socket::handle);
        let endpoints = self.endpoints.iter().map(|endpoint| endpoint.listener.as_fd());
        let mut all: Vec<_> =
            clients.chain(endpoints).map(|one| PollFd::from_borrowed_fd(one, PollFlags::IN)).collect();
        let is_asked = poll(&mut all, Some(&AT_ONCE)).unwrap_or(1) > 0;
        drop(all);
        let mut is_moving = is_asked && self.accept();
        for line in self.lines.iter_mut().filter(|_| is_asked) {
            is_moving |= line.asks();
        }
        if self.lines.iter().any(|line| line.is_open() && !line.is_locked_out) {
            self.answered().await;
        }
        for line in &mut self.lines {
            is_moving |= line.tells();
        }
        is_moving
    }

    fn accept(&mut self) -> bool {
        let before = self.lines.len();
        for (at, endpoint) in self.endpoints.iter().enumerate() {
            while let Ok((client, _)) = endpoint.listener.accept() {
                client.set_nodelay(true).expect("a connection");
                client.set_nonblocking(true).expect("a connection");
                let server = Socket::to(&endpoint.server).expect("the server is there");
                self.made += 1;
                self.lines.push(Line {
                    number: self.made,
                    endpoint: at,
                    client: Some(Socket::Tcp(client)),
                    server,
                    speech: Speech::new(endpoint.language),
                    to_server: Vec::new(),
                    to_client: Vec::new(),
                    is_locked_out: false,
                });
            }
        }
        self.lines.len() > before
    }

    /// Waits until every request is answered or waits for a lock.
    async fn answered(&mut self) {
        let begun = Instant::now();
        let is_locked_out = self.lines.iter().any(|line| line.is_locked_out);
        let check_after = if is_locked_out { LOCK_RECHECK_AFTER } else { LOCK_CHECK_AFTER };
        loop {
            self.lines.retain_mut(|line| !line.is_open() || line.is_answered());
            let mut open: Vec<PollFd<'_>> = self.lines.iter().filter(|line| line.is_open()).map(waiting).collect();
            if open.is_empty() {
                return;
            }
            let count = open.len();
            let heard = poll(&mut open, Some(&check_after)).unwrap_or(0);
            if heard == 0 && awake(rows(&self.observer, LOCKED_OUT)).await == [count.to_string()] {
                self.lines.iter_mut().for_each(|line| line.is_locked_out = line.is_open());
                return;
            }
            assert!(begun.elapsed() < PATIENCE, "{count} requests have no answer");
        }
    }
}

fn waiting(line: &Line) -> PollFd<'_> {
    PollFd::from_borrowed_fd(line.server.handle(), PollFlags::IN)
}
