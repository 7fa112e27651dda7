//! An HTTP request or response on a TCP connection. Each body must have a `Content-Length`, as all of ours do.

use std::io;

use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

pub(super) type Connection = BufReader<TcpStream>;

pub(super) struct Message {
    pub head: String,
    pub body: Vec<u8>,
}

impl Message {
    pub async fn read(from: &mut Connection) -> io::Result<Message> {
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            if from.read_line(&mut head).await? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
        let length = |line: &str| line.to_lowercase().strip_prefix("content-length:")?.trim().parse().ok();
        let mut body = vec![0; head.lines().find_map(length).unwrap_or(0)];
        from.read_exact(&mut body).await?;
        Ok(Message { head, body })
    }

    pub async fn write(&self, to: &mut Connection, body_bytes: usize) -> io::Result<()> {
        to.write_all(&[self.head.as_bytes(), &self.body[..body_bytes]].concat()).await
    }

    pub async fn exchange(&self, server: &mut Connection) -> io::Result<Message> {
        self.write(server, self.body.len()).await?;
        Message::read(server).await
    }
}
