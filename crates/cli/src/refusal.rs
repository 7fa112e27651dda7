//! Says in the words of the command line what is wrong with a command: by its options, not by the paths of a JSON body.

use judge_relay_operations::InvalidField;

/// The fields whose option has another name.
const RENAMED: &[(&str, &str)] = &[
    ("$", "the command"),
    ("$.add_contests", "--contest"),
    ("$.name", "the name"),
    ("$.remove_contests", "--remove-contest"),
    ("$.selection", "the command"),
    ("$.selection.ids", "--id"),
    ("$.selection.lane", "--in-lane"),
    ("$.selection.positions", "--position"),
    ("$.selection.problem_id", "--problem"),
    ("$.selection.scope.contest", "--contest"),
    ("$.selection.scope.course", "--course"),
    ("$.selection.stuck_seconds", "--stuck"),
    ("$.selection.user_id", "--user"),
    ("header Idempotency-Key", "--idempotency-key"),
    ("tenant", "--tenant"),
];

/// One line for each problem.
pub(super) fn describe(problems: &[InvalidField]) -> String {
    problems.iter().map(|problem| format!("{} {}", option(&problem.path), problem.rule)).collect::<Vec<_>>().join("\n")
}

/// A place inside the JSON that an option names follows that option: `--patch $.test`.
fn option(path: &str) -> String {
    if let Some((_, option)) = RENAMED.iter().find(|(field, _)| *field == path) {
        return (*option).to_owned();
    }
    let Some(path) = ["$.selection.", "$.", "query "].iter().find_map(|prefix| path.strip_prefix(prefix)) else {
        return path.to_owned();
    };
    let (field, inner) = path.split_at(path.find(['.', '[']).unwrap_or(path.len()));
    let option = format!("--{}", field.replace('_', "-"));
    if inner.is_empty() { option } else { format!("{option} ${inner}") }
}
