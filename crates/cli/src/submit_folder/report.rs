//! What the command prints and writes once all verdicts are there, and whether it has succeeded.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use judge_relay_base::visible;
use judge_relay_grading::download::Download;
use judge_relay_grading::download::platforms::Platform;
use judge_relay_grading::gradebook::Gradebook;
use judge_relay_grading::grades::{HandIns, Run};
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_grading::output_file;
use judge_relay_grading::projects::doubts::Doubt;
use judge_relay_grading::projects::graded::Graded;
use judge_relay_operations::reports::results::{self, ResultTable};
use judge_relay_operations::{Outcome, Session};
use serde_json::{Value, json};

use super::feedback::Writer;
use super::mismatches::Mismatches;
use super::namesakes::Namesake;
use crate::operation::CommandOutput;
use crate::submit::Arguments;

pub(super) struct Report<'a> {
    pub download: &'a Download,
    pub graded: Vec<Graded>,
    pub skipped: Vec<(PathBuf, Skip)>,
    pub doubts: Vec<Doubt>,
    pub namesakes: Vec<Namesake>,
}

impl Report<'_> {
    pub async fn output(
        &self,
        session: Session<'_>,
        arguments: &Arguments,
        gradebook: Option<&Gradebook>,
    ) -> Outcome<CommandOutput> {
        let filter = arguments.result_filter();
        let results = results::whole(session, &filter).await?;
        let mismatches = Mismatches::read(session, &filter, &self.graded).await?;

        let failures = self.failures();
        let mut is_done = failures.is_empty();
        let summary = [vec![self.counts()], failures].concat().join("\n");
        let mut paragraphs = vec![summary, crate::results::text(&results, &filter)];
        paragraphs.extend(mismatches.paragraphs().iter().map(|paragraph| self.download.shown(paragraph)));
        let mut json = self.json();
        json["unexplained_submissions"] = mismatches.unexplained_json();
        json["results"] = json!(results);

        if let Some(target) = &arguments.feedback {
            // The feedback must state the grade that the platform's gradebook gets.
            let platform = arguments.platform.filter(|one| matches!(one, Platform::Moodle | Platform::Canvas));
            let hand_ins = platform.map(|platform| self.hand_ins(platform, &results));
            let writer = Writer { session, download: self.download, results: &results, hand_ins, doubts: &self.doubts };
            let written = writer.write(&self.with_feedback(gradebook), target).await?;
            is_done &= written.is_complete();
            paragraphs.push(written.summary(target));
            json["feedback"] =
                written.files.iter().map(|(user, file)| (user.as_str(), file.to_string_lossy())).collect();
        }
        if let Some((gradebook, target)) = gradebook.zip(arguments.grades.as_ref()) {
            let filled = self.write_grades(gradebook, &results, target);
            is_done &= filled.is_done;
            paragraphs.push(filled.text);
            json["gradebook"] = filled.json;
        }
        Ok(CommandOutput { json, text: paragraphs.join("\n\n"), is_done })
    }

    fn hand_ins(&self, platform: Platform, results: &ResultTable) -> HandIns {
        let outdated = results.items.iter().filter(|row| row.cells.values().any(|cell| cell.outdated));
        let run = Run { download: self.download, graded: &self.graded, skipped: &self.skipped, doubts: &self.doubts };
        HandIns::of(run, platform, &outdated.map(|row| row.user_id.as_str()).collect())
    }

    /// Moodle hands out feedback by the number alone, so a hand-in with another student's number gets none.
    fn with_feedback(&self, gradebook: Option<&Gradebook>) -> Vec<&Graded> {
        let has_other_owner = |one: &Graded| {
            let path = self.download.relative(&one.program.file);
            gradebook.zip(path).is_some_and(|(gradebook, path)| gradebook.has_other_owner(path))
        };
        self.graded.iter().filter(|one| !has_other_owner(one)).collect()
    }

    fn write_grades(&self, gradebook: &Gradebook, results: &ResultTable, target: &Path) -> CommandOutput {
        let hand_ins = self.hand_ins(gradebook.layout.platform, results);
        let (csv, summary) = gradebook.fill(hand_ins, |file| self.shown(file));
        if let Err(error) = output_file::write(target, csv.as_bytes()) {
            let text = format!("{} cannot be written: {error}", target.display());
            return CommandOutput { json: json!({ "error": text }), text, is_done: false };
        }
        let first = format!("wrote {}; grades in {:?}: {}", target.display(), summary.column, summary.filled);
        let lines = [vec![first], summary.lines()].concat();
        let text = lines.iter().map(|line| visible::line(line)).collect::<Vec<_>>().join("\n");
        CommandOutput::of(&summary, text, summary.is_complete())
    }

    fn shown(&self, file: &Path) -> String {
        self.download.shown(&file.to_string_lossy())
    }

    fn counts(&self) -> String {
        let unchanged = self.graded.iter().filter(|one| one.is_unchanged).count();
        format!("{} submitted, {unchanged} unchanged, {} skipped", self.graded.len() - unchanged, self.skipped.len())
    }

    /// A line for each reason why a grade may be missing or too low.
    fn failures(&self) -> Vec<String> {
        let mut lines = Vec::new();
        let unjudged = self.graded.iter().filter(|one| one.verdict.is_none()).count();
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
        let paths = |files: &[PathBuf]| files.iter().map(|file| self.shown(file)).collect::<Value>();
        let submission = |Graded { program, used, id, is_excluded, is_unchanged, .. }: &Graded| {
            json!({
                "file": self.shown(&program.file), "user_id": program.user, "id": id,
                "replayed": is_unchanged, "excluded": is_excluded, "uses": paths(used),
            })
        };
        let skip = |(file, why): &(PathBuf, Skip)| {
            let reason = self.download.shown(&why.to_string());
            json!({ "file": self.shown(file), "reason": reason })
        };
        let namesake = |one: &Namesake| json!({ "user_id": one.user, "other_user_id": one.renamed });
        let dependency = |doubt: &Doubt| {
            json!({
                "user_id": doubt.user, "file": self.shown(&doubt.file), "uses": paths(&doubt.others),
                "reason": doubt.describe(),
            })
        };
        json!({
            "submissions": self.graded.iter().map(submission).collect::<Value>(),
            "skipped": self.skipped.iter().map(skip).collect::<Value>(),
            "dependencies": self.doubts.iter().map(dependency).collect::<Value>(),
            "namesakes": self.namesakes.iter().map(namesake).collect::<Value>(),
        })
    }
}
