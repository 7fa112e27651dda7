//! What the command prints and writes once all verdicts are there, and whether it has succeeded.

use std::path::PathBuf;

use judge_relay_base::{table, visible};
use judge_relay_grading::grades::table::{Row, Table};
use judge_relay_grading::grades::warning::Warning;
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_grading::projects::doubts::Doubt;
use judge_relay_grading::projects::graded::Graded;
use judge_relay_grading_operations::{GradedProblem, Namesake, Report};
use judge_relay_operations::reports::plain_text::named;
use serde_json::{Value, json};

use super::files::Files;
use super::mismatches::MismatchLists;
use crate::operation::CommandOutput;
use crate::submit::Arguments;

/// Each hand-in has one line in the table, however long its remark is, so that it can be searched for.
const TABLE_WIDTH: usize = 1 << 20;
const ONLY_RESULTS: &str =
    "The lists above concern `judge-relay results`. The grades below come only from this download.";

pub(super) fn output(mut report: Report, tenant: &str, arguments: &Arguments) -> CommandOutput {
    let filter = arguments.template().result_filter();
    let excluded = report.graded.iter().filter(|one| one.is_excluded).collect();
    let mismatches = MismatchLists { tenant, others: &report.other_submissions, excluded };
    let mut paragraphs = Vec::from_iter(report.warnings.iter().map(warning_text));
    paragraphs.extend([counts_and_faults(&report), statistics_text(&report)]);
    let mut json = json_of(&report);
    json["unexplained_submissions"] = mismatches.unexplained_json();
    json["results"] = json!(report.results);
    let mismatches = mismatches.paragraphs(|file| report.shown(file));
    if report.layout.is_some() {
        json["hand_ins"] = json!(report.hand_ins);
        report.hand_ins.sort_by_key(|row| row.need);
        let remark = (!mismatches.is_empty()).then(|| ONLY_RESULTS.to_owned());
        paragraphs.extend(mismatches.into_iter().chain(remark));
        paragraphs.push(table_text(&report.hand_ins));
        paragraphs.extend(report.is_outdated().then(|| how_to_rejudge(&report, arguments)));
    } else {
        paragraphs.push(crate::results::text(&report.results, &filter));
        paragraphs.extend(mismatches);
    }

    let files = Files {
        platform: report.layout.map(|layout| layout.platform),
        gradebook: report.gradebook.as_ref().zip(arguments.grades.as_deref()),
        feedback: arguments.feedback.as_deref().map(|target| (&report.feedback, target)),
        without_grade: report.without_grade(),
        questions: &report.questions,
    };
    files.write(CommandOutput { json, text: paragraphs.join("\n\n"), is_done: report.is_complete() })
}

pub(crate) fn warning_json(warning: &Warning) -> Value {
    json!({ "text": warning.to_string(), "details": warning.details() })
}

pub(crate) fn warning_text(warning: &Warning) -> String {
    let mut lines = vec![format!("warning: {warning}")];
    lines.extend(warning.details().unwrap_or_default().lines().map(|line| format!("  {line}")));
    visible_lines(&lines)
}

pub(crate) fn problem_line(problem: &GradedProblem) -> String {
    let version = problem.version.map(|number| format!(", version {number}")).unwrap_or_default();
    format!("problem: {}{version}", named(&problem.problem_id, problem.name.as_deref()))
}

fn statistics_text(Report { problem, unchecked, statistics, .. }: &Report) -> String {
    visible_lines(&[vec![problem_line(problem)], Vec::from_iter(unchecked.note()), statistics.lines()].concat())
}

pub(crate) fn visible_lines(lines: &[String]) -> String {
    Vec::from_iter(lines.iter().map(|line| visible::line(line))).join("\n")
}

/// Unlike the command that the results offer, --rejudge spares the verdicts that the teacher has kept.
fn how_to_rejudge(report: &Report, arguments: &Arguments) -> String {
    let filter = arguments.template().result_filter();
    if filter.course_id.is_none() && filter.contest_id.is_none() {
        return crate::results::notes(&report.results, &filter).join("\n");
    }
    "warning: some results come from older versions of the problem. To update them, repeat this command with --rejudge."
        .to_owned()
}

fn counts_and_faults(report: &Report) -> String {
    let unchanged = report.unchanged();
    let mut lines = vec![format!("hand-ins: {} submitted, {unchanged} unchanged", report.graded.len() - unchanged)];
    lines.extend(report.faults.iter().map(ToString::to_string));
    lines.join("\n")
}

fn json_of(report: &Report) -> Value {
    let paths = |files: &[PathBuf]| files.iter().map(|file| report.shown(file)).collect::<Value>();
    let submission = |Graded { program, used, id, is_excluded, is_unchanged, .. }: &Graded| {
        json!({
            "file": report.shown(&program.file), "user_id": program.user, "id": id,
            "replayed": is_unchanged, "excluded": is_excluded, "uses": paths(used),
        })
    };
    let skip = |(file, why): &(PathBuf, Skip)| {
        let reason = report.download.shown(&why.to_string());
        json!({ "file": report.shown(file), "reason": reason })
    };
    let namesake = |one: &Namesake| json!({ "user_id": one.user, "other_user_id": one.renamed });
    let dependency = |doubt: &Doubt| {
        json!({
            "user_id": doubt.user, "file": report.shown(&doubt.file), "uses": paths(&doubt.others),
            "reason": doubt.text,
        })
    };
    json!({
        "problem": report.problem,
        "problem_warnings": report.warnings.iter().map(warning_json).collect::<Value>(),
        "doubted_cases": report.doubted_cases,
        "unchecked": report.unchecked,
        "statistics": report.statistics,
        "submissions": report.graded.iter().map(submission).collect::<Value>(),
        "skipped": report.skipped.iter().map(skip).collect::<Value>(),
        "dependencies": report.doubts.iter().filter(|doubt| doubt.withholds_grade).map(dependency).collect::<Value>(),
        "namesakes": report.namesakes.iter().map(namesake).collect::<Value>(),
    })
}

pub(crate) fn table_text(hand_ins: &[Row]) -> String {
    let Table { head, rows } = Table::of(hand_ins);
    table::within(TABLE_WIDTH, &head, &rows)
}
