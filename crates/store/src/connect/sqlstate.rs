//! Keeps PostgreSQL's error codes. diesel-async passes on an error's message and drops its SQLSTATE, so this adapter appends the code
//! to the message as it arrives: `deadlock detected (SQLSTATE 40P01)`.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

const MARK: &str = " (SQLSTATE ";
/// A message of the server begins with a type byte and its length, which does not count that byte.
const HEADER: usize = 5;
const ERROR_RESPONSE: u8 = b'E';

/// The code at the end of a message.
pub fn of_message(message: &str) -> Option<&str> {
    message.rsplit_once(MARK)?.1.strip_suffix(')')
}

/// An unencrypted or decrypted connection whose error messages end with their code. All other bytes pass unchanged.
pub struct WithSqlstate<S> {
    pub(super) stream: S,
    /// Received, and not yet passed on.
    buffer: Vec<u8>,
    /// Where in the buffer, or beyond it, the first unexamined message begins.
    next: usize,
}

impl<S> WithSqlstate<S> {
    /// The first message begins after `preamble` bytes.
    pub fn new(stream: S, preamble: usize) -> WithSqlstate<S> {
        WithSqlstate { stream, buffer: Vec::new(), next: preamble }
    }

    /// Returns how many bytes of the buffer are final. An error is held back until it is complete.
    fn examine(&mut self) -> usize {
        while let Some(&[kind, a, b, c, d]) = self.buffer.get(self.next..self.next + HEADER) {
            let mut end = self.next + HEADER.max(1 + u32::from_be_bytes([a, b, c, d]) as usize);
            if kind == ERROR_RESPONSE {
                let Some(fields) = self.buffer.get(self.next + HEADER..end) else { break };
                if let Some(message) = rewritten(fields) {
                    let original = self.next..end;
                    end = self.next + message.len();
                    self.buffer.splice(original, message);
                }
            }
            self.next = end;
        }
        self.next.min(self.buffer.len())
    }
}

/// The ErrorResponse with these fields, and the code appended to its message. A field is a letter, a text and a zero byte.
fn rewritten(fields: &[u8]) -> Option<Vec<u8>> {
    let mut fields: Vec<Vec<u8>> = fields.split(|byte| *byte == 0).map(<[u8]>::to_vec).collect();
    let suffix = [MARK.as_bytes(), fields.iter().find_map(|field| field.strip_prefix(b"C"))?, b")"].concat();
    fields.iter_mut().find(|field| field.starts_with(b"M"))?.extend(suffix);
    let fields = fields.join(&0);
    let length = u32::try_from(fields.len() + HEADER - 1).ok()?;
    Some([&[ERROR_RESPONSE][..], &length.to_be_bytes(), &fields].concat())
}

impl<S: AsyncRead + Unpin> AsyncRead for WithSqlstate<S> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, out: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let start = out.filled().len();
        while self.examine() == 0 {
            ready!(Pin::new(&mut self.stream).poll_read(cx, out))?;
            if out.filled().len() == start {
                return Poll::Ready(Ok(()));
            }
            self.buffer.extend_from_slice(&out.filled()[start..]);
            out.set_filled(start);
        }
        let count = self.examine().min(out.remaining());
        out.put_slice(self.buffer.drain(..count).as_slice());
        self.next -= count;
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for WithSqlstate<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
