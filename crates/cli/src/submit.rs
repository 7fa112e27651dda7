//! `submissions submit`: creates a submission from source files or a JSON body, and can wait for its verdict.

use std::path::{Path, PathBuf};

use clap::Args;
use clap::error::ErrorKind;
use judge_relay_base::visible;
use judge_relay_grading::download::file_types::{Extensions, is_archive};
use judge_relay_grading::download::platforms::Platform;
use judge_relay_grading::download::zips::is_zip;
use judge_relay_grading::feedback::is_zipped;
use judge_relay_grading::hand_ins::pattern::Pattern;
use judge_relay_grading::output_file::{are_separate, has_place};
use judge_relay_operations::delivery::lanes;
use judge_relay_operations::delivery::submissions::body::read_submission;
use judge_relay_operations::delivery::submissions::from_file::{self, Template, language_of, parse_option};
use judge_relay_operations::delivery::submissions::submit;
use judge_relay_operations::reports::submissions::current_status::current_status;
use judge_relay_operations::{InvalidField, OperationError, Outcome, Session};
use judge_relay_protocol::submission::State;
use judge_relay_store::delivery::live_status;
use judge_relay_store::delivery::submissions::Mode;
use judge_relay_store::reports::journey::{self, Journey};
use serde_json::{Value, json};
use uuid::Uuid;

use super::operation::{CommandOutput, again, operate_again, refused};
use super::refusal::describe;
use super::{details, source_file, waiting};

#[derive(Args)]
pub(super) struct Arguments {
    /// The source of the program, or without --problem the body that the API takes; - reads standard input.
    ///
    /// With --problem it may be a folder with one file, subfolder or zip for each user, named by the user's id. The
    /// command then submits the programs that are new or changed, waits for their verdicts, and prints the results.
    /// With --platform or --pattern, it may also be a zip of all hand-ins.
    pub(super) file: PathBuf,
    /// The further files of a program that starts at FILE, such as modules, headers and data.
    #[arg(value_name = "FURTHER_FILE", requires = "user")]
    further: Vec<PathBuf>,
    /// The uploaded problem that the program is for.
    #[arg(long, value_name = "ID")]
    problem: Option<String>,
    /// Whose program it is. Required with --problem, except for a folder.
    #[arg(long, value_name = "ID", requires = "problem")]
    user: Option<String>,
    /// FILE is a download from this learning platform, zipped or unpacked. It may be anonymous.
    ///
    /// Its paths identify the users, and the command prints the grade of each hand-in. The exit code is 1 if a hand-in
    /// gets no grade, or may have got too low a grade.
    #[arg(long, value_enum, ignore_case = true, requires = "problem", conflicts_with = "user")]
    pub(super) platform: Option<Platform>,
    /// Moodle's grading worksheet, or the export of Canvas's gradebook. It is only read.
    #[arg(long, value_name = "FILE", requires_all = ["platform", "grades"])]
    pub(super) gradebook: Option<PathBuf>,
    /// Write a copy of --gradebook with each hand-in's grade to this file, for the platform to import.
    #[arg(long, value_name = "FILE", requires = "gradebook")]
    pub(super) grades: Option<PathBuf>,
    /// The column of --gradebook that gets the grades. For Canvas, the default is the one named like the problem.
    #[arg(long, value_name = "NAME", requires = "gradebook")]
    pub(super) column: Option<String>,
    /// Convert the problem's points to the maximum of the assignment in --gradebook.
    #[arg(long, requires = "gradebook")]
    pub(super) scale: bool,
    /// Fill only the empty cells of --gradebook, so that the grades that you have changed by hand stay.
    #[arg(long, requires = "gradebook")]
    pub(super) keep_grades: bool,
    /// For a folder: give the zeros that would be withheld because the problem may be at fault.
    #[arg(long, requires = "problem", conflicts_with = "user")]
    pub(super) write_zeros: bool,
    /// For a folder: first rejudge the submissions in the course or contest that an older version of the problem has
    /// judged.
    ///
    /// It spares the verdicts that you have left out of a comparison with the current version.
    #[arg(long, requires = "problem", conflicts_with = "user")]
    pub(super) rejudge: bool,
    /// For a folder: a regular expression that selects the programs by their whole path, and captures the user.
    ///
    /// An example is `(?<user>[^/]+)/solution\.py`. A group `name` may capture the user's display name. The main
    /// file is one of the matching programs. The exit code is 1 if a hand-in gets no grade, or may have
    /// got too low a grade. It replaces the pattern of --platform; docs/reference/hand-ins.md lists those.
    #[arg(long, value_name = "REGEX", requires = "problem", conflicts_with = "user", value_parser = Pattern::parse)]
    pub(super) pattern: Option<Pattern>,
    /// For a folder: write a text file for each hand-in into this other folder or zip, under the hand-in's own path.
    ///
    /// It names the main file, and has its points, the compiler's message and the public cases. A name that ends with
    /// .zip gives the zip that Moodle and Canvas take.
    #[arg(long, value_name = "FOLDER_OR_ZIP", requires = "problem", conflicts_with = "user")]
    pub(super) feedback: Option<PathBuf>,
    /// The program's language. By default it follows from the file's extension.
    #[arg(long, requires = "problem")]
    language: Option<String>,
    /// An option of the language, such as version=c++20; may be repeated. Java's className defaults to the file's name, if the source has that class.
    #[arg(long, value_name = "NAME=VALUE", requires = "problem", value_parser = parse_option)]
    option: Vec<(String, Value)>,
    /// The contest in which it counts.
    #[arg(long, value_name = "ID", requires = "problem")]
    contest: Option<String>,
    /// The course in which it counts.
    #[arg(long, value_name = "ID", requires = "problem")]
    course: Option<String>,
    /// The idempotency key. The same key with the same content always returns the same submission. By default it is random.
    #[arg(long)]
    key: Option<String>,
    /// Wait for the verdict, and print it with the cases and why they failed. Any verdict exits with 0; a parked or cancelled submission with 1.
    #[arg(long)]
    wait: bool,
}

impl Arguments {
    /// Whether FILE has the programs of many users.
    pub(super) fn has_hand_ins(&self) -> bool {
        self.file.is_dir() || (self.has_pattern() && is_zip(&self.file) && self.file.is_file())
    }

    /// Whether the teacher's pattern or a platform's finds the users.
    fn has_pattern(&self) -> bool {
        self.pattern.is_some() || self.platform.is_some()
    }

    pub(super) fn template(&self) -> Template {
        Template {
            problem: self.problem.clone().unwrap_or_default(),
            contest: self.contest.clone(),
            course: self.course.clone(),
            language: self.language.clone(),
            options: self.option.clone(),
        }
    }

    /// Checks the options that depend on whether the path is a folder, which clap cannot know.
    pub(super) fn check(&self) -> Result<(), clap::Error> {
        let misplaced = self.misplaced_output();
        let rule = match self.has_hand_ins() {
            true if self.problem.is_none() => "a folder needs --problem <ID>",
            true if self.user.is_some() || self.key.is_some() => {
                "a folder takes no --user or --key; its files give both"
            }
            true if self.rejudge && self.course.is_none() && self.contest.is_none() => {
                "--rejudge needs --course or --contest, so that it changes no other course's verdicts"
            }
            true if misplaced.is_some() => misplaced.unwrap_or_default(),
            false if self.problem.is_some() && self.user.is_none() => &self.why_no_folder(),
            _ => return Ok(()),
        };
        Err(clap::Error::raw(ErrorKind::ArgumentConflict, format!("{rule}\n")))
    }

    /// The rule that the path of an output breaks.
    fn misplaced_output(&self) -> Option<&'static str> {
        let overlap = |one: Option<&PathBuf>, other: Option<&PathBuf>| {
            one.zip(other).is_some_and(|(one, other)| !are_separate(one, other))
        };
        let feedback = self.feedback.as_ref();
        let grades = self.grades.as_ref();
        if overlap(feedback, Some(&self.file)) {
            Some("--feedback must be a folder or zip beside the hand-ins, not within or around them")
        } else if overlap(feedback, grades) || overlap(feedback, self.gradebook.as_ref()) {
            Some("--feedback must be a folder or zip of its own, without --gradebook and --grades")
        } else if overlap(grades, self.gradebook.as_ref()) || overlap(grades, Some(&self.file)) {
            Some("--grades must be another file than --gradebook, and beside the hand-ins")
        } else if grades.is_some_and(|file| !has_place(file)) {
            Some("--grades must be a file in a folder that exists")
        } else if feedback.is_some_and(|file| is_zipped(file) && !has_place(file)) {
            Some("the zip of --feedback must be in a folder that exists")
        } else {
            None
        }
    }

    fn why_no_folder(&self) -> String {
        let shown = visible::line(&self.file.to_string_lossy());
        match self.file.metadata() {
            Err(error) if self.file != Path::new("-") => format!("{shown} cannot be read: {error}; check the path"),
            _ if is_zip(&self.file) => format!("{shown} is a zip; pass --platform, or unpack it and pass the folder"),
            _ if is_archive(&self.file) => format!("{shown} is an archive; unpack it, and pass the folder"),
            _ if self.platform.is_some() => format!("{shown} is a single file, but --platform needs a zip or a folder"),
            _ if self.pattern.is_some() => format!("{shown} is a single file, but --pattern needs a folder"),
            _ if self.feedback.is_some() => format!("{shown} is a single file, but --feedback needs a folder"),
            _ => format!("{shown} is a single file, so pass --user <ID>"),
        }
    }

    /// The body for the files on the command line. The error is a whole message.
    fn body_of_files(&self, extensions: &Extensions) -> Result<String, String> {
        let file = &self.file;
        if self.problem.is_some() {
            let further = source_file::further_files(file, &self.further)?;
            let text = source_file::read_text(file)?;
            return self.template().body(file, &text, further.as_ref(), self.user.as_deref(), extensions);
        }
        let shown = file.display();
        let bytes = source_file::read(file).map_err(|error| format!("{shown} cannot be read: {error}"))?;
        let text = String::from_utf8(bytes).map_err(|_| {
            format!("{shown} cannot be read: a body must be UTF-8; for a program, pass --problem and --user")
        })?;
        let is_source = language_of(file, extensions).is_some()
            && !text.trim_start_matches('\u{feff}').trim_start().starts_with('{');
        if is_source { Err(format!("{shown} is a program: pass --problem and --user")) } else { Ok(text) }
    }

    /// Names the options or the paths in the body, whichever the user has written.
    pub(super) fn refusal(&self, problems: &[InvalidField]) -> CommandOutput {
        let line = |InvalidField { path, rule }: &InvalidField| match path.as_str() {
            _ if self.problem.is_none() => format!("{path} {rule}"),
            "$.source" | "$.source_path" => format!("{} {rule}", self.file.display()),
            "$.files" => format!("the further files {rule}"),
            "$.options" => format!("--option {rule}"),
            _ => describe(&[InvalidField::new(path.replace("_id", "").replace("scope.", ""), rule)]),
        };
        let text = problems.iter().map(line).collect::<Vec<_>>().join("\n");
        CommandOutput { json: json!({ "refused": problems }), text, is_done: false }
    }
}

pub(super) async fn submit(session: Session<'_>, arguments: &Arguments) -> Outcome<CommandOutput> {
    if is_archive(&arguments.file) && arguments.language.is_none() {
        return Ok(refused(arguments.why_no_folder()));
    }
    let extensions = again(async || from_file::extensions(session.pool).await).await?;
    let body = match arguments.body_of_files(&extensions) {
        Ok(body) => body,
        Err(why) => return Ok(refused(why)),
    };
    let key = arguments.key.clone().unwrap_or_else(|| Uuid::now_v7().to_string());
    let stored = match read_submission(&body, &key, &lanes::names(session).await?) {
        Ok(new) => operate_again(async || submit::submit(session, &new).await).await,
        Err(problems) => Err(OperationError::Invalid(problems)),
    };
    let receipt = match stored {
        Err(OperationError::Invalid(problems)) => return Ok(arguments.refusal(&problems)),
        other => other?,
    };
    for warning in &receipt.warnings {
        err!("warning: {} {}", warning.path, warning.message);
    }
    let kind = if receipt.mode == Mode::Shadow { "shadow submission" } else { "submission" };
    let text =
        format!("{kind} {}{}", receipt.id, if receipt.replayed { ", created earlier with this key" } else { "" });
    let mut output = CommandOutput::of(&receipt, text, true);
    if arguments.wait {
        add_outcome(session, &wait(session, receipt.id.0).await?, &mut output).await?;
    }
    Ok(output)
}

/// Returns once only an operator can change the submission further.
pub(super) async fn wait(Session { pool, tenant, .. }: Session<'_>, id: Uuid) -> Outcome<Journey> {
    err!("Waiting for the verdict of submission {id}. Ctrl-C ends only the wait.");
    let journey = async || journey::journey(pool, tenant, id).await?.ok_or(OperationError::NotFound("submission"));
    let poll = async || match live_status::read(pool, id).await? {
        Some((_, status)) if !status.is_final() && status.state != State::Parked => Ok(None),
        _ => journey().await.map(Some),
    };
    let explain = async || {
        let status = current_status(&journey().await?);
        Ok(format!("Submission {id} is held by {}. {}", status.holder, status.next))
    };
    waiting::until_explained(poll, explain).await
}

pub(super) async fn add_outcome(session: Session<'_>, journey: &Journey, output: &mut CommandOutput) -> Outcome<()> {
    let row = &journey.submission;
    output.json["state"] = json!(row.state);
    output.json["verdict"] = json!(row.verdict);
    let Some(verdict) = row.verdict.as_ref().filter(|_| row.state == State::Judged) else {
        output.text += &format!("\n{}, held by {}", row.state, current_status(journey).holder);
        details::add_checker_failure(journey.checker_failure().as_ref(), output);
        output.is_done = false;
        return Ok(());
    };
    output.text += &format!("\nverdict: {verdict}");
    if let Some(groups) = &row.group_scores {
        output.text += &format!("\nscore: {}", super::scores::by_group(groups));
        output.json["score"] = json!(row.score);
        output.json["max_score"] = json!(row.max_score);
        output.json["groups"] = json!(groups);
    }
    details::add(session, journey, output).await
}
