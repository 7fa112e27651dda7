//! `gradings`: the stored gradings, which `submissions submit` makes.

use std::cell::Cell;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Instant;

use chrono::SecondsFormat;
use clap::{Args, Subcommand};
use judge_relay_base::visible;
use judge_relay_grading::grades::table::Need;
use judge_relay_grading::output_file::are_separate;
use judge_relay_grading_operations::stored::{
    self, FeedbackFor, Filling, GradingKey, GradingSummary, ReadOptions, StoredGrading,
};
use judge_relay_grading_operations::{Limits, Progress, table_as_csv};
use judge_relay_judging::encoding::Encoding;
use judge_relay_operations::common::fields::parse_id;
use judge_relay_operations::common::shell;
use judge_relay_operations::{OperationError, Outcome, Session};
use serde_json::json;

use super::confirmation::Confirmation;
use super::operation::{self, CommandOutput, Operation, refused, table};
use super::submit_folder::files::Files;
use super::submit_folder::policy::PolicyOptions;
use super::submit_folder::report::{problem_line, table_text, visible_lines, warning_json, warning_text};
use super::submit_folder::{print, read_gradebook};

const HOW_TO_REJUDGE: &str = "Some verdicts are from older versions of the problem. To update them, add --rejudge.";

/// What to do.
#[derive(Args)]
#[command(after_help = operation::HELP)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// List the 1,000 most recent gradings.
    List {
        /// List only the gradings of this problem.
        #[arg(long, value_name = "ID", value_parser = parse_id)]
        problem: Option<String>,
        /// List only the gradings in this course.
        #[arg(long, value_name = "ID", value_parser = parse_id)]
        course: Option<String>,
    },
    /// Show the grades, write the feedback or fill in a gradebook, without the download.
    ///
    /// The grades and the feedback come from each submission's current verdict. The exit code is 1 if a hand-in doesn't
    /// have a grade.
    Show(Show),
    /// Delete a grading, or remove a student from it.
    ///
    /// A deleted grading's submissions stay, and those that it replaced count in the results again.
    Delete(Delete),
}

#[derive(Args)]
struct Which {
    /// The problem's ID.
    #[arg(value_parser = parse_id)]
    problem: String,
    /// The course that the grading was made for.
    #[arg(long, value_name = "ID", value_parser = parse_id)]
    course: Option<String>,
    /// The contest that the grading was made for.
    #[arg(long, value_name = "ID", value_parser = parse_id)]
    contest: Option<String>,
}

#[derive(Args)]
struct Delete {
    #[command(flatten)]
    which: Which,
    /// Only remove this student, and exclude the submissions that gradings made for them.
    #[arg(long, value_name = "ID")]
    user: Option<String>,
    #[command(flatten)]
    confirmation: Confirmation,
}

#[derive(Args)]
struct Show {
    #[command(flatten)]
    which: Which,
    /// Print this student's feedback instead of the grades.
    #[arg(long, value_name = "ID", conflicts_with_all = ["grades", "feedback"])]
    user: Option<String>,
    /// Moodle's grading worksheet or a gradebook export from Canvas. The command doesn't modify this file.
    #[arg(long, value_name = "FILE", requires = "grades")]
    gradebook: Option<PathBuf>,
    /// Write a copy of --gradebook to this file, with the grades filled in. Without --gradebook, write the table of
    /// grades as CSV.
    #[arg(long, value_name = "FILE")]
    grades: Option<PathBuf>,
    /// The column of --gradebook to put the grades in. For Canvas, this defaults to the column with the same name as
    /// the problem.
    #[arg(long, value_name = "NAME", requires = "gradebook")]
    column: Option<String>,
    #[command(flatten)]
    policy: PolicyOptions,
    /// The encoding of --gradebook if it isn't valid UTF-8, such as gbk or windows-1252.
    #[arg(long, requires = "gradebook")]
    encoding: Option<Encoding>,
    /// Confirm that the problem is right although it isn't proven. This releases the withheld grades.
    #[arg(long)]
    write_zeros: bool,
    /// First rejudge the problem's outdated submissions in the course or contest, and wait for their new verdicts.
    #[arg(long)]
    rejudge: bool,
    /// Write a text file for each hand-in to this folder, or to a zip if the name ends in .zip.
    #[arg(long, value_name = "FOLDER_OR_ZIP")]
    feedback: Option<PathBuf>,
}

pub(super) fn gradings(arguments: &Arguments) -> ExitCode {
    let list_command = shell::command("gradings list", &arguments.operation.tenant);
    let missing = format!("this problem has no stored grading with this --course and --contest; see `{list_command}`");
    arguments.operation.operate(async |session| {
        let output = match &arguments.verb {
            Verb::List { problem, course } => list(session, problem.as_deref(), course.as_deref()).await,
            Verb::Show(arguments) => show(session, arguments).await,
            Verb::Delete(arguments) => delete(session, arguments).await,
        };
        output.map_err(|error| error.if_missing(missing))
    })
}

impl Which {
    fn key(&self) -> GradingKey {
        let Which { problem, course, contest } = self;
        GradingKey { problem_id: problem.clone(), course_id: course.clone(), contest_id: contest.clone() }
    }
}

async fn list(session: Session<'_>, problem: Option<&str>, course: Option<&str>) -> Outcome<CommandOutput> {
    let gradings = stored::list(session, problem, course).await?;
    let row = |one: &GradingSummary| {
        vec![
            one.problem_id.clone(),
            one.course_id.clone().unwrap_or_default(),
            one.contest_id.clone().unwrap_or_default(),
            one.hand_ins.to_string(),
            one.graded_at.to_rfc3339_opts(SecondsFormat::Secs, true),
        ]
    };
    let rows = Vec::from_iter(gradings.iter().map(row));
    Ok(CommandOutput::of(&gradings, table(&["problem", "course", "contest", "hand-ins", "graded"], &rows), true))
}

async fn delete(session: Session<'_>, Delete { which, user, confirmation }: &Delete) -> Outcome<CommandOutput> {
    let key = &which.key();
    let users = stored::users(session, key).await?;
    if let Some(user) = user.as_ref().filter(|user| !users.is_empty() && !users.contains(user)) {
        return Ok(refused(format!("this grading has no user {user:?}; use the ID that the results show")));
    }
    if !confirmation.is_given() {
        let text = match user {
            _ if users.is_empty() => return Err(OperationError::NotFound("stored grading")),
            Some(user) => format!(
                "{} would be removed from the grading and its results. The submissions that gradings made for this \
                 user would be excluded, and stay excluded if you grade the same files again.",
                visible::line(user)
            ),
            None => format!(
                "The grading would be deleted, along with your decisions and the record of which grades are ours. The \
                 submissions that it replaced would count again.\nHand-ins: {}",
                users.len()
            ),
        };
        let json = json!({ "dry_run": true, "hand_ins": if user.is_some() { 1 } else { users.len() } });
        return Ok(confirmation.ask(CommandOutput { json, text, is_done: true }));
    }
    let text = match user {
        Some(user) => stored::remove_student(session, key, user).await.map(|()| "The student is removed."),
        None => stored::delete(session, key).await.map(|()| "The grading is deleted."),
    };
    Ok(CommandOutput { json: json!({ "deleted": true }), text: text?.to_owned(), is_done: true })
}

async fn show(session: Session<'_>, arguments: &Show) -> Outcome<CommandOutput> {
    let Show { gradebook, grades, feedback, user, .. } = arguments;
    let paths = Vec::from_iter([gradebook, grades, feedback].into_iter().flatten());
    if (1..paths.len()).any(|at| paths[..at].iter().any(|other| !are_separate(paths[at], other))) {
        return Ok(refused("--gradebook, --grades and --feedback must be separate files or folders".to_owned()));
    }
    let filling = gradebook.as_deref().map(read_gradebook).transpose()?.map(|file| Filling {
        file,
        encoding: arguments.encoding,
        column: arguments.column.clone(),
        policy: arguments.policy.policy(),
    });
    let options = ReadOptions {
        filling,
        feedback_for: match (user, feedback) {
            (Some(user), _) => FeedbackFor::User(user.clone()),
            (None, Some(_)) => FeedbackFor::Everyone,
            (None, None) => FeedbackFor::Nobody,
        },
        confirms: arguments.write_zeros,
        limits: Limits::COMMAND,
    };
    let key = &arguments.which.key();
    if arguments.rejudge {
        let next_line_at = Cell::new(Instant::now());
        let observer = &|progress: Progress<'_>| print(progress, &next_line_at);
        let rejudged = stored::rejudge(session, key, observer).await?;
        stored::await_verdicts(session, key, &rejudged, observer).await?;
    }
    let grading = stored::read(session, key, &options).await?;
    match user {
        Some(user) => feedback_of(&grading, user),
        None => grades_of(grading, arguments),
    }
}

fn feedback_of(grading: &StoredGrading, user: &str) -> Outcome<CommandOutput> {
    let missing = || OperationError::NotNow(format!("this grading has no feedback for the user {user:?}"));
    let file = grading.feedback.files.iter().find(|file| file.user == user).ok_or_else(missing)?;
    let json = json!({ "user_id": user, "feedback": file.text });
    Ok(CommandOutput { json, text: file.text.trim_end().to_owned(), is_done: true })
}

fn grades_of(mut grading: StoredGrading, arguments: &Show) -> Outcome<CommandOutput> {
    if let Some(target) = arguments.grades.as_ref().filter(|_| grading.gradebook.is_none()) {
        let unwritable = |error| OperationError::NotNow(format!("{} cannot be written: {error}", target.display()));
        judge_relay_grading::output_file::write(target, table_as_csv(&grading.hand_ins).as_bytes())
            .map_err(unwritable)?;
    }
    let json = json!({
        "problem": grading.problem, "graded_at": grading.graded_at, "statistics": grading.statistics,
        "hand_ins": grading.hand_ins, "doubted_cases": grading.doubted_cases,
        "problem_warnings": Vec::from_iter(grading.warnings.iter().map(warning_json)),
    });
    grading.hand_ins.sort_by_key(|row| row.need);
    let statistics = visible_lines(&[vec![problem_line(&grading.problem)], grading.statistics.lines()].concat());
    let without_grade = grading.hand_ins.iter().filter(|row| row.need == Need::Grade).count();
    let paragraphs = grading.warnings.iter().map(warning_text).chain([statistics, table_text(&grading.hand_ins)]);
    let how_to_rejudge = grading.is_outdated.then(|| HOW_TO_REJUDGE.to_owned());
    let text = Vec::from_iter(paragraphs.chain(how_to_rejudge)).join("\n\n");
    let files = Files {
        platform: grading.platform,
        gradebook: grading.gradebook.as_ref().zip(arguments.grades.as_deref()),
        feedback: arguments.feedback.as_deref().map(|target| (&grading.feedback, target)),
        without_grade,
        questions: &grading.questions,
    };
    Ok(files.write(CommandOutput { json, text, is_done: without_grade == 0 }))
}
