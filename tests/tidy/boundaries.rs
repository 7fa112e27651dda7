//! Each actor owns one failure boundary or none, and its header and the manual say so in the same words.
//! Only a reader can tell whether two different sentences describe the same boundary.

use std::collections::HashMap;

use judge_relay_base::kill_point::KillPoint;
use judge_relay_lab::drill::DRILLS;

use super::pages::quoted;
use super::{ActorFile, PATH_ACTORS, actor_files, actor_section, assert_none, first_table, text_of};

/// What the header of an actor without a boundary says. Its section in the manual has no such line.
const NONE: &str = "none; repeating its work is harmless.";

/// The rest of the first line that begins with `start`.
fn line_after<'a>(start: &str, text: &'a str) -> Option<&'a str> {
    text.lines().find_map(|line| line.strip_prefix(start))
}

/// The boundary in the actor's header, if it owns one.
pub fn boundary_of(actor: &ActorFile) -> Option<&str> {
    line_after("//! Boundary: ", &actor.text).filter(|boundary| *boundary != NONE)
}

#[test]
fn each_boundary_has_one_owner() {
    let actors = actor_files();
    assert!(actors.len() > 20, "the actors were not found");
    let mut owners = HashMap::new();
    let mut problems = Vec::new();
    for actor in &actors {
        let path = &actor.path;
        let Some(boundary) = boundary_of(actor) else { continue };
        if boundary.starts_with("none") || boundary.contains('→') || !boundary.ends_with('.') {
            problems.push(format!("{path}: name the uncertain state in a sentence of one line, or write {NONE:?}"));
        }
        if let Some(other) = owners.insert(boundary, path) {
            problems.push(format!("{path} and {other} claim the same boundary; give it to one of them"));
        }
    }
    assert_none(&problems);
}

#[test]
fn the_opening_table_matches_the_headers() {
    let page = text_of(PATH_ACTORS);
    let table = first_table(&page);
    let mut actors = actor_files();
    actors.retain(|actor| actor_section(&page, actor.name()).is_some());
    assert_eq!(table.len(), actors.len(), "{PATH_ACTORS} needs one row for each actor that it describes");
    let mut problems = Vec::new();
    for actor in &actors {
        let path = &actor.path;
        let owner = format!("[{}]({path})", actor.name());
        let Some(row) = table.iter().find(|row| row[1] == owner) else {
            problems.push(format!("{PATH_ACTORS} has no row with the owner {owner}"));
            continue;
        };
        let boundary = row[0];
        if !boundary_of(actor).is_some_and(|in_header| in_header.eq_ignore_ascii_case(boundary)) {
            problems.push(format!("{path} must have the same boundary as {PATH_ACTORS}: {boundary}"));
        }
        let drill = format!("//! Drill: {}.\n", row[3]);
        if !actor.text.contains(&drill) {
            problems.push(format!("{path} must name the same drill as {PATH_ACTORS}: {drill}"));
        }
    }
    assert_none(&problems);
}

#[test]
fn the_opening_table_names_real_drills_and_kill_points() {
    let page = text_of(PATH_ACTORS);
    let mut problems = Vec::new();
    for row in first_table(&page) {
        let mut names = quoted(row[3]);
        let drill = names.next().unwrap_or_default();
        if !DRILLS.iter().any(|known| known.name == drill) {
            problems.push(format!("{PATH_ACTORS}: there's no drill called {drill:?}"));
        }
        for point in names {
            if !KillPoint::ALL.iter().any(|known| known.names().0 == point) {
                problems.push(format!("{PATH_ACTORS}: there's no kill point called {point:?}"));
            }
        }
    }
    assert_none(&problems);
}
