//! Reads a validator's `build` script. We never run it, so it's only accepted if compiling the source ourselves gives
//! the same program.

use crate::programs;

const COMPILERS: [&str; 6] = ["c++", "cc", "clang", "clang++", "g++", "gcc"];
/// Commands that don't affect the program.
const HARMLESS_COMMANDS: [&str; 3] = ["chmod", "exit", "set"];
/// Ways to enter the script's own folder, without their quotes.
const TO_OWN_FOLDER: [&str; 3] = ["cd $(dirname $0)", "cd ${0%/*}", "cd `dirname $0`"];
/// Flags that don't change what a correct program does, as whole words and as prefixes.
const HARMLESS_FLAGS: [&str; 7] = ["-g", "-lm", "-pie", "-pipe", "-pthread", "-s", "-w"];
const HARMLESS_PREFIXES: [&str; 9] =
    ["-D_FORTIFY_SOURCE", "-O", "-W", "-fPIE", "-fstack-protector", "-march=", "-mtune=", "-pedantic", "-static"];
/// With these characters, a shell does more than split a line into words.
const SHELL_SYNTAX: [char; 7] = ['$', '`', ';', '&', '|', '<', '>'];

#[derive(Debug, thiserror::Error)]
pub enum UnsupportedScript {
    #[error("it isn't a single gcc or g++ command that writes the program `run`")]
    NotOneCompilation,
    #[error("we can't pass {0:.60} to the compiler")]
    Argument(String),
}

/// What a script's flags change in the program.
pub struct Flags {
    /// `-D` and `-U`, as `#define` and `#undef` lines.
    pub macros: String,
    /// The value of `-std=`.
    pub standard: Option<String>,
}

pub fn flags(script: &str) -> Result<Flags, UnsupportedScript> {
    let words = only_command(script).ok_or(UnsupportedScript::NotOneCompilation)?;
    let mut words = words.iter().map(String::as_str).skip_while(|word| *word == "exec");
    if !words.next().is_some_and(is_compiler) {
        return Err(UnsupportedScript::NotOneCompilation);
    }
    let mut macros = String::new();
    let mut standard = None;
    let mut output = None;
    while let Some(word) = words.next() {
        if is_harmless(word) {
            continue;
        }
        if let Some(name) = word.strip_prefix("-std=").filter(|name| is_standard(name)) {
            standard = Some(name.to_owned());
            continue;
        }
        let unsupported = || UnsupportedScript::Argument(word.to_owned());
        let (flag, attached) = word.split_at_checked(2).ok_or_else(unsupported)?;
        let value = if attached.is_empty() { words.next().ok_or_else(unsupported)? } else { attached };
        match flag {
            "-o" => output = Some(value),
            "-I" if matches!(value, "." | "./") => {}
            "-D" => {
                let (name, replacement) = value.split_once('=').unwrap_or((value, "1"));
                macros += &format!("#define {name} {replacement}\n");
            }
            "-U" => macros += &format!("#undef {value}\n"),
            _ => return Err(unsupported()),
        }
    }
    if matches!(output, Some("run" | "./run")) {
        Ok(Flags { macros, standard })
    } else {
        Err(UnsupportedScript::NotOneCompilation)
    }
}

/// The words of the script's one command that matters.
fn only_command(script: &str) -> Option<Vec<String>> {
    let script = script.replace("\\\n", "");
    let mut commands = Vec::new();
    for line in script.lines().map(str::trim) {
        if line.starts_with('#') || TO_OWN_FOLDER.contains(&line.replace('"', "").as_str()) {
            continue;
        }
        let words = shlex::split(line).filter(|_| !line.contains(SHELL_SYNTAX))?;
        if words.first().is_some_and(|name| !HARMLESS_COMMANDS.contains(&name.as_str())) {
            commands.push(words);
        }
    }
    commands.pop().filter(|_| commands.is_empty())
}

/// The name can end in a version, as in `g++-12`.
fn is_compiler(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    COMPILERS.contains(&name.trim_end_matches(|character| matches!(character, '0'..='9' | '.' | '-')))
}

/// Such as `c99` or `gnu++2a`.
fn is_standard(name: &str) -> bool {
    let year = ["c++", "gnu++", "c", "gnu"].iter().find_map(|family| name.strip_prefix(family));
    year.is_some_and(|year| year.len() == 2 && year.bytes().all(|byte| byte.is_ascii_alphanumeric()))
}

fn is_harmless(word: &str) -> bool {
    if !word.starts_with('-') {
        return matches!(programs::language_of(word), Some("c" | "cpp"));
    }
    // `-Wp,` passes flags such as `-D` to the preprocessor.
    let has_harmless_prefix = HARMLESS_PREFIXES.iter().any(|prefix| word.starts_with(prefix));
    HARMLESS_FLAGS.contains(&word) || (has_harmless_prefix && !word.starts_with("-Wp,"))
}
