//! `results`: the table of users by problems.

mod feedback;

use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use chrono::SecondsFormat;
use clap::Args;
use judge_relay_base::visible;
use judge_relay_judging::problem::scoring::rounded;
use judge_relay_operations::common::fields::parse_id;
use judge_relay_operations::common::spreadsheet::Dialect;
use judge_relay_operations::reports::results::{ResultCell, ResultFilter, ResultRow, ResultTable};
use judge_relay_operations::{OperationError, Outcome, Session};
use serde_json::json;

use super::conditions::named;
use super::deadline::Deadline;
use super::operation::{CommandOutput, Operation, table};

const HELP: &str = "\
This command calls the service if you set JUDGE_RELAY_URL and JUDGE_RELAY_TOKEN. Otherwise, it reads directly from \
the database, which --feedback requires.

Exit codes: 0 on success, 1 if the request was rejected, 2 if the command line is invalid.";
const LEGEND: &str = "A cell has the best score, or whether the problem is solved. (2): two attempts\n\
    before that result, without compile errors. *: a submission is still unjudged.";

/// Which submissions count.
#[derive(Args)]
#[command(after_help = HELP)]
pub struct Arguments {
    /// Count only submissions in this contest.
    #[arg(long, value_name = "ID", value_parser = parse_id, conflicts_with = "course")]
    contest: Option<String>,
    /// Count only submissions in this course.
    #[arg(long, value_name = "ID", value_parser = parse_id)]
    course: Option<String>,
    /// Show only this problem.
    #[arg(long, value_name = "ID", value_parser = parse_id)]
    problem: Option<String>,
    /// Show only this user.
    #[arg(long, value_name = "ID", value_parser = parse_id)]
    user: Option<String>,
    #[command(flatten)]
    deadline: Deadline,
    /// Write the table to this CSV file for use in a spreadsheet, instead of printing it. Use `-` for standard output.
    #[arg(long, value_name = "FILE")]
    csv: Option<PathBuf>,
    /// Use semicolons and decimal commas in the CSV file, as spreadsheets in German, French and some other languages
    /// expect.
    #[arg(long, requires = "csv")]
    decimal_comma: bool,
    /// Write a text file for each user to this folder, containing the user's points, the compiler's message and the
    /// public cases.
    #[arg(long, value_name = "FOLDER")]
    feedback: Option<PathBuf>,
    #[command(flatten)]
    operation: Operation,
}

pub(super) fn results(arguments: &Arguments) -> ExitCode {
    let filter = ResultFilter {
        contest_id: arguments.contest.clone(),
        course_id: arguments.course.clone(),
        user_id: arguments.user.clone(),
        problem_id: arguments.problem.clone(),
        to: arguments.deadline.to,
        trust_submitted_at: arguments.deadline.trust_submitted_at,
    };
    arguments.operation.operate_anywhere(async |backend| {
        let feedback = match &arguments.feedback {
            Some(folder) => Some((backend.database("--feedback")?, folder.as_path())),
            None => None,
        };
        let results = backend.results(&filter).await?;
        if arguments.csv.is_none() && feedback.is_none() {
            return Ok(CommandOutput::of(&results, text(&results, &filter), true));
        }
        for note in notes(&results, &filter) {
            err!("{}", visible::lines(&note));
        }
        write_files(feedback, arguments, &results).await
    })
}

async fn write_files(
    feedback: Option<(Session<'_>, &Path)>,
    arguments: &Arguments,
    results: &ResultTable,
) -> Outcome<CommandOutput> {
    let users = results.items.len();
    let mut json = json!({ "users": users });
    let mut lines = Vec::new();
    if let Some((session, folder)) = feedback {
        json["feedback"] = json!(feedback::write(session, results, folder).await?);
        lines.push(format!("wrote feedback into {}; users: {users}", folder.display()));
    }
    if let Some(file) = &arguments.csv {
        let csv = results.to_csv(Dialect::new(arguments.decimal_comma));
        json["file"] = json!(file.to_string_lossy());
        if file == Path::new("-") {
            crate::output::write_new(file, csv.as_bytes()).map_err(|error| unwritable(file, &error))?;
            lines.clear();
        } else {
            std::fs::write(file, csv).map_err(|error| unwritable(file, &error))?;
            lines.push(format!("wrote {}; users: {users}", file.display()));
        }
    }
    Ok(CommandOutput { json, text: lines.join("\n"), is_done: true })
}

fn unwritable(path: &Path, error: &io::Error) -> OperationError {
    OperationError::NotNow(format!("{} cannot be written: {error}", path.display()))
}

/// What a teacher must know before relying on the grades.
pub(super) fn notes(results: &ResultTable, filter: &ResultFilter) -> Vec<String> {
    let mut notes = Vec::new();
    if let Some(deadline) = filter.to {
        let cut = deadline.to_rfc3339_opts(SecondsFormat::AutoSi, true);
        let late = results.late_submissions;
        notes.push(format!("Only submissions before {cut} (UTC) count. Left out as late: {late}."));
    }
    for problem in &results.problems {
        let Some(command) = &problem.rejudge_command else { continue };
        let id = &problem.problem_id;
        let users = results.outdated_users(id);
        notes.push(format!(
            "warning: results of {id} come from older versions of the problem; users: {users}. \
             To update them, run:\n  {command}"
        ));
    }
    notes
}

pub(super) fn text(results: &ResultTable, filter: &ResultFilter) -> String {
    let mut paragraphs = vec![table_text(results)];
    paragraphs.extend(notes(results, filter));
    paragraphs.join("\n\n")
}

fn table_text(results: &ResultTable) -> String {
    if results.items.is_empty() {
        return "No submission counts for this table.".to_owned();
    }
    let has_scores = results.has_scores();
    let problems = || results.problems.iter().map(|problem| problem.problem_id.as_str());
    let mut head = vec!["user", "solved"];
    head.extend(has_scores.then_some("score"));
    head.extend(problems());
    let line = |row: &ResultRow| {
        let mut cells = vec![named(&row.user_id, row.user_name.as_deref()), row.solved.to_string()];
        cells.extend(has_scores.then(|| rounded(row.score.unwrap_or_default()).to_string()));
        cells.extend(problems().map(|id| row.cells.get(id).map(cell_text).unwrap_or_default()));
        cells
    };
    let lines: Vec<Vec<String>> = results.items.iter().filter(|row| !row.cells.is_empty()).map(line).collect();
    let mut text = format!("{}\n\n{LEGEND}", table(&head, &lines));
    if results.has_teacher_grades() {
        text += "\n[9]: the gradebook has this grade instead, which was entered by hand.";
    }
    if results.has_expired_submissions() {
        text += "\n(?): retention has deleted submissions, so failed attempts are unknown.\n\
                 Users of whom nothing else is left are not listed.";
    }
    text
}

fn cell_text(cell: &ResultCell) -> String {
    let result = match cell.score {
        Some(score) => rounded(score).to_string(),
        None if cell.withheld => "withheld".to_owned(),
        None if cell.solved => "yes".to_owned(),
        None => "no".to_owned(),
    };
    let attempts = match cell.attempts {
        Some(0) => String::new(),
        Some(attempts) => format!(" ({attempts})"),
        None => " (?)".to_owned(),
    };
    let by_hand = cell.teacher_grade.as_ref().map(|grade| format!(" [{grade}]")).unwrap_or_default();
    format!("{result}{attempts}{by_hand}{}", if cell.unjudged { " *" } else { "" })
}
