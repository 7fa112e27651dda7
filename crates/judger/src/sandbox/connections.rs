//! The pipes between commands that run together.

use super::{Command, Pipes};

/// One descriptor of one command.
#[derive(Clone, Copy)]
pub struct Endpoint {
    /// The index among the commands of the run.
    pub command: usize,
    pub descriptor: usize,
}

#[derive(Clone, Copy)]
pub struct Connection {
    pub writer: Endpoint,
    pub reader: Endpoint,
    pub kind: Pipes,
}

/// Connects each command to the last one, as [`Descriptor::Peer`](super::Descriptor::Peer) describes.
pub fn between_peers(commands: &[Command<'_>]) -> Vec<Connection> {
    let Some((last, others)) = commands.split_last() else { return Vec::new() };
    let of_last = |descriptor| Endpoint { command: others.len(), descriptor };
    let mut connections = Vec::new();
    for (index, (peer, [reading, writing])) in others.iter().zip(last.peers()).enumerate() {
        let of_peer = |descriptor| Endpoint { command: index, descriptor };
        connections.push(Connection { writer: of_peer(1), reader: of_last(reading), kind: last.pipes });
        connections.push(Connection { writer: of_last(writing), reader: of_peer(0), kind: peer.pipes });
    }
    connections
}
