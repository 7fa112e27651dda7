//! The page of the views and triggers, from their source files. `it::db::schema` compares those with the database.

use super::markdown::{escaped, table};
use crate::files;

const INTRODUCTION: &str = "\
This page is generated from the comments in the source files under `crates/store/src`. The [Database](database.md) page
describes the tables and explains how to change a view or trigger.";

pub fn blocks() -> Vec<String> {
    let views = sources_in("views").into_iter().map(|(name, sql)| [name, comment(&sql)]);
    let triggers = sources_in("triggers").into_iter().map(|(name, sql)| [name, fired_by(&sql), comment(&sql)]);
    vec![
        "# Views and triggers".to_owned(),
        INTRODUCTION.to_owned(),
        "## Views".to_owned(),
        table(["View", "Contents"], views),
        "## Triggers".to_owned(),
        table(["Trigger", "Fires", "Effect"], triggers),
    ]
}

/// The name in backticks and the SQL of each object of one kind, sorted by name.
fn sources_in(folder: &str) -> Vec<(String, String)> {
    let mut found = Vec::new();
    for (path, sql) in files("crates/store/src", "sql") {
        if let Some((_, file)) = path.split_once(&format!("/{folder}/")) {
            found.push((format!("`{}`", file.trim_end_matches(".sql")), sql));
        }
    }
    assert!(!found.is_empty(), "the {folder} were not found");
    found.sort();
    found
}

/// The comment at the top of the file.
fn comment(sql: &str) -> String {
    let lines: Vec<&str> = sql.lines().map_while(|line| line.strip_prefix("--")).collect();
    escaped(&lines.join(" "))
}

/// The event and the table, such as "after insert on `submissions`".
fn fired_by(sql: &str) -> String {
    let line = sql.lines().map(str::trim).find(|line| line.starts_with("after ") || line.starts_with("before "));
    let (event, rest) = line.and_then(|line| line.split_once(" on ")).expect("a line with the event and the table");
    format!("{event} on `{}`", rest.split(' ').next().unwrap_or_default())
}
