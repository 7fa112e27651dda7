//! go-judge's JSON for a command and for its result.

use std::collections::HashMap;
use std::time::Duration;

use serde::Deserialize;
use serde_json::{Value, json};

use crate::sandbox::connections::{Connection, Endpoint};
use crate::sandbox::{
    Command, Descriptor, End, ErrorOutput, File, LOG_PART_BYTES, Outcome, PATH, Pipes, SIGXFSZ, SandboxError,
};

/// The name of the collector of [`Descriptor::Output`].
const OUTPUT: &str = "judge-relay-output";

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct RunResult {
    status: String,
    exit_status: i32,
    error: String,
    time: u64,
    run_time: u64,
    memory: u64,
    files: HashMap<String, String>,
    file_ids: HashMap<String, String>,
    file_error: Vec<FileError>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct FileError {
    name: String,
    #[serde(rename = "type")]
    kind: String,
    message: String,
}

impl RunResult {
    /// `hold` makes a file of an id in the server's cache.
    pub fn outcome(mut self, command: &Command<'_>, hold: impl Fn(String) -> File) -> Result<Outcome, SandboxError> {
        let output = self.file_ids.remove(OUTPUT).map(&hold);
        let kept_file = command.kept_file.and_then(|name| self.file_ids.remove(name)).map(&hold);
        let end = self.end(command)?;
        let has_too_much_output = self.has_too_much_output()?;
        let mut messages = Vec::new();
        let lacks_end = self.file_error.iter().any(|error| error.name == collector(2));
        let mut error_output = ErrorOutput { text: String::new(), lacks_end };
        for (number, descriptor) in command.descriptors.iter().enumerate() {
            let text = self.files.remove(&collector(number)).unwrap_or_default();
            match descriptor {
                Descriptor::Message(_) | Descriptor::Log => messages.push(text),
                Descriptor::ErrorOutput(_) => error_output.text = text,
                _ => {}
            }
        }
        let outcome = Outcome {
            end,
            cpu: Duration::from_nanos(self.time),
            wall: Duration::from_nanos(self.run_time),
            memory: self.memory,
            limits: command.limits,
            messages,
            error_output,
            output,
            kept_file,
        };
        Ok(outcome.within_limits(has_too_much_output))
    }

    fn end(&self, command: &Command<'_>) -> Result<End, SandboxError> {
        Ok(match self.status.as_str() {
            // Too much in any collector gives this status, also in one that is only a message.
            "Accepted" | "Nonzero Exit Status" | "Output Limit Exceeded" | "File Error" => {
                End::Exited(self.exit_status)
            }
            "Signalled" | "Dangerous Syscall" => End::Signalled(self.exit_status),
            "Time Limit Exceeded" if Duration::from_nanos(self.time) >= command.limits.cpu => End::CpuLimit,
            "Time Limit Exceeded" => End::WallLimit,
            "Memory Limit Exceeded" => End::MemoryLimit,
            status => return Err(SandboxError::NotStarted(format!("{status}: {}", self.error))),
        })
    }

    /// Fails if a file could not be copied.
    fn has_too_much_output(&self) -> Result<bool, SandboxError> {
        let mut is_too_much = self.status == "Output Limit Exceeded" && self.exit_status == SIGXFSZ;
        for FileError { name, kind, message } in &self.file_error {
            match kind.as_str() {
                "CollectSizeExceeded" => is_too_much |= name == OUTPUT,
                "CopyOutSizeExceeded" => is_too_much = true,
                // The program has made a folder with the name of its output file.
                "CopyOutNotRegularFile" => {}
                "CopyOutCreateFile" | "CopyOutCopyContent" => return Err(full_store()),
                "CopyInOpenFile" => return Err(SandboxError::FileGone),
                "CopyInCopyContent" => {
                    return Err(SandboxError::TooLarge(format!(
                        "the files of the case do not fit into go-judge's working folder; raise its size in mount.yaml: {message}"
                    )));
                }
                _ => return Err(SandboxError::Failed(format!("go-judge cannot copy {name}: {kind}: {message}"))),
            }
        }
        if self.status == "File Error" && self.file_error.is_empty() {
            return Err(SandboxError::Failed(format!("go-judge cannot copy a file: {}", self.error)));
        }
        Ok(is_too_much)
    }
}

pub fn full_store() -> SandboxError {
    let why = "go-judge's file store is full; give its -dir or /dev/shm more room, or lower --sandbox-cache-bytes";
    SandboxError::NoRoom(why.to_owned())
}

fn collector(descriptor: usize) -> String {
    format!("descriptor-{descriptor}")
}

/// The body of `POST /run`.
pub fn request(commands: &[Command<'_>], connections: &[Connection], core: Option<usize>) -> Value {
    // Only the proxy can drain a pipe. A wrapper that read on would keep the other side from getting the end of its
    // input, because go-judge holds a command's output open until the command ends.
    let pipe = |Connection { writer, reader, kind }: &Connection| {
        let end = |end: &Endpoint| json!({"index": end.command, "fd": end.descriptor});
        json!({"in": end(writer), "out": end(reader), "proxy": *kind == Pipes::Drained})
    };
    let pipes: Vec<Value> = connections.iter().map(pipe).collect();
    let encoded: Vec<Value> = commands.iter().map(|command| encoded(command, core)).collect();
    json!({"cmd": encoded, "pipeMapping": pipes})
}

fn encoded(command: &Command<'_>, core: Option<usize>) -> Value {
    let Command { arguments, environment, files, large_file, descriptors, limits, kept_file, .. } = command;
    // The question mark makes a file optional.
    let mut cached: Vec<String> = kept_file.iter().map(|name| format!("{name}?")).collect();
    // Without `pipe`, what is collected would count as the program's memory.
    let encoded = descriptors.iter().enumerate().map(|(number, descriptor)| match descriptor {
        Descriptor::Empty => json!({"content": ""}),
        Descriptor::Read(file) => json!({"fileId": file.id}),
        Descriptor::Output => {
            cached.push(OUTPUT.to_owned());
            json!({"name": OUTPUT, "max": limits.output, "pipe": true})
        }
        Descriptor::Message(bytes) | Descriptor::ErrorOutput(bytes) => {
            json!({"name": collector(number), "max": bytes, "pipe": true})
        }
        Descriptor::Log => json!({"name": collector(number), "max": 2 * LOG_PART_BYTES, "pipe": true}),
        Descriptor::Discard => json!({"name": collector(number), "max": 0, "pipe": true}),
        Descriptor::Peer | Descriptor::EndSignal => Value::Null,
    });
    let mut descriptors: Vec<Value> = encoded.collect();
    let mut copies: HashMap<String, Value> =
        files.iter().map(|(name, file)| ((*name).to_owned(), json!({"fileId": file.id}))).collect();
    if let Some((name, file)) = large_file {
        copies.insert((*name).to_owned(), json!({"symlink": format!("/proc/self/fd/{}", descriptors.len())}));
        // go-judge makes the folders of a file, but not those of a link.
        copies.insert(format!("{name}.empty"), json!({"content": ""}));
        descriptors.push(json!({"fileId": file.id}));
    }
    let has_path = environment.iter().any(|pair| pair.starts_with("PATH="));
    let path = (!has_path).then(|| format!("PATH={PATH}"));
    json!({
        "args": arguments,
        "env": path.iter().chain(*environment).collect::<Vec<_>>(),
        "files": descriptors,
        "cpuLimit": limits.cpu.as_nanos() as u64,
        "clockLimit": limits.wall.as_nanos() as u64,
        "memoryLimit": limits.memory,
        "stackLimit": limits.stack.min(limits.memory),
        "procLimit": command.tasks_max(),
        "cpuSetLimit": core.map(|number| number.to_string()).unwrap_or_default(),
        "copyIn": copies,
        "copyOutCached": cached,
        "copyOutMax": limits.output,
    })
}
