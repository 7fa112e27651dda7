//! Checks that the manual describes each actor's job in the same words as the dashboard and `actors list`.

use std::collections::BTreeSet;

use judge_relay_operations::operator::actor_jobs::ActorJob;

use super::{PATH_ACTORS, actor_files, actor_section, assert_none, first_table, text_of};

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
    let page = text_of(PATH_ACTORS);
    let mut problems = Vec::new();
    for job in ActorJob::ALL {
        let actor = job.actor();
        if actor_section(&page, &actor).is_some_and(|section| !plain(section).starts_with(job.english())) {
            problems.push(format!("the manual's section on {actor} must begin with: {}", job.english()));
        }
    }
    assert_none(&problems);
}

#[test]
fn the_readme_lists_the_core() {
    let expected = ActorJob::CORE.map(|job| format!("{} | {}", job.actor(), job.english()));
    let readme = text_of("README.md");
    let rows: Vec<String> = first_table(&readme).iter().map(|row| plain(&row.join(" | "))).collect();
    assert_eq!(rows, expected);
}
