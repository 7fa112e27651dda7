//! What the command prints and writes once all verdicts are there, and whether it has succeeded.

use std::path::{Path, PathBuf};

use judge_relay_base::{table, visible};
use judge_relay_grading::download::platforms::Platform;
use judge_relay_grading::feedback::{self, Written, is_zipped};
use judge_relay_grading::gradebook::Summary;
use judge_relay_grading::grades::table::{Row, Table};
use judge_relay_grading::grades::warning::Warning;
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_grading::output_file;
use judge_relay_grading::projects::doubts::Doubt;
use judge_relay_grading::projects::graded::Graded;
use judge_relay_operations::grading::{Namesake, Report};
use judge_relay_operations::reports::plain_text::named;
use serde_json::{Value, json};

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
    let mismatches = MismatchLists { tenant, counted: &report.mismatches, excluded };
    let mut is_done = report.is_complete();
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

    let mut next_steps = Vec::from_iter(missing_grades(report.without_grade()));
    if let Some((gradebook, target)) = report.gradebook.as_ref().zip(arguments.grades.as_ref()) {
        let filled = match output_file::write(target, gradebook.csv.as_bytes()) {
            Ok(()) => {
                next_steps.push(how_to_import(arguments.platform, target));
                summary_of_grades(&gradebook.summary, target)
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
        let written = write_feedback(&report, target);
        is_done &= written.is_complete();
        paragraphs.push(written.summary(target));
        if is_zipped(target) && written.failures == 0 {
            next_steps.extend(how_to_upload(arguments.platform, target));
        }
        json["feedback"] = written.files.iter().map(|(user, file)| (user.as_str(), file.to_string_lossy())).collect();
    }
    paragraphs.extend((!next_steps.is_empty()).then(|| next_steps.join("\n")));
    CommandOutput { json, text: paragraphs.join("\n\n"), is_done }
}

fn warning_text(warning: &Warning) -> String {
    let mut lines = vec![format!("warning: {warning}")];
    lines.extend(warning.details().unwrap_or_default().lines().map(|line| format!("  {line}")));
    visible_lines(&lines)
}

fn statistics_text(Report { problem, unchecked, statistics, .. }: &Report) -> String {
    let version = problem.version.map(|number| format!(", version {number}")).unwrap_or_default();
    let first = format!("problem: {}{version}", named(&problem.problem_id, problem.name.as_deref()));
    visible_lines(&[vec![first], Vec::from_iter(unchecked.note()), statistics.lines()].concat())
}

fn visible_lines(lines: &[String]) -> String {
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
    let warning = |one: &Warning| json!({ "text": one.to_string(), "details": one.details() });
    json!({
        "problem": report.problem,
        "problem_warnings": report.warnings.iter().map(warning).collect::<Value>(),
        "doubted_cases": report.doubted_cases,
        "unchecked": report.unchecked,
        "statistics": report.statistics,
        "submissions": report.graded.iter().map(submission).collect::<Value>(),
        "skipped": report.skipped.iter().map(skip).collect::<Value>(),
        "dependencies": report.doubts.iter().filter(|doubt| doubt.withholds_grade).map(dependency).collect::<Value>(),
        "namesakes": report.namesakes.iter().map(namesake).collect::<Value>(),
    })
}

fn table_text(hand_ins: &[Row]) -> String {
    let Table { head, mut rows } = Table::of(hand_ins);
    rows.iter_mut().flatten().for_each(|cell| *cell = visible::line(cell));
    table::within(TABLE_WIDTH, &head, &rows)
}

fn missing_grades(count: usize) -> Option<String> {
    (count > 0).then(|| format!("Hand-ins without a grade: {count}. Follow their remarks, or grade them yourself."))
}

fn summary_of_grades(summary: &Summary, target: &Path) -> CommandOutput {
    let first = format!("wrote {}; grades in {:?}: {}", target.display(), summary.column, summary.filled);
    let lines = [vec![first], summary.lines()].concat();
    CommandOutput::of(summary, visible_lines(&lines), summary.is_complete())
}

fn how_to_import(platform: Option<Platform>, grades: &Path) -> String {
    let file = grades.display();
    match platform {
        Some(Platform::Moodle) => format!(
            "Next: in Moodle, choose \"Upload grading worksheet\" for {file}. After any earlier upload, tick\n\
             \"Allow updating records that have been modified more recently\", or Moodle skips the new grades.\n\
             With that box ticked, the upload overwrites grades and comments entered since the download.\n\
             If there are any, download the worksheet again, and repeat this command."
        ),
        _ => format!(
            "Next: in Canvas's gradebook, choose Import for {file}.\n\
             Canvas imports every column, so export again and repeat this command if any grade has changed."
        ),
    }
}

fn how_to_upload(platform: Option<Platform>, feedback: &Path) -> Option<String> {
    let zip = feedback.display();
    match platform? {
        Platform::Moodle => {
            Some(format!("After the grades, choose \"Upload multiple feedback files in a zip\" for {zip}."))
        }
        Platform::Canvas => Some(format!(
            "In the menu of the assignment's column in Canvas, choose \"Re-Upload Submissions\" for {zip}.\n\
             Each student gets a comment with the feedback: a text under the name of the file that they handed in."
        )),
        Platform::Blackboard => None,
    }
}

fn write_feedback(report: &Report, target: &Path) -> Written {
    let written = feedback::write(&report.feedback.files, target);
    for error in &written.errors {
        err!("{}", visible::line(&error.to_string()));
    }
    if let Some(example) = written.leftovers.first() {
        let example = visible::line(&example.to_string_lossy());
        let count = written.leftovers.len();
        err!("warning: the feedback's folder has files that this run has not written: {count}, such as {example}");
    }
    Written { without_grade: report.feedback.without_grade, ..written }
}
