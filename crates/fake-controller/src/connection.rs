//! Serves requests on one incoming connection until either side closes it. Other modules decide the responses.

use std::error::Error as _;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::{TokioIo, TokioTimer};
use judge_relay_protocol::heng::signing::BODY_BYTES_MAX;
use serde_json::{Value, json};
use tokio::net::TcpStream;

use super::answer::Answer;
use super::clock::http_date;
use super::config::KeyRole;
use super::create::{self, Reply};
use super::head::{HEAD_MAX, Head};
use super::journal::RequestRefusal;
use super::world::{Shared, World};
use super::{auth, control};

/// How a connection ends without a response. This error makes hyper give the stream back.
#[derive(Debug, thiserror::Error)]
#[error("the request gets no response")]
enum End {
    Close,
    Reset,
    /// It stays open until the client closes it.
    Hang,
}

/// Serves a connection to its end.
pub(super) async fn serve(shared: Arc<Shared>, stream: TcpStream) {
    shared.with(|world| world.journal.counters.connections += 1);
    let connection = Connection { shared, is_used: AtomicBool::new(false) };
    if let Err(error) = connection.serve(stream).await {
        log::debug!("a connection to the fake controller failed: {error}");
    }
}

struct Connection {
    shared: Arc<Shared>,
    is_used: AtomicBool,
}

impl Connection {
    async fn serve(&self, mut stream: TcpStream) -> io::Result<()> {
        stream.set_nodelay(true)?;
        // Node.js closes an idle connection only after a request, but hyper's timeout would start at once.
        stream.peek(&mut [0]).await?;
        let serving = http1::Builder::new()
            // A request is carried out even if its client has left.
            .half_close(true)
            .timer(TokioTimer::new())
            .header_read_timeout(self.shared.config.timing.idle_close)
            .max_header_size(HEAD_MAX)
            .title_case_headers(true)
            .auto_date_header(false)
            .serve_connection(TokioIo::new(&mut stream), service_fn(|request| self.exchange(request)));
        let Err(error) = serving.await else { return Ok(()) };
        if error.is_parse() {
            self.shared.change(|world| world.journal.refused(RequestRefusal::Malformed));
        }
        let end = error.source().and_then(|cause| cause.downcast_ref::<End>());
        match end {
            Some(End::Reset) => stream.set_zero_linger(),
            Some(End::Hang) => tokio::io::copy(&mut stream, &mut tokio::io::sink()).await.map(drop),
            Some(End::Close) | None => Ok(()),
        }
    }

    async fn exchange(&self, request: Request<Incoming>) -> Result<Response<String>, End> {
        let is_reused = self.is_used.swap(true, Ordering::Relaxed);
        if is_reused && self.shared.with(|world| world.switches.create_reset_reused.take(&mut world.random).is_some()) {
            return Err(End::Reset);
        }
        let head = Head::of(&request);
        let body = read_body(request.into_body()).await.map_err(|_| End::Close)?;
        let answer = self.answer(&head, &body).await?;
        answer.into_response(http_date(self.shared.now()), head.keep_alive).map_err(|error| {
            log::warn!("the fake controller cannot send the response that a switch or directive asks for: {error}");
            End::Close
        })
    }

    async fn answer(&self, head: &Head, body: &[u8]) -> Result<Answer, End> {
        if head.path.starts_with(control::PREFIX) {
            return Ok(control::answer(&self.shared, head, body));
        }
        self.shared.with(|world| world.journal.counters.requests += 1);
        match self.reply(head, body).await {
            Reply::Answer(answer) => {
                self.shared.change(|world| world.journal.answered(answer.status));
                Ok(answer)
            }
            Reply::Close => Err(End::Close),
            Reply::Reset => Err(End::Reset),
            Reply::Hang => Err(End::Hang),
        }
    }

    async fn reply(&self, head: &Head, body: &[u8]) -> Reply {
        let route = Route::of(head, &self.shared.config.prefix);
        if route == Route::Judges
            && let Some(answer) = create::in_front(&self.shared, body).await
        {
            return Reply::Answer(answer);
        }
        if body.len() > BODY_BYTES_MAX {
            return self.refused(RequestRefusal::BodyTooLarge, Answer::too_large());
        }
        let received = match create::receive(head, body) {
            Ok(received) => received,
            Err((refusal, answer)) => return self.refused(refusal, answer),
        };
        let get = |roles: &[KeyRole], body: fn(&World) -> Value| {
            Reply::Answer(match auth::guard(&self.shared, head, &received.canonical, roles) {
                Ok(()) => Answer::json(200, &self.shared.with(|world| body(world))),
                Err(answer) => answer,
            })
        };
        match route {
            Route::SystemStatus => get(&[KeyRole::Admin, KeyRole::Observer], World::system_status),
            Route::RoleTypes => get(&[KeyRole::Admin, KeyRole::Observer, KeyRole::Judger, KeyRole::User], |_| {
                json!(["admin", "observer", "judger", "user"])
            }),
            Route::Root => Reply::Answer(Answer::hello()),
            Route::Test => Reply::Answer(Answer::created()),
            Route::Judges => create::through_proxy(&self.shared, create::create(&self.shared, head, received).await),
            Route::None => self.refused(RequestRefusal::NoRoute, Answer::not_found(&head.method, &head.target)),
        }
    }

    fn refused(&self, refusal: RequestRefusal, answer: Answer) -> Reply {
        self.shared.change(|world| world.journal.refused(refusal));
        Reply::Answer(answer)
    }
}

/// Stops keeping a body once it is over the limit, but reads it all: the client may not listen before it has sent all.
async fn read_body(mut body: Incoming) -> hyper::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    while let Some(frame) = body.frame().await {
        if let Some(data) = frame?.data_ref()
            && bytes.len() <= BODY_BYTES_MAX
        {
            bytes.extend_from_slice(data);
        }
    }
    Ok(bytes)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Route {
    Root,
    Judges,
    Test,
    SystemStatus,
    RoleTypes,
    None,
}

impl Route {
    /// As Express routes: in any case, and with or without a slash at the end.
    fn of(head: &Head, prefix: &str) -> Self {
        let path = &head.path;
        let rest = match path.get(..prefix.len()) {
            Some(start) if start.eq_ignore_ascii_case(prefix) => &path[prefix.len()..],
            _ => return Route::None,
        };
        let rest = rest.strip_suffix('/').unwrap_or(rest);
        match head.method.as_str() {
            "GET" if rest.is_empty() => Route::Root,
            "GET" if rest.eq_ignore_ascii_case("/judger/systemStatus") => Route::SystemStatus,
            "GET" if rest.eq_ignore_ascii_case("/key/allRoleType") => Route::RoleTypes,
            "POST" if rest.eq_ignore_ascii_case("/judges") => Route::Judges,
            "POST" if rest.eq_ignore_ascii_case("/judges/testurl") => Route::Test,
            _ => Route::None,
        }
    }
}
