//! How the operator commands find an installation of `up`.

use std::env;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, ensure};
use clap::Subcommand;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use judge_relay_cli::{OperatorCommand, SYSTEM_FOLDER, err, has_service_url};
use judge_relay_stack::{DATA_VARIABLE, DataFolder, Variables, quoted, temporary_files};

const STORE_VARIABLES: [&str; 2] = ["DATABASE_URL", "REDIS_URL"];
const SERVER_FLAGS: [&str; 3] = ["--database-url", "--redis-url", "--url"];

/// If this command works on a data folder, executes the command again with that installation's variables, and does not
/// return. A process cannot change its own environment without unsafe code.
pub fn apply_variables() -> anyhow::Result<()> {
    let Some(folder) = folder() else { return Ok(()) };
    let published = DataFolder::published(&folder).with_context(|| {
        format!("{DATA_VARIABLE} must name a folder in which `judge-relay up` has started, and you must be its owner")
    })?;
    let mut variables = Variables::from_process();
    for name in STORE_VARIABLES {
        ensure!(
            variables.get(name).is_none() || variables.get(name) == published.get(name),
            "{name} and {DATA_VARIABLE} name different installations; unset one of them"
        );
    }
    if !DataFolder::is_in_use(&folder) {
        err!("judge-relay: the installation is not running; start it with `{}`", start_command(&folder));
    }
    variables.add_defaults(published);
    temporary_files::default_to_disk(&mut variables);
    let mut again = Command::new(env::current_exe()?);
    again.args(env::args_os().skip(1)).envs(variables.into_pairs()).env_remove(DATA_VARIABLE);
    Err(again.exec()).context("this program cannot execute itself")
}

pub(super) fn start_command(folder: &Path) -> String {
    if folder == Path::new(SYSTEM_FOLDER) {
        return "sudo systemctl start judge-relay".to_owned();
    }
    format!("judge-relay up --data {}", quoted(&folder.to_string_lossy()))
}

/// `up` takes `--data`, so users try it on other commands too, where clap would suggest `--database-url`.
pub fn with_data_tip(error: clap::Error) -> clap::Error {
    let is_data = matches!(error.get(ContextKind::InvalidArg), Some(ContextValue::String(name)) if name == "--data");
    if error.kind() != ErrorKind::UnknownArgument || !is_data {
        return error;
    }
    let tip =
        format!("--data belongs after `up`, `backup` or `restore`; for other commands, set {DATA_VARIABLE}=DIR\n");
    clap::Error::raw(ErrorKind::UnknownArgument, tip)
}

/// Decided before the command line is parsed, because parsing already needs the variables.
fn folder() -> Option<PathBuf> {
    let arguments: Vec<_> = env::args_os().skip(1).collect();
    let words: Vec<&str> = arguments.iter().map(|argument| argument.to_str().unwrap_or_default()).collect();
    if !works_on_an_installation(&words) {
        return None;
    }
    if let Some(named) = env::var_os(DATA_VARIABLE) {
        return (!named.is_empty()).then(|| named.into());
    }
    if names_a_server(&words) || STORE_VARIABLES.iter().any(|name| env::var_os(name).is_some()) {
        return None;
    }
    // With that URL set, the repeated command does not get here again.
    let published = DataFolder::published(Path::new(SYSTEM_FOLDER)).ok()?;
    published.get("DATABASE_URL").map(|_| SYSTEM_FOLDER.into())
}

fn works_on_an_installation(words: &[&str]) -> bool {
    match words {
        _ if words.contains(&"--help") || words.contains(&"-h") => false,
        ["check" | "health", ..] | ["drill", "installation", ..] => true,
        [name, ..] => OperatorCommand::has_subcommand(name) && !has_service_url(),
        [] => false,
    }
}

fn names_a_server(words: &[&str]) -> bool {
    // The --url of a webhook is its receiver.
    let is_webhook = words.first() == Some(&"webhooks");
    let mut flags = words.iter().filter_map(|word| word.split('=').next());
    flags.any(|flag| SERVER_FLAGS.contains(&flag) && !(is_webhook && flag == "--url"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_named_server_wins_over_the_system_folder() {
        assert!(names_a_server(&["status", "--database-url=postgres://db"]));
        assert!(names_a_server(&["drill", "installation", "--url", "http://relay"]));
        assert!(!names_a_server(&["webhooks", "create", "site", "--url", "http://site"]));
        assert!(!names_a_server(&["status", "--json"]));
    }
}
