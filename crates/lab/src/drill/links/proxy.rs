//! A reverse proxy that fails chosen HTTP requests.

use std::cell::Cell;
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

use crate::drill::http_message::{Connection, Message};

#[derive(Clone, Copy, Debug)]
pub(super) enum Action {
    /// Closes the connection without a response.
    Refuse,
    /// Never responds, not even after the repair.
    Ignore,
    /// Passes on half of the request's body, or else of the response's, and then nothing.
    Stall,
    /// The same, but closes the connection then.
    Cut,
    Respond {
        status: u16,
        body: &'static str,
    },
    /// Passes on the response in so many pieces, one each second.
    Trickle {
        seconds: usize,
    },
}

/// Which requests fail, and how.
#[derive(Clone, Copy, Debug)]
pub(super) struct Rule {
    /// How their first line begins.
    pub start: &'static str,
    /// The least size of the request's body, or else of the response's.
    pub bytes_min: usize,
    /// The process that sends them, if others use the proxy too.
    pub sender: Option<u32>,
    pub action: Action,
}

#[derive(Default)]
pub(super) struct Switches {
    pub target: Cell<Option<SocketAddr>>,
    pub rule: Cell<Option<Rule>>,
    /// How many requests a rule has matched.
    pub hits: Cell<usize>,
}

/// It stops when dropped.
pub(super) struct Proxy {
    pub address: SocketAddr,
    pub switches: Rc<Switches>,
    _task: JoinSet<()>,
}

impl Proxy {
    pub async fn before(target: Option<SocketAddr>) -> io::Result<Proxy> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        let switches = Rc::new(Switches { target: Cell::new(target), ..Switches::default() });
        let mut task = JoinSet::new();
        task.spawn_local(accept(listener, Rc::clone(&switches)));
        Ok(Proxy { address, switches, _task: task })
    }
}

async fn accept(listener: TcpListener, switches: Rc<Switches>) {
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => {
                let Ok((client, _)) = accepted else { continue };
                connections.spawn_local(serve(client, Rc::clone(&switches)));
            }
            Some(_) = connections.join_next() => {}
        }
    }
}

async fn serve(client: TcpStream, switches: Rc<Switches>) -> io::Result<()> {
    let port = client.peer_addr()?.port();
    let server = TcpStream::connect(switches.target.get().ok_or(io::ErrorKind::NotConnected)?).await?;
    let mut server = BufReader::new(server);
    let mut client = BufReader::new(client);
    let mut is_of_sender = None;
    loop {
        let request = tokio::select! {
            request = Message::read(&mut client) => request?,
            _closed = server.fill_buf() => return Ok(()),
        };
        let rule = switches.rule.get().filter(|rule| request.head.starts_with(rule.start));
        let response = if request.body.is_empty() { Some(request.exchange(&mut server).await?) } else { None };
        let rule = rule.filter(|rule| response.as_ref().unwrap_or(&request).body.len() >= rule.bytes_min);
        if let (Some(Rule { sender: Some(sender), .. }), None) = (rule, is_of_sender) {
            is_of_sender = Some(tokio::task::spawn_blocking(move || has_port(sender, port)).await?);
        }
        if let Some(rule) = rule.filter(|_| is_of_sender != Some(false)) {
            switches.hits.set(switches.hits.get() + 1);
            return fail(rule.action, request, response, client, server).await;
        }
        let response = match response {
            Some(response) => response,
            None => request.exchange(&mut server).await?,
        };
        response.write(&mut client, response.body.len()).await?;
    }
}

/// Only a request without a body has its response already.
async fn fail(
    action: Action,
    request: Message,
    response: Option<Message>,
    mut client: Connection,
    mut server: Connection,
) -> io::Result<()> {
    match (action, response) {
        (Action::Stall | Action::Cut, Some(response)) => response.write(&mut client, response.body.len() / 2).await?,
        (Action::Stall | Action::Cut, None) => request.write(&mut server, request.body.len() / 2).await?,
        (Action::Respond { status, body }, _) => {
            let head = format!("HTTP/1.1 {status} Proxy\r\nconnection: close\r\ncontent-length: {}", body.len());
            client.write_all(format!("{head}\r\n\r\n{body}").as_bytes()).await?;
        }
        (Action::Trickle { seconds }, Some(response)) => {
            response.write(&mut client, 0).await?;
            for piece in response.body.chunks(response.body.len() / seconds + 1) {
                tokio::time::sleep(Duration::from_secs(1)).await;
                client.write_all(piece).await?;
            }
        }
        (Action::Refuse | Action::Ignore | Action::Trickle { .. }, _) => {}
    }
    if matches!(action, Action::Ignore | Action::Stall) {
        client.read_to_end(&mut Vec::new()).await?;
    }
    Ok(())
}

/// Whether the process has a TCP socket with this local port. See proc_net(5).
fn has_port(process_id: u32, port: u16) -> bool {
    let table = std::fs::read_to_string("/proc/net/tcp").unwrap_or_default();
    let rows = table.lines().map(|row| row.split_whitespace().collect::<Vec<_>>());
    let with_port = rows.filter(|row| row.get(1).is_some_and(|local| local.ends_with(&format!(":{port:04X}"))));
    let sockets: Vec<PathBuf> = with_port.filter_map(|row| Some(format!("socket:[{}]", row.get(9)?).into())).collect();
    let mut descriptors = std::fs::read_dir(format!("/proc/{process_id}/fd")).into_iter().flatten().flatten();
    descriptors.any(|descriptor| descriptor.path().read_link().is_ok_and(|target| sockets.contains(&target)))
}
