//! Where the results differ from the folder: submissions that count without a file, and files that do not count.

use std::collections::{HashMap, HashSet};
use std::path::Path;

use judge_relay_grading::projects::graded::Graded;
use judge_relay_operations::common::shell;
use judge_relay_operations::reports::results::ResultFilter;
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::reports::result_table::{self, CountedSubmission};
use serde_json::{Value, json};
use uuid::Uuid;

use super::submitter::is_folder_key;
use crate::operation::{again, table};

/// The most submissions from elsewhere that the text lists. A site may have thousands.
const OTHERS_SHOWN: usize = 10;

pub(super) struct Mismatches<'a> {
    tenant: &'a str,
    /// Whether the table is that of a contest or a course.
    has_scope: bool,
    /// Counted submissions that an earlier run has made for a user of this folder, and that this run has not repeated.
    earlier: Vec<CountedSubmission>,
    /// Counted submissions from a site, from another contest or course, or of users who are not in this folder.
    others: Vec<CountedSubmission>,
    /// Files whose submission is excluded.
    excluded: Vec<&'a Graded>,
}

impl<'a> Mismatches<'a> {
    pub async fn read(session: Session<'a>, filter: &ResultFilter, graded: &'a [Graded]) -> Outcome<Mismatches<'a>> {
        let counted = again(async || result_table::counted_submissions(session.pool, session.tenant, filter).await);
        // If the best try of a program is excluded, its other tries must not go on counting unnoticed.
        let other_tries = graded.iter().filter(|one| !one.is_excluded).flat_map(|one| one.other_tries.iter().copied());
        let explained: HashSet<Uuid> = graded.iter().map(|one| one.id).chain(other_tries).collect();
        let by_user: HashMap<&str, &Graded> = graded.iter().map(|one| (one.program.user.as_str(), one)).collect();
        let has_scope = filter.contest_id.is_some() || filter.course_id.is_some();
        let present = |one: &CountedSubmission| by_user.get(&*one.user_id).filter(|_| is_of_folder(one, has_scope));
        let is_outdone = |one: &CountedSubmission| {
            present(one)
                .is_some_and(|now| now.is_accepted() && !now.is_excluded && one.score <= now.score.map(f64::from))
        };
        let unexplained = counted.await?.into_iter().filter(|one| !explained.contains(&one.id) && !is_outdone(one));
        let (earlier, others) = unexplained.partition(|one| present(one).is_some());
        let excluded = graded.iter().filter(|one| one.is_excluded).collect();
        Ok(Mismatches { tenant: session.tenant, has_scope, earlier, others, excluded })
    }

    /// `path_of` gives the path by which the teacher knows a file.
    pub fn paragraphs(&self, path_of: impl Fn(&Path) -> String) -> Vec<String> {
        [self.earlier_text(), self.others_text(), self.excluded_text(path_of)].into_iter().flatten().collect()
    }

    fn earlier_text(&self) -> Option<String> {
        (!self.earlier.is_empty()).then(|| {
            format!(
                "warning: submissions of earlier runs count too: {}. Their files are replaced, or are not\n\
                 the main file with the files that it gets now.\n{}\nTo count none of them, run:\n  {}",
                self.earlier.len(),
                list(&self.earlier),
                self.command("exclude", self.earlier.iter().map(|one| one.id))
            )
        })
    }

    /// They may rightly count, so no command excludes them all.
    fn others_text(&self) -> Option<String> {
        let shown = &self.others[..self.others.len().min(OTHERS_SHOWN)];
        let rest = if shown.len() < self.others.len() { "\n... --json lists them all." } else { "" };
        (!shown.is_empty()).then(|| {
            format!(
                "note: submissions from elsewhere, such as your site or another folder, count too: {}.\n{}{rest}\n\
                 If one of them should not count, run `{} ID`.",
                self.others.len(),
                list(shown),
                self.command("exclude", [])
            )
        })
    }

    fn excluded_text(&self, path_of: impl Fn(&Path) -> String) -> Option<String> {
        let row = |one: &&Graded| vec![one.id.to_string(), path_of(&one.program.file)];
        (!self.excluded.is_empty()).then(|| {
            format!(
                "note: files that do not count, because their submissions are excluded: {}.\n{}\n\
                 If one of them should count, run `{} ID`.",
                self.excluded.len(),
                table(&["submission", "file"], &self.excluded.iter().map(row).collect::<Vec<_>>()),
                self.command("include", [])
            )
        })
    }

    pub fn unexplained_json(&self) -> Value {
        let item = |one: &CountedSubmission| {
            let origin = if is_of_folder(one, self.has_scope) { "earlier_run" } else { "elsewhere" };
            json!({
                "id": one.id, "user_id": one.user_id, "submitted_at": one.submitted_at, "state": one.state,
                "verdict": one.verdict, "score": one.score, "origin": origin,
                "exclude_command": self.command("exclude", [one.id]),
            })
        };
        let mut all = Vec::from_iter(self.earlier.iter().chain(&self.others));
        all.sort_by_key(|one| (!is_of_folder(one, self.has_scope), &one.user_id));
        all.into_iter().map(item).collect()
    }

    fn command(&self, name: &str, ids: impl IntoIterator<Item = Uuid>) -> String {
        let mut words = vec![format!("judge-relay {name}")];
        words.extend(shell::tenant_option(self.tenant));
        words.extend(ids.into_iter().map(|id| id.to_string()));
        words.join(" ")
    }
}

/// A table without a scope counts all contests and courses, whose grades are not this folder's to change.
fn is_of_folder(submission: &CountedSubmission, has_scope: bool) -> bool {
    is_folder_key(&submission.idempotency_key) && submission.has_scope == has_scope
}

fn list(submissions: &[CountedSubmission]) -> String {
    let row = |one: &CountedSubmission| {
        let verdict = one.verdict.as_ref().map_or(one.state.as_str(), |verdict| verdict.as_str());
        let result = one.score.map_or_else(|| verdict.to_owned(), |score| format!("{verdict} ({score})"));
        vec![one.id.to_string(), one.user_id.clone(), result]
    };
    table(&["submission", "user", "verdict"], &submissions.iter().map(row).collect::<Vec<_>>())
}

#[cfg(test)]
mod tests {
    use chrono::DateTime;
    use judge_relay_protocol::submission::State;

    use super::*;

    #[test]
    fn only_the_text_of_a_long_list_is_cut() {
        let submission = |number| CountedSubmission {
            id: Uuid::nil(),
            idempotency_key: String::new(),
            user_id: format!("user{number}"),
            has_scope: true,
            submitted_at: DateTime::UNIX_EPOCH,
            state: State::Pending.into(),
            verdict: None,
            score: None,
        };
        let others = (0..=OTHERS_SHOWN).map(submission).collect();
        let mismatches =
            Mismatches { tenant: "night school", has_scope: true, earlier: Vec::new(), others, excluded: Vec::new() };
        let text = mismatches.paragraphs(|file| file.display().to_string()).concat();
        assert_eq!(text.matches("pending").count(), OTHERS_SHOWN);
        assert!(text.contains("--json lists them all"), "{text}");
        let command = format!("judge-relay exclude --tenant='night school' {}", Uuid::nil());
        assert_eq!(mismatches.unexplained_json()[OTHERS_SHOWN]["exclude_command"], command);
    }
}
