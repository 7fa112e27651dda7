//! Reads a validator's `build` script. We never run it, so it's only accepted if compiling the source ourselves gives
//! the same program.

use crate::programs;

const COMPILERS: [&str; 6] = ["c++", "cc", "clang", "clang++", "g++", "gcc"];
/// Commands that don't affect the program.
const HARMLESS_COMMANDS: [&str; 2] = ["chmod", "set"];
/// Flags that don't change what a correct program does, as whole words and as prefixes.
const HARMLESS_FLAGS: [&str; 7] = ["-I.", "-g", "-lm", "-pie", "-pipe", "-pthread", "-w"];
const HARMLESS_PREFIXES: [&str; 8] =
    ["-D_FORTIFY_SOURCE", "-O", "-W", "-fPIE", "-fstack-protector", "-pedantic", "-static", "-std="];
/// With these characters, a shell does more than split a line into words.
const SHELL_SYNTAX: [char; 7] = ['$', '`', ';', '&', '|', '<', '>'];

#[derive(Debug, thiserror::Error)]
pub enum UnsupportedScript {
    #[error("it isn't a single gcc or g++ command that writes the program `run`")]
    NotOneCompilation,
    #[error("we can't pass {0:.60} to the compiler")]
    Argument(String),
}

/// Returns the script's `-D` and `-U` flags as `#define` and `#undef` lines.
pub fn macros(script: &str) -> Result<String, UnsupportedScript> {
    let words = only_command(script).ok_or(UnsupportedScript::NotOneCompilation)?;
    let mut words = words.iter().map(String::as_str).skip_while(|word| *word == "exec");
    let compiler = words.next().and_then(|path| path.rsplit('/').next());
    if !compiler.is_some_and(|name| COMPILERS.contains(&name)) {
        return Err(UnsupportedScript::NotOneCompilation);
    }
    let mut macros = String::new();
    let mut output = None;
    while let Some(word) = words.next() {
        if is_harmless(word) {
            continue;
        }
        let unsupported = || UnsupportedScript::Argument(word.to_owned());
        let (flag, attached) = word.split_at_checked(2).ok_or_else(unsupported)?;
        let value = if attached.is_empty() { words.next().ok_or_else(unsupported)? } else { attached };
        match flag {
            "-o" => output = Some(value),
            "-D" => {
                let (name, replacement) = value.split_once('=').unwrap_or((value, "1"));
                macros += &format!("#define {name} {replacement}\n");
            }
            "-U" => macros += &format!("#undef {value}\n"),
            _ => return Err(unsupported()),
        }
    }
    if matches!(output, Some("run" | "./run")) { Ok(macros) } else { Err(UnsupportedScript::NotOneCompilation) }
}

/// The words of the script's one command that matters.
fn only_command(script: &str) -> Option<Vec<String>> {
    let script = script.replace("\\\n", "");
    let mut commands = Vec::new();
    for line in script.lines().filter(|line| !line.trim_start().starts_with('#')) {
        let words = shlex::split(line).filter(|_| !line.contains(SHELL_SYNTAX))?;
        if words.first().is_some_and(|name| !HARMLESS_COMMANDS.contains(&name.as_str())) {
            commands.push(words);
        }
    }
    commands.pop().filter(|_| commands.is_empty())
}

fn is_harmless(word: &str) -> bool {
    if !word.starts_with('-') {
        return matches!(programs::language_of(word), Some("c" | "cpp"));
    }
    // `-Wp,` passes flags such as `-D` to the preprocessor.
    let has_harmless_prefix = HARMLESS_PREFIXES.iter().any(|prefix| word.starts_with(prefix));
    HARMLESS_FLAGS.contains(&word) || (has_harmless_prefix && !word.starts_with("-Wp,"))
}
