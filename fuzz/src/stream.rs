//! Entries of the streams, without Redis.

use bytes::Bytes;

#[path = "../../src/stream/entry.rs"]
mod entry;

pub use entry::{Entry, EventOut, JudgeRequested, BufferedFinish, Undecodable};
