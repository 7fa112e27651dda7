//! Prints where the results differ from the folder: submissions that count without a file, and files that do not count.

use std::path::Path;

use judge_relay_grading::projects::graded::Graded;
use judge_relay_operations::common::shell;
use judge_relay_operations::grading::Mismatches;
use judge_relay_store::reports::result_table::CountedSubmission;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::operation::table;

/// The most submissions from elsewhere that the text lists. A site may have thousands.
const OTHERS_SHOWN: usize = 10;

pub(super) struct MismatchLists<'a> {
    pub tenant: &'a str,
    pub counted: &'a Mismatches,
    /// Files whose submission is excluded.
    pub excluded: Vec<&'a Graded>,
}

impl MismatchLists<'_> {
    /// `path_of` gives the path by which the teacher knows a file.
    pub fn paragraphs(&self, path_of: impl Fn(&Path) -> String) -> Vec<String> {
        [self.earlier_text(), self.others_text(), self.excluded_text(path_of)].into_iter().flatten().collect()
    }

    fn earlier_text(&self) -> Option<String> {
        (!self.counted.earlier.is_empty()).then(|| {
            format!(
                "warning: submissions of earlier runs count too: {}. Their files are replaced, or are not\n\
                 the main file with the files that it gets now.\n{}\nTo count none of them, run:\n  {}",
                self.counted.earlier.len(),
                list(&self.counted.earlier),
                self.command("exclude", self.counted.earlier.iter().map(|one| one.id))
            )
        })
    }

    /// They may rightly count, so no command excludes them all.
    fn others_text(&self) -> Option<String> {
        let shown = &self.counted.others[..self.counted.others.len().min(OTHERS_SHOWN)];
        let rest = if shown.len() < self.counted.others.len() { "\n... --json lists them all." } else { "" };
        (!shown.is_empty()).then(|| {
            format!(
                "note: submissions from elsewhere, such as your site or another folder, count too: {}.\n{}{rest}\n\
                 If one of them should not count, run `{} ID`.",
                self.counted.others.len(),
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
            let origin = if self.counted.is_of_folder(one) { "earlier_run" } else { "elsewhere" };
            json!({
                "id": one.id, "user_id": one.user_id, "submitted_at": one.submitted_at, "state": one.state,
                "verdict": one.verdict, "score": one.score, "origin": origin,
                "exclude_command": self.command("exclude", [one.id]),
            })
        };
        let mut all = Vec::from_iter(self.counted.earlier.iter().chain(&self.counted.others));
        all.sort_by_key(|one| (!self.counted.is_of_folder(one), &one.user_id));
        all.into_iter().map(item).collect()
    }

    fn command(&self, name: &str, ids: impl IntoIterator<Item = Uuid>) -> String {
        let mut words = vec![format!("judge-relay {name}")];
        words.extend(shell::tenant_option(self.tenant));
        words.extend(ids.into_iter().map(|id| id.to_string()));
        words.join(" ")
    }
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
        let counted = &Mismatches { others, ..Mismatches::default() };
        let mismatches = MismatchLists { tenant: "night school", counted, excluded: Vec::new() };
        let text = mismatches.paragraphs(|file| file.display().to_string()).concat();
        assert_eq!(text.matches("pending").count(), OTHERS_SHOWN);
        assert!(text.contains("--json lists them all"), "{text}");
        let command = format!("judge-relay exclude --tenant='night school' {}", Uuid::nil());
        assert_eq!(mismatches.unexplained_json()[OTHERS_SHOWN]["exclude_command"], command);
    }
}
