//! Log lines about one submission, attempt or webhook must have its id as a field.

use super::{PRODUCT, assert_none, sources, text_of};

/// How a message names its subject, and the field that the line must have then.
const SUBJECTS: [(&str, &str); 9] = [
    ("submission {", "submission_id"),
    ("run {", "submission_id"),
    ("entry {", "submission_id"),
    ("attempt {", "submission_id"),
    ("attempt {", "attempt_id"),
    ("\"a job ", "submission_id"),
    ("\"a job ", "attempt_id"),
    ("webhook {", "webhook"),
    ("event {", "event_id"),
];

#[test]
fn lines_have_the_ids_of_their_subjects() {
    let manual = text_of("docs/operating/monitoring.md");
    let mut problems = Vec::new();
    for (path, text) in sources(PRODUCT) {
        let starts = ["log::error!(", "log::warn!(", "log::info!(", "log::debug!("];
        for call in starts.iter().flat_map(|start| text.split(start).skip(1)) {
            let (fields, rest) = call.split_once('"').unwrap_or_default();
            let message = format!("\"{}\"", rest.split('"').next().unwrap_or_default());
            let names: Vec<&str> =
                fields.split(',').filter_map(|field| field.trim().split([':', ' ', ';']).next()).collect();
            for (_, name) in SUBJECTS.iter().filter(|(words, name)| message.contains(words) && !names.contains(name)) {
                problems.push(format!("{path}: {message} lacks the field {name}"));
            }
            for name in names.iter().filter(|name| !name.is_empty() && !manual.contains(&format!("`{name}`"))) {
                problems.push(format!("{path}: docs/operating/monitoring.md lacks the field {name} of {message}"));
            }
        }
    }
    assert_none(&problems);
}
