//! The commands that a message offers for copying into a shell. `tests/tidy/advice.rs` gives each to the parser.

const DEFAULT_TENANT: &str = "default";

/// Whether a command doesn't work with only the service's URL and a token. `command` follows `judge-relay`.
pub fn needs_database(command: &str) -> bool {
    let words = Vec::from_iter(command.split_whitespace());
    match words[..] {
        ["submissions", verb, ..] => ["import", "imports", "undo-import"].contains(&verb),
        [
            "status" | "problems" | "submissions" | "run" | "languages" | "results" | "sources" | "rejudge" | "redrive"
            | "cancel" | "exclude" | "include" | "disqualify" | "reinstate" | "disqualifications" | "lanes"
            | "dead-letters",
            ..,
        ] => words.contains(&"--feedback"),
        _ => true,
    }
}

/// A command for a tenant. `words` are its subcommands and options.
pub fn command(words: &str, tenant: &str) -> String {
    match tenant_option(tenant) {
        Some(option) => format!("judge-relay {words} {option}"),
        None => format!("judge-relay {words}"),
    }
}

/// The same with the name or id that the command takes as its argument.
pub fn command_on(words: &str, name: &str, tenant: &str) -> String {
    match name.starts_with('-') {
        true => format!("{} -- {}", command(words, tenant), word(name)),
        false => command(&format!("{words} {}", word(name)), tenant),
    }
}

/// A value that a shell takes as one word.
pub fn word(value: &str) -> String {
    if is_plain(value) { value.to_owned() } else { format!("'{}'", value.replace('\'', r"'\''")) }
}

/// An option whose value a shell and the parser take as it is.
pub fn option(name: &str, value: &str) -> String {
    let separator = if is_plain(value) { ' ' } else { '=' };
    format!("--{name}{separator}{}", word(value))
}

/// The option `--tenant`, unless a command works on this tenant both with and without this process's variables.
pub fn tenant_option(tenant: &str) -> Option<String> {
    let has_other_default = std::env::var("JUDGE_RELAY_ADMIN_TENANT").is_ok_and(|name| name != DEFAULT_TENANT);
    (tenant != DEFAULT_TENANT || has_other_default).then(|| option("tenant", tenant))
}

fn is_plain(value: &str) -> bool {
    let is_safe = |character: char| character.is_ascii_alphanumeric() || "-_.".contains(character);
    !value.is_empty() && !value.starts_with('-') && value.chars().all(is_safe)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offered_command_keeps_any_id_as_text() {
        assert_eq!(option("problem", "a-1"), "--problem a-1");
        assert_eq!(option("problem", "-1"), "--problem='-1'");
        assert_eq!(option("problem", "it's $HOME"), r"--problem='it'\''s $HOME'");
    }
}
