//! The order of the subjects of the store and of the steps of grading, and the headers of the subjects.

use super::pages::quoted;
use super::{assert_none, code, sources, text_of};

const STORE: &str = "crates/store/src";

/// The subjects, the highest first.
fn subjects() -> Vec<String> {
    let page = text_of("crates/store/README.md");
    let section = page.split("\n## ").find(|section| section.starts_with("Areas\n")).expect("the section");
    let names = section.lines().filter_map(|line| line.strip_prefix("| `")?.split('`').next());
    names.map(str::to_owned).collect()
}

/// The first name of each path that a `use` tree or a single path begins with: `a` and `d` for `{a::{b, c}, d}`.
fn first_names(tree: &str) -> Vec<&str> {
    let name_at = |at: usize| {
        let rest = tree[at..].trim_start();
        let is_in_name = |character: char| character.is_alphanumeric() || matches!(character, '_' | '*');
        rest.split(|character| !is_in_name(character)).next().unwrap_or_default()
    };
    if !tree.starts_with('{') {
        return vec![name_at(0)];
    }
    let mut names = Vec::new();
    let mut depth = 0;
    for (at, character) in tree.char_indices() {
        match character {
            '{' => depth += 1,
            '}' if depth == 1 => break,
            '}' => depth -= 1,
            _ => {}
        }
        if depth == 1 && matches!(character, '{' | ',') {
            names.push(name_at(at + 1));
        }
    }
    names
}

/// What the code of `file`, a path below the crate's `src`, names in the crate's root.
fn names_from_root<'a>(file: &str, code: &'a str) -> Vec<&'a str> {
    let depth = file.trim_end_matches("/mod.rs").split('/').count();
    let roots = ["crate::".to_owned(), "super::".repeat(depth)];
    roots.iter().flat_map(|root| code.split(root.as_str()).skip(1)).flat_map(first_names).collect()
}

#[test]
fn names_from_the_root_are_found_in_every_form() {
    assert_eq!(names_from_root("db/clock.rs", "let rule = crate::cutover::rule(pool);"), ["cutover"]);
    assert_eq!(names_from_root("db/clock.rs", "use crate::{\n a::{b, c},\n d};\nf(x, y);"), ["a", "d"]);
    assert_eq!(names_from_root("db/clock.rs", "use super::pool; use super::super::events;"), ["events"]);
    assert_eq!(names_from_root("db/mod.rs", "use super::*;"), ["*"]);
}

#[test]
fn a_subject_uses_only_those_below_it() {
    let subjects = subjects();
    let mut problems = Vec::new();
    for (path, text) in sources(STORE) {
        let file = &path[STORE.len() + 1..];
        if file == "lib.rs" {
            continue;
        }
        let Some(rank) = subjects.iter().position(|subject| file.starts_with(&format!("{subject}/"))) else {
            problems.push(format!("{path} is in none of the areas that crates/store/README.md lists"));
            continue;
        };
        let lines: Vec<&str> = code(&text).map(|(_, line)| line).collect();
        for name in names_from_root(file, &lines.join("\n")) {
            if name == "*" || subjects[..rank].iter().any(|higher| higher == name) {
                problems.push(format!("{path} uses crate::{name}, which is not below {}", subjects[rank]));
            }
        }
    }
    assert_none(&problems);
}

/// Through a re-export in the root, every subject could reach a higher one.
#[test]
fn the_root_re_exports_only_the_lowest_subject() {
    let root = text_of(&format!("{STORE}/lib.rs"));
    let mut problems = Vec::new();
    for (number, line) in code(&root) {
        let Some((_, path)) = line.split_once("use ") else { continue };
        if !path.starts_with("db::") && !path.starts_with("judge_relay_schema") {
            problems.push(format!("{STORE}/lib.rs:{number}: import this from its subject instead"));
        }
    }
    assert_none(&problems);
}

#[test]
fn headers_name_their_invariants_and_every_table_once() {
    let schema = text_of("docs/schema/tables.sql").to_lowercase().replace(" unlogged ", " ");
    let mut unnamed: Vec<&str> =
        schema.lines().filter_map(|line| line.strip_prefix("create table ")?.split(' ').next()).collect();
    let mut problems = Vec::new();
    for subject in subjects() {
        let path = format!("{STORE}/{subject}/mod.rs");
        let text = text_of(&path);
        if !text.contains("\n//! Invariants:\n") {
            problems.push(format!("{path} names no invariants"));
        }
        let paragraph = text.split("\n//!\n").find(|paragraph| paragraph.starts_with("//! Tables: "));
        for table in quoted(paragraph.unwrap_or_default()) {
            if !unnamed.contains(&table) {
                problems.push(format!("{path}: {table} is no table, or another subject has it"));
            }
            unnamed.retain(|other| *other != table);
        }
    }
    problems.extend(unnamed.iter().map(|table| format!("name the table {table} in the header of its subject")));
    assert_none(&problems);
}

#[test]
fn a_step_of_grading_uses_no_later_one() {
    const GRADING: &str = "crates/grading/src";
    const STEPS: [&str; 6] = ["download", "hand_ins", "projects", "grades", "gradebook", "feedback"];
    let mut problems = Vec::new();
    for (rank, step) in STEPS.iter().enumerate() {
        for (path, text) in sources(&format!("{GRADING}/{step}")) {
            let names = names_from_root(&path[GRADING.len() + 1..], &text);
            let later = names.iter().filter(|name| STEPS[rank + 1..].contains(name));
            problems.extend(later.map(|name| format!("{path} uses crate::{name}, which comes after {step}")));
        }
    }
    assert_none(&problems);
}
