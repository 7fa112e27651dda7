//! actors.md and the README against the jobs that the page Actors and `actors list` show.

use std::collections::BTreeSet;

use judge_relay_operations::operator::actor_jobs::ActorJob;

use super::{actor_files, assert_none, text_of};

/// One line of text, without the targets of its links.
fn plain(markdown: &str) -> String {
    let mut parts = markdown.split("](");
    let first = parts.next().unwrap_or_default();
    let text: String = [first].into_iter().chain(parts.filter_map(|part| Some(part.split_once(')')?.1))).collect();
    text.replace('[', "").split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn every_actor_of_the_service_has_a_job() {
    let files = actor_files().into_iter().filter(|file| !file.path.starts_with("crates/judger/"));
    let with_file: BTreeSet<String> = files.map(|file| file.module.replace('_', "")).collect();
    let with_job: BTreeSet<String> = ActorJob::ALL.iter().map(|job| job.actor().to_lowercase()).collect();
    assert_eq!(with_file, with_job, "crates/operations/src/operator/actor_jobs.rs must have a line for each");
}

#[test]
fn each_section_begins_with_the_job() {
    let book = text_of("actors.md");
    let mut problems = Vec::new();
    for job in ActorJob::ALL {
        let actor = job.actor();
        let (before, section) = book.split_once(&format!("\n### {actor}\n")).expect("a heading for each actor");
        if !plain(section).starts_with(job.english()) {
            problems.push(format!("actors.md: the section {actor} must begin with: {}", job.english()));
        }
        let subject = before.lines().rev().find_map(|line| line.strip_prefix("## ")).unwrap_or_default();
        if !subject.replace(' ', "").eq_ignore_ascii_case(&format!("{:?}", job.subject())) {
            problems.push(format!("actors.md has {actor} under {subject}, and the code under {:?}", job.subject()));
        }
    }
    assert_none(&problems);
}

#[test]
fn the_first_table_has_the_core() {
    let expected = ActorJob::CORE.map(|job| format!("| {} | {} |", job.actor(), job.english()));
    for page in ["README.md", "actors.md"] {
        let text = text_of(page);
        let table = text.lines().skip_while(|line| !line.starts_with('|')).take_while(|line| line.starts_with('|'));
        assert_eq!(table.skip(2).map(plain).collect::<Vec<_>>(), expected, "{page}");
    }
}
