//! HTTP by hand on one connection to a test's own server, for requests that stop halfway and answers that never end.

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::engine::PATIENCE;

/// A connection. Dropping it resets it, so the server notices at once.
pub struct Socket(TcpStream);

impl Socket {
    /// Connects to `http://host:port` and sends the text.
    pub async fn open(base: &str, text: &str) -> Socket {
        let mut socket = Socket(TcpStream::connect(base.trim_start_matches("http://")).await.unwrap());
        socket.0.set_zero_linger().unwrap();
        socket.send(text).await;
        socket
    }

    /// The server may have answered and closed already.
    pub async fn send(&mut self, text: &str) {
        self.0.write_all(text.as_bytes()).await.ok();
    }

    /// Closes the sending side. To the server that looks like an orderly close, not like a reset.
    pub async fn finish(&mut self) {
        self.0.shutdown().await.unwrap();
    }

    /// Reads until the text is complete or the server closes.
    pub async fn read_until(&mut self, is_complete: impl Fn(&str) -> bool) -> String {
        let mut bytes = Vec::with_capacity(1 << 16);
        loop {
            let read = tokio::time::timeout(PATIENCE, self.0.read_buf(&mut bytes)).await;
            let text = String::from_utf8_lossy(&bytes);
            let read = read.unwrap_or_else(|_| panic!("the connection is still open after {text:?}"));
            if read.unwrap_or(0) == 0 || is_complete(&text) {
                return text.into_owned();
            }
        }
    }

    pub async fn head(&mut self) -> String {
        self.read_until(|text| text.contains("\r\n\r\n")).await
    }

    pub async fn until_closed(&mut self) -> String {
        self.read_until(|_| false).await
    }
}

/// The status of an answer; 0 if there was none.
pub fn status_of(answer: &str) -> u16 {
    answer.split(' ').nth(1).map_or(0, |status| status.parse().unwrap())
}

/// The dashboard's cookie for a token, whether or not sign-in would accept it.
pub fn session_of(token: &str) -> String {
    use base64::Engine;
    format!("judge-relay-session={}", base64::engine::general_purpose::URL_SAFE_NO_PAD.encode(token))
}

/// Asks for the live updates of a page.
pub async fn follow(base: &str, path: &str, token: &str) -> Socket {
    let head = format!(
        "GET {path} HTTP/1.1\r\nHost: test\r\nAccept: text/event-stream\r\nCookie: {}\r\n\r\n",
        session_of(token)
    );
    Socket::open(base, &head).await
}
