//! What the command prints and writes once all verdicts are there, and whether it has succeeded.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use judge_relay_base::{table, visible};
use judge_relay_grading::download::Download;
use judge_relay_grading::download::platforms::{Layout, Platform};
use judge_relay_grading::feedback::is_zipped;
use judge_relay_grading::gradebook::Gradebook;
use judge_relay_grading::grades::hand_in::{HandIn, Run};
use judge_relay_grading::grades::outcome::Outcome as HandInOutcome;
use judge_relay_grading::grades::table::{Row, Table};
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

/// Each hand-in has one line in the table, however long its remark is, so that it can be searched for.
const TABLE_WIDTH: usize = 1 << 20;
const ONLY_RESULTS: &str =
    "The lists above concern `judge-relay results`. The grades below come only from this download.";

pub(super) struct Report<'a> {
    pub download: &'a Download,
    /// Only with `--platform`.
    pub layout: Option<&'static Layout>,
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

        let assignment = gradebook.map(|gradebook| &gradebook.assignment);
        let hand_ins = self.hand_ins(&results);
        let outcomes = Vec::from_iter(hand_ins.into_iter().map(|one| HandInOutcome::decide(one, assignment)));

        let failures = self.failures(&outcomes);
        let mut is_done = failures.is_empty() && !outcomes.iter().any(HandInOutcome::lacks_grade);
        let mut paragraphs = vec![[vec![self.counts()], failures].concat().join("\n")];
        let mut json = self.json();
        json["unexplained_submissions"] = mismatches.unexplained_json();
        json["results"] = json!(results);
        let mismatches = mismatches.paragraphs(|file| self.shown(file));
        if self.layout.is_some() {
            let remark = (!mismatches.is_empty()).then(|| ONLY_RESULTS.to_owned());
            paragraphs.extend(mismatches.into_iter().chain(remark));
            paragraphs.push(table_text(&outcomes));
            paragraphs.extend(crate::results::notes(&results, &filter));
            json["hand_ins"] = json!(Vec::from_iter(outcomes.iter().map(Row::of)));
        } else {
            paragraphs.push(crate::results::text(&results, &filter));
            paragraphs.extend(mismatches);
        }

        let mut next_steps = Vec::from_iter(missing_grades(&outcomes));
        if let Some((gradebook, target)) = gradebook.zip(arguments.grades.as_ref()) {
            let filled = match output_file::write(target, gradebook.fill(&outcomes).as_bytes()) {
                Ok(()) => {
                    next_steps.push(gradebook.next_step(target));
                    summary_of_grades(gradebook, &outcomes, target)
                }
                Err(error) => {
                    let text = format!("{} cannot be written: {error}", target.display());
                    CommandOutput { json: json!({ "error": text }), text, is_done: false }
                }
            };
            is_done &= filled.is_done;
            paragraphs.push(filled.text);
            json["gradebook"] = filled.json;
        }
        if let Some(target) = &arguments.feedback {
            let Report { download, doubts, .. } = self;
            let writer = Writer { session, download, results: &results, outcomes: &outcomes, doubts };
            let written = writer.write(&self.graded, target).await?;
            is_done &= written.is_complete();
            paragraphs.push(written.summary(target));
            if arguments.platform == Some(Platform::Moodle) && is_zipped(target) && written.failures == 0 {
                let target = target.display();
                next_steps.push(format!(
                    "After the grades, choose \"Upload multiple feedback files in a zip\" for {target}."
                ));
            }
            json["feedback"] =
                written.files.iter().map(|(user, file)| (user.as_str(), file.to_string_lossy())).collect();
        }
        paragraphs.extend((!next_steps.is_empty()).then(|| next_steps.join("\n")));
        Ok(CommandOutput { json, text: paragraphs.join("\n\n"), is_done })
    }

    /// Empty without `--platform`.
    fn hand_ins(&self, results: &ResultTable) -> Vec<HandIn> {
        let Report { download, layout: Some(layout), graded, skipped, doubts, .. } = self else { return Vec::new() };
        let outdated = results.items.iter().filter(|row| row.cells.values().any(|cell| cell.outdated));
        let outdated = outdated.map(|row| row.user_id.as_str()).collect();
        Run { download, layout, graded, skipped, doubts, outdated }.hand_ins()
    }

    fn shown(&self, file: &Path) -> String {
        self.download.shown(&file.to_string_lossy())
    }

    fn counts(&self) -> String {
        let unchanged = self.graded.iter().filter(|one| one.is_unchanged).count();
        format!("hand-ins: {} submitted, {unchanged} unchanged", self.graded.len() - unchanged)
    }

    /// A line for each reason why a grade may be missing or too low.
    fn failures(&self, outcomes: &[HandInOutcome<'_>]) -> Vec<String> {
        let kept: BTreeSet<u64> =
            outcomes.iter().filter(|one| one.is_kept()).filter_map(|one| one.hand_in.number).collect();
        let needs_grade = |file: &Path| {
            let path = self.download.relative(file);
            let number = self.layout.and_then(|layout| layout.platform.recognise(&path)?.number());
            number.is_none_or(|number| !kept.contains(&number))
        };
        let is_unjudged = self.graded.iter().any(|one| one.verdict.is_none() && needs_grade(&one.program.file));
        let is_skipped = self.skipped.iter().any(|(file, why)| why.is_failure() && needs_grade(file));
        let is_doubted = self.doubts.iter().any(|doubt| doubt.withholds_grade && needs_grade(&doubt.file));
        let lines = [
            (is_unjudged, "A submission is parked or cancelled. See `judge-relay status`, or rejudge it by its id."),
            (is_skipped, "A program may have gone unjudged. The lines that begin with `skipped` say why."),
            (is_doubted, "A grade may be too low. The lines that begin with `check` say why."),
        ];
        lines.into_iter().filter(|(applies, _)| *applies).map(|(_, line)| line.to_owned()).collect()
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
                "reason": doubt.text,
            })
        };
        json!({
            "submissions": self.graded.iter().map(submission).collect::<Value>(),
            "skipped": self.skipped.iter().map(skip).collect::<Value>(),
            "dependencies": self.doubts.iter().filter(|doubt| doubt.withholds_grade).map(dependency).collect::<Value>(),
            "namesakes": self.namesakes.iter().map(namesake).collect::<Value>(),
        })
    }
}

/// The hand-ins that need the teacher come first.
fn table_text(outcomes: &[HandInOutcome<'_>]) -> String {
    let mut outcomes = Vec::from_iter(outcomes);
    outcomes.sort_by_key(|one| (!one.lacks_grade(), one.hand_in.notes.is_empty()));
    let Table { head, mut rows } = Table::of(&Vec::from_iter(outcomes.into_iter().map(Row::of)));
    rows.iter_mut().flatten().for_each(|cell| *cell = visible::line(cell));
    table::within(TABLE_WIDTH, &head, &rows)
}

fn missing_grades(outcomes: &[HandInOutcome<'_>]) -> Option<String> {
    let count = outcomes.iter().filter(|outcome| outcome.lacks_grade()).count();
    (count > 0).then(|| format!("Hand-ins without a grade: {count}. Follow their remarks, or grade them yourself."))
}

fn summary_of_grades(gradebook: &Gradebook, outcomes: &[HandInOutcome<'_>], target: &Path) -> CommandOutput {
    let summary = gradebook.summary(outcomes);
    let first = format!("wrote {}; grades in {:?}: {}", target.display(), summary.column, summary.filled);
    let lines = [vec![first], summary.lines()].concat();
    let text = lines.iter().map(|line| visible::line(line)).collect::<Vec<_>>().join("\n");
    CommandOutput::of(&summary, text, summary.is_complete())
}
