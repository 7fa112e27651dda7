//! A receiver of webhooks that accepts and remembers every event.

use std::cell::RefCell;
use std::collections::HashSet;
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;

use serde_json::Value;
use tokio::io::{AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

use crate::drill::http_message::Message;

#[derive(Default)]
pub(super) struct Received {
    /// The ids of all events.
    pub events: HashSet<String>,
    /// The external ids of the submissions whose verdicts have come.
    pub verdicts: HashSet<String>,
}

/// It stops when dropped.
pub(super) struct Receiver {
    pub address: SocketAddr,
    pub received: Rc<RefCell<Received>>,
    _task: JoinSet<()>,
}

impl Receiver {
    pub async fn start() -> io::Result<Receiver> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        let received = Rc::default();
        let mut task = JoinSet::new();
        task.spawn_local(accept(listener, Rc::clone(&received)));
        Ok(Receiver { address, received, _task: task })
    }
}

async fn accept(listener: TcpListener, received: Rc<RefCell<Received>>) {
    let mut connections = JoinSet::new();
    while let Ok((sender, _)) = listener.accept().await {
        connections.spawn_local(serve(sender, Rc::clone(&received)));
    }
}

async fn serve(sender: TcpStream, received: Rc<RefCell<Received>>) -> io::Result<()> {
    let mut sender = BufReader::new(sender);
    loop {
        let event: Value = serde_json::from_slice(&Message::read(&mut sender).await?.body)?;
        received.borrow_mut().events.extend(event["id"].as_str().map(str::to_owned));
        if event["type"] == "SubmissionJudged" {
            received.borrow_mut().verdicts.extend(event["data"]["external_id"].as_str().map(str::to_owned));
        }
        sender.write_all(b"HTTP/1.1 204 No Content\r\n\r\n").await?;
    }
}
