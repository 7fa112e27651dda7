//! go-judge's JSON for the commands of a run.

use std::collections::BTreeMap;

use serde::Serialize;

use super::wire::{OUTPUT, collector};
use crate::sandbox::connections::{Connection, Endpoint};
use crate::sandbox::{Command, Descriptor, LOG_PART_BYTES, PATH, Pipes};

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Run<'a> {
    cmd: Vec<EncodedCommand<'a>>,
    pipe_mapping: Vec<Pipe>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct EncodedCommand<'a> {
    args: &'a [String],
    env: Vec<String>,
    /// `None` stands for the end of a pipe.
    files: Vec<Option<EncodedFile<'a>>>,
    cpu_limit: u64,
    clock_limit: u64,
    memory_limit: u64,
    stack_limit: u64,
    proc_limit: u64,
    cpu_set_limit: String,
    copy_in: BTreeMap<String, EncodedFile<'a>>,
    copy_out_cached: Vec<String>,
    copy_out_max: u64,
}

#[derive(Serialize)]
#[serde(untagged, rename_all_fields = "camelCase")]
enum EncodedFile<'a> {
    Text { content: &'a str },
    Cached { file_id: &'a str },
    Link { symlink: String },
    Collector { name: String, max: u64, pipe: bool },
}

#[derive(Serialize)]
struct Pipe {
    r#in: PipeEnd,
    out: PipeEnd,
    proxy: bool,
}

#[derive(Serialize)]
struct PipeEnd {
    index: usize,
    fd: usize,
}

/// The body of `POST /run`.
pub fn body(commands: &[Command<'_>], connections: &[Connection], core: Option<usize>) -> serde_json::Result<Vec<u8>> {
    // Only the proxy can drain a pipe. A wrapper that read on would keep the other side from getting the end of its
    // input, because go-judge holds a command's output open until the command ends.
    let pipe = |Connection { writer, reader, kind }: &Connection| {
        let end = |end: &Endpoint| PipeEnd { index: end.command, fd: end.descriptor };
        Pipe { r#in: end(writer), out: end(reader), proxy: *kind == Pipes::Drained }
    };
    let cmd = commands.iter().map(|command| encoded(command, core)).collect();
    let mut body = Vec::with_capacity(1024);
    serde_json::to_writer(&mut body, &Run { cmd, pipe_mapping: connections.iter().map(pipe).collect() })?;
    Ok(body)
}

fn encoded<'a>(command: &'a Command<'_>, core: Option<usize>) -> EncodedCommand<'a> {
    let Command { arguments, environment, files, large_file, descriptors, limits, kept_file, .. } = command;
    // The question mark makes a file optional.
    let mut cached: Vec<String> = kept_file.iter().map(|name| format!("{name}?")).collect();
    // Without `pipe`, what is collected would count as the program's memory.
    let collecting = |name, max| Some(EncodedFile::Collector { name, max, pipe: true });
    let encoded = descriptors.iter().enumerate().map(|(number, descriptor)| match descriptor {
        Descriptor::Empty => Some(EncodedFile::Text { content: "" }),
        Descriptor::Read(file) => Some(EncodedFile::Cached { file_id: &file.id }),
        Descriptor::Output => {
            cached.push(OUTPUT.to_owned());
            collecting(OUTPUT.to_owned(), limits.output)
        }
        Descriptor::Message(bytes) | Descriptor::ErrorOutput(bytes) => collecting(collector(number), *bytes as u64),
        Descriptor::Log => collecting(collector(number), 2 * LOG_PART_BYTES as u64),
        Descriptor::Discard => collecting(collector(number), 0),
        Descriptor::Peer | Descriptor::EndSignal => None,
    });
    let mut descriptors: Vec<_> = encoded.collect();
    let mut copies: BTreeMap<_, _> =
        files.iter().map(|(name, file)| ((*name).to_owned(), EncodedFile::Cached { file_id: &file.id })).collect();
    if let Some((name, file)) = large_file {
        let symlink = format!("/proc/self/fd/{}", descriptors.len());
        copies.insert((*name).to_owned(), EncodedFile::Link { symlink });
        // go-judge makes the folders of a file, but not those of a link.
        copies.insert(format!("{name}.empty"), EncodedFile::Text { content: "" });
        descriptors.push(Some(EncodedFile::Cached { file_id: &file.id }));
    }
    let has_path = environment.iter().any(|pair| pair.starts_with("PATH="));
    let path = (!has_path).then(|| format!("PATH={PATH}"));
    EncodedCommand {
        args: arguments,
        env: path.into_iter().chain(environment.iter().cloned()).collect(),
        files: descriptors,
        cpu_limit: limits.cpu.as_nanos() as u64,
        clock_limit: limits.wall.as_nanos() as u64,
        memory_limit: limits.memory,
        stack_limit: limits.stack.min(limits.memory),
        proc_limit: command.tasks_max(),
        cpu_set_limit: core.map(|number| number.to_string()).unwrap_or_default(),
        copy_in: copies,
        copy_out_cached: cached,
        copy_out_max: limits.output,
    }
}
