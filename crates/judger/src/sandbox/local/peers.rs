//! Runs commands that talk to each other through pipes.

use std::io::{self, PipeReader};

use futures_util::future::try_join_all;
use tokio::net::unix::pipe::Receiver;

use super::request::Request;
use super::{LocalSandbox, processor};
use crate::sandbox::connections::Connection;
use crate::sandbox::{Command, Outcome, Pipes, SandboxError};

/// One command's ends of its pipes.
#[derive(Default)]
struct PipeEnds {
    request: Request,
    /// To drain a pipe, the judger reads from this copy once the command has ended.
    drained: Vec<PipeReader>,
}

impl LocalSandbox {
    pub(super) async fn run_together(
        &self,
        commands: &[Command<'_>],
        connections: &[Connection],
    ) -> Result<Vec<Outcome>, SandboxError> {
        let mut ends: Vec<PipeEnds> = commands.iter().map(|_| PipeEnds::default()).collect();
        for Connection { writer, reader, kind } in connections {
            let (reading, writing) = io::pipe()?;
            // The commands may have different users, and each may reopen its pipes as /dev/stdin and /dev/stdout.
            drop(rustix::fs::fchmod(&reading, rustix::fs::Mode::from_raw_mode(0o666)).map_err(io::Error::from));
            if *kind == Pipes::Drained {
                ends[reader.command].drained.push(reading.try_clone()?);
            }
            ends[reader.command].request.pass(&reader.descriptor.to_string(), reading);
            ends[writer.command].request.pass(&writer.descriptor.to_string(), writing);
        }
        let shares_core = commands.iter().any(|command| command.shares_core);
        let allowed = if shares_core { processor::allowed_cores() } else { Vec::new() };
        let taken = self.cores.take(|core| allowed.binary_search(&core).is_ok());
        let core = taken.as_deref().copied();
        try_join_all(commands.iter().zip(ends).map(|(command, ends)| self.run_peer(command, ends, core))).await
    }

    async fn run_peer(
        &self,
        command: &Command<'_>,
        PipeEnds { mut request, drained }: PipeEnds,
        core: Option<usize>,
    ) -> Result<Outcome, SandboxError> {
        if let Some(core) = core {
            request.set("core", core);
        }
        let outcome = self.finish(command, self.start(command, request)?).await?;
        let drain = async |pipe: PipeReader| {
            tokio::io::copy(&mut Receiver::from_owned_fd(pipe.into())?, &mut tokio::io::sink()).await
        };
        try_join_all(drained.into_iter().map(drain)).await?;
        Ok(outcome)
    }
}
