//! Lets a command end a peer's input while it keeps running.
//!
//! go-judge holds a command's pipes open until the command ends, so closing one has no effect. Each peer therefore gets
//! its input from a gate: an additional command that copies it and exits at the [`Descriptor::EndSignal`].

use crate::sandbox::Descriptor::{Discard, Peer};
use crate::sandbox::connections::{self, Connection, Endpoint};
use crate::sandbox::{Command, Descriptor, End, Limits, Outcome, Pipes, SandboxError};

const SCRIPT: &str = include_str!("gate.sh");
const SIGNAL_DESCRIPTOR: usize = 3;
const MEMORY_BYTES: u64 = 64 << 20;

/// Returns the commands followed by their gates, and all pipes between them.
pub fn add_to<'a>(commands: &[Command<'a>]) -> (Vec<Command<'a>>, Vec<Connection>) {
    let mut all = commands.to_vec();
    let mut connections = connections::between_peers(commands);
    let Some((sender, peers)) = commands.split_last() else { return (all, connections) };
    let is_signal = |number: &usize| matches!(sender.descriptors[*number], Descriptor::EndSignal);
    for (peer, signal) in (0..sender.descriptors.len()).filter(is_signal).enumerate() {
        let Some(input) = connections.iter_mut().find(|one| one.reader.command == peer) else { continue };
        let gate = all.len();
        all.push(gate_for(sender));
        let of_gate = |descriptor| Endpoint { command: gate, descriptor };
        // A proxy could still hold data when the signal arrives.
        let direct = |writer, reader| Connection { writer, reader, kind: Pipes::Direct };
        let to_peer = direct(of_gate(1), input.reader);
        *input = direct(input.writer, of_gate(0));
        let signal = Endpoint { command: peers.len(), descriptor: signal };
        connections.extend([to_peer, direct(signal, of_gate(SIGNAL_DESCRIPTOR))]);
    }
    (all, connections)
}

fn gate_for<'a>(sender: &Command<'_>) -> Command<'a> {
    let Limits { cpu, wall, .. } = sender.limits;
    // The sender must reach its limits first.
    let limits = Limits { cpu: 2 * cpu, wall: 2 * wall, memory: MEMORY_BYTES, ..sender.limits };
    Command::new(["sh", "-c", SCRIPT].map(str::to_owned).to_vec(), vec![Peer, Peer, Discard, Peer], limits)
}

/// A gate that fails cuts off its peer's input, which must not count against the peer.
pub fn check(gate: &Outcome) -> Result<(), SandboxError> {
    match gate.end {
        End::Exited(0 | 1) | End::Signalled(libc::SIGPIPE) => Ok(()),
        end => Err(SandboxError::Failed(format!("dd {end} while it was copying a manager's messages"))),
    }
}
