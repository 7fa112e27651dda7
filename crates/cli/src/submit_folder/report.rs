//! What the command prints and writes once all verdicts are there, and whether it has succeeded.

use std::collections::BTreeSet;
use std::path::PathBuf;

use judge_relay_operations::reports::results::{self, ResultFilter};
use judge_relay_operations::{Outcome, Session};
use serde_json::{Value, json};

use super::Graded;
use super::doubts::Doubt;
use super::feedback::Writer;
use super::mismatches::Mismatches;
use super::skip::Skip;
use crate::operation::CommandOutput;
use crate::submit::Arguments;

pub(super) struct Report {
    pub graded: Vec<Graded>,
    pub skipped: Vec<(PathBuf, Skip)>,
    pub doubts: Vec<Doubt>,
}

impl Report {
    pub async fn output(&self, session: Session<'_>, arguments: &Arguments) -> Outcome<CommandOutput> {
        let filter = ResultFilter {
            contest_id: arguments.contest.clone(),
            course_id: arguments.course.clone().filter(|_| arguments.contest.is_none()),
            problem_id: arguments.problem.clone(),
            ..ResultFilter::default()
        };
        let results = results::whole(session, &filter).await?;
        let mismatches = Mismatches::read(session, &filter, &self.graded).await?;

        let failures = self.failures();
        let mut is_done = failures.is_empty();
        let summary = [vec![self.counts()], failures].concat().join("\n");
        let mut paragraphs = vec![summary, crate::results::text(&results, &filter)];
        paragraphs.extend(mismatches.paragraphs());
        let mut json = self.json();
        json["unexplained_submissions"] = mismatches.unexplained_json();
        json["results"] = json!(results);

        if let Some(target) = &arguments.feedback {
            let writer = Writer { session, folder: &arguments.file, results: &results, doubts: &self.doubts };
            let written = writer.write(&self.graded, target).await?;
            is_done &= written.failures == 0;
            paragraphs.push(written.summary(target));
            json["feedback"] =
                written.files.iter().map(|(user, file)| (user.as_str(), file.to_string_lossy())).collect();
        }
        Ok(CommandOutput { json, text: paragraphs.join("\n\n"), is_done })
    }

    fn counts(&self) -> String {
        let unchanged = self.graded.iter().filter(|one| one.is_unchanged).count();
        format!("{} submitted, {unchanged} unchanged, {} skipped", self.graded.len() - unchanged, self.skipped.len())
    }

    /// A line for each reason why a grade may be missing or too low.
    fn failures(&self) -> Vec<String> {
        let mut lines = Vec::new();
        let unjudged = self.graded.iter().filter(|one| one.verdict().is_none()).count();
        if unjudged > 0 {
            lines.push(format!(
                "{unjudged} parked or cancelled; see `judge-relay status`, or rejudge them by their ids"
            ));
        }
        let ungraded = self.skipped.iter().filter(|(_, why)| why.is_failure()).count();
        if ungraded > 0 {
            lines.push(format!("Files without a grade: {ungraded}. The lines that begin with `skipped` say why."));
        }
        let users: BTreeSet<&str> = self.doubts.iter().map(|doubt| doubt.user.as_str()).collect();
        if !users.is_empty() {
            lines.push(format!(
                "Hand-ins whose grade may be too low: {}. The lines that begin with `check` name their files.\n\
                 Choose the start of each with --pattern, or grade it yourself.",
                users.len()
            ));
        }
        lines
    }

    fn json(&self) -> Value {
        let paths = |files: &[PathBuf]| files.iter().map(|file| file.to_string_lossy()).collect::<Value>();
        let submission = |Graded { program, used, status, is_unchanged }: &Graded| {
            json!({
                "file": program.file.to_string_lossy(), "user_id": program.user, "id": status.id,
                "replayed": is_unchanged, "excluded": status.excluded, "uses": paths(used),
            })
        };
        let skip = |(file, why): &(PathBuf, Skip)| json!({ "file": file.to_string_lossy(), "reason": why.to_string() });
        let dependency = |doubt: &Doubt| {
            json!({
                "user_id": doubt.user, "file": doubt.file.to_string_lossy(), "uses": paths(&doubt.others),
                "reason": doubt.describe(),
            })
        };
        json!({
            "submissions": self.graded.iter().map(submission).collect::<Value>(),
            "skipped": self.skipped.iter().map(skip).collect::<Value>(),
            "dependencies": self.doubts.iter().map(dependency).collect::<Value>(),
        })
    }
}
