//! The page of the commands, from the definition that also gives `--help`.

use clap::builder::PossibleValue;
use clap::{Arg, Command};

use super::markdown::{escaped, sentences, table};

/// A command that has only what all operator commands share.
const PLAIN_OPERATOR_COMMAND: &str = "instances";

const INTRODUCTION: &str = "\
You can also read about any command by running it with `--help`. If an environment variable is listed next to an option,
you can set the variable instead of passing the option.";

const OPERATOR_COMMANDS: &str = "\
To give the operator commands access to the database, set `DATABASE_URL`. If you use `judge-relay up`, set
`JUDGE_RELAY_DATA` to its data folder instead. Many of them also work [with a URL and a token](../guides/remote.md).
Unless its own section says otherwise, the following applies to each operator command.";

pub fn blocks(mut program: Command) -> Vec<String> {
    // Names the subcommands in full, and gives them their parents' global options.
    program.build();
    let common = program.find_subcommand(PLAIN_OPERATOR_COMMAND).expect("the command");
    let summary =
        |command: &Command| [format!("[`{0}`](#judge-relay-{0})", command.get_name()), escaped(&about(command))];
    let mut blocks = vec![
        "# Commands".to_owned(),
        INTRODUCTION.to_owned(),
        table(["Command", "Purpose"], subcommands(&program).map(summary)),
        "## Operator commands".to_owned(),
        OPERATOR_COMMANDS.to_owned(),
    ];
    blocks.extend(paragraphs(&after_help(common)));
    blocks.push(table(["Option", "Meaning"], arguments(common).map(row)));
    for command in subcommands(&program) {
        add_section(&mut blocks, "##", command, common);
    }
    blocks
}

fn add_section(blocks: &mut Vec<String>, level: &str, command: &Command, common: &Command) {
    blocks.push(format!("{level} {}", command.get_bin_name().expect("a built command")));
    let description = command.get_long_about().map_or_else(|| about(command), ToString::to_string);
    blocks.extend(description.split("\n\n").map(|paragraph| sentences(&[escaped(paragraph)])));

    let is_common = |argument: &&Arg| argument.is_global_set() && arguments(common).any(|other| other == *argument);
    if !command.has_subcommands() {
        let usage = command.clone().render_usage().to_string();
        blocks.push(format!("```text\n{}\n```", usage.trim_start_matches("Usage: ")));
        let own = arguments(command).filter(|argument| !is_common(argument));
        blocks.push(table(["Argument or option", "Meaning"], own.map(row)));
        if arguments(command).any(|argument| is_common(&argument)) {
            blocks
                .push("This command also accepts the [options for operator commands](#operator-commands).".to_owned());
        }
    }

    let own_after_help = after_help(command).replace(&after_help(common), "");
    if command.get_name() == "serve" {
        blocks.push("The [Configuration](configuration.md) page lists the variables.".to_owned());
        let (_, exit_codes) = own_after_help.rsplit_once("\n\n").expect("a last paragraph");
        blocks.push(escaped(exit_codes));
    } else {
        blocks.extend(paragraphs(&own_after_help));
    }
    for subcommand in subcommands(command) {
        add_section(blocks, "###", subcommand, common);
    }
}

/// A paragraph with indented lines, such as a list of examples, keeps its layout.
fn paragraphs(text: &str) -> impl Iterator<Item = String> {
    text.split("\n\n").map(|paragraph| {
        let is_laid_out = paragraph.lines().any(|line| line.starts_with(' '));
        if is_laid_out { format!("```text\n{}\n```", paragraph.trim_end()) } else { escaped(paragraph) }
    })
}

fn subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|subcommand| !subcommand.is_hide_set() && subcommand.get_name() != "help")
}

fn arguments(command: &Command) -> impl Iterator<Item = &Arg> {
    command.get_arguments().filter(|argument| !argument.is_hide_set() && argument.get_id() != "help")
}

fn about(command: &Command) -> String {
    command.get_about().map(ToString::to_string).unwrap_or_default()
}

fn after_help(command: &Command) -> String {
    command.get_after_long_help().or(command.get_after_help()).map(ToString::to_string).unwrap_or_default()
}

fn row(argument: &Arg) -> [String; 2] {
    let mut name = format!("`{argument}`");
    if let Some(variable) = argument.get_env() {
        name.push_str(&format!(", `{}`", variable.display()));
    }
    let help = argument.get_long_help().or(argument.get_help()).map(ToString::to_string).unwrap_or_default();
    let mut meaning = vec![escaped(&help)];
    if argument.get_action().takes_values() {
        meaning.push(possible_values(argument));
        meaning.push(default_value(argument));
    }
    [name, sentences(&meaning)]
}

fn possible_values(argument: &Arg) -> String {
    let explained = |value: &PossibleValue| match value.get_help() {
        Some(help) => format!("`{}` ({})", value.get_name(), escaped(&help.to_string())),
        None => format!("`{}`", value.get_name()),
    };
    let values: Vec<String> =
        argument.get_possible_values().iter().filter(|value| !value.is_hide_set()).map(explained).collect();
    if values.is_empty() || argument.is_hide_possible_values_set() {
        return String::new();
    }
    format!("Values: {}", values.join(", "))
}

fn default_value(argument: &Arg) -> String {
    let values: Vec<_> = argument.get_default_values().iter().map(|value| value.to_string_lossy()).collect();
    if values.concat().is_empty() || argument.is_hide_default_value_set() {
        return String::new();
    }
    format!("Default: `{}`", values.join(","))
}
