//! Each actor owns one failure boundary or has none, and its header and `actors.md` say so in the same words.
//! Whether two sentences mean the same boundary, only a reader can tell.

use std::collections::HashMap;

use super::{ActorFile, actor_files, assert_none, text_of};

/// What the header of an actor without a boundary says. Its section in `actors.md` has no such line.
const NONE: &str = "none; repeating its work is harmless.";

/// The rest of each line that begins with `start`.
fn lines_after<'a>(start: &str, text: &'a str) -> Vec<&'a str> {
    text.lines().filter_map(|line| line.strip_prefix(start)).collect()
}

#[test]
fn each_boundary_has_one_owner() {
    let book = text_of("actors.md");
    let actors = actor_files();
    assert!(actors.len() > 20, "the actors were not found");
    let mut owners = HashMap::new();
    let mut problems = Vec::new();
    for ActorFile { module, path, text } in &actors {
        let heading = format!("## {}\n", module.replace('_', ""));
        let section = book.split("\n#").find(|section| section.to_lowercase().starts_with(&heading));
        let in_book = lines_after("* **Boundary:** ", section.unwrap_or_default());
        let mut in_header = lines_after("//! Boundary: ", text);
        in_header.retain(|boundary| *boundary != NONE);
        if in_header != in_book {
            problems.push(format!("{path} has the boundary {in_header:?}, but actors.md has {in_book:?}"));
        }
        for boundary in in_header {
            if boundary.starts_with("none") || boundary.contains('→') || !boundary.ends_with('.') {
                problems.push(format!("{path}: name the uncertain state in a sentence of one line, or write {NONE:?}"));
            }
            if let Some(other) = owners.insert(boundary, path) {
                problems.push(format!("{path} and {other} claim the same boundary; give it to one of them"));
            }
        }
    }
    assert_none(&problems);
}
