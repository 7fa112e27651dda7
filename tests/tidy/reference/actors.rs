//! The page of the actors that `actors.md` doesn't describe, from their jobs and the headers of their files.

use judge_relay_operations::operator::actor_jobs::ActorJob;

use super::markdown::capitalized;
use crate::boundaries::boundary_of;
use crate::{ActorFile, HEADER, PATH_ACTORS, actor_files, actor_section, text_of};

const INTRODUCTION: &str = "\
The [Actors page](../../actors.md) covers the seven actors on a submission's path. This page describes the rest, and it's
generated from the headers of their source files. Some of them own a *failure boundary*, a step where a crash leaves it
unclear whether something happened. The others are background tasks that only share the supervisor, and they can safely
redo their work after a crash.";

const OWNERS: &str = "\
For each actor, **Boundary** is the uncertain state that it owns, and **Poison** is what it does with an item that fails
every time.";

const JUDGER: &str = "\
The [judger](judger.md) is a separate process with three actors. Unlike the service's actors, they don't lose messages,
because a sender either waits or retries. An actor keeps its jobs when it restarts. If one keeps failing, the process
exits and the service resends the jobs.";

/// The fields of a header that the page shows, each with its label.
const FIELDS: [(&str, &str); 3] =
    [("//! Boundary: ", "Boundary"), ("//! If it dies here: ", "After a crash"), ("//! Poison: ", "Poison")];

pub fn blocks() -> Vec<String> {
    let on_the_path = text_of(PATH_ACTORS);
    let mut actors = actor_files();
    actors.retain(|actor| actor_section(&on_the_path, actor.name()).is_none());
    let (judger, service): (Vec<&ActorFile>, Vec<&ActorFile>) =
        actors.iter().partition(|actor| actor.path.starts_with("crates/judger/"));
    let (owners, tasks): (Vec<&ActorFile>, Vec<&ActorFile>) =
        service.into_iter().partition(|actor| boundary_of(actor).is_some());

    let mut blocks = vec!["# Other actors".to_owned(), INTRODUCTION.to_owned()];
    for (heading, introduction, actors) in [
        ("Owners of a failure boundary", OWNERS, owners),
        ("Background tasks", "", tasks),
        ("The judger's actors", JUDGER, judger),
    ] {
        blocks.extend([format!("## {heading}"), introduction.to_owned()]);
        blocks.extend(actors.into_iter().flat_map(section));
    }
    blocks
}

/// A header's paragraphs are its summary, its fields and any further explanations.
fn section(actor: &ActorFile) -> Vec<String> {
    let name = actor.name();
    let lines: Vec<&str> = actor.text.lines().take_while(|line| line.starts_with("//!")).collect();
    let paragraphs: Vec<&[&str]> = lines.split(|line| *line == "//!").collect();
    let job = match ActorJob::of(name) {
        Some(job) => job.english().to_owned(),
        None => capitalized(text(paragraphs[0]).trim_start_matches(&format!("{name}: "))),
    };
    let mut blocks = vec![format!("### {name}"), format!("{job} ([source](../../{}))", actor.path)];
    if boundary_of(actor).is_some() {
        let items: Vec<String> = FIELDS.iter().filter_map(|(start, label)| item(paragraphs[1], start, label)).collect();
        blocks.push(items.join("\n"));
    }
    blocks.extend(paragraphs[2..].iter().copied().map(text));
    blocks
}

/// A field as a list item, unless it says "none".
fn item(fields: &[&str], start: &str, label: &str) -> Option<String> {
    let first = fields.iter().position(|line| line.starts_with(start))?;
    let continues = |line: &str| !HEADER.iter().any(|other| line.starts_with(other));
    let last = first + fields[first + 1..].iter().take_while(|line| continues(line)).count();
    let field = text(&fields[first..=last]).replace('\n', " ");
    let (_, value) = field.split_once(": ")?;
    (!value.starts_with("none")).then(|| format!("* **{label}:** {}", capitalized(value)))
}

/// The lines of a doc comment, without their slashes.
fn text(lines: &[&str]) -> String {
    lines.iter().map(|line| line.trim_start_matches("//! ")).collect::<Vec<_>>().join("\n")
}
