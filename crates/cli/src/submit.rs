//! `submissions submit`: creates a submission from source files or a JSON body, and can wait for its verdict.

use std::path::{Path, PathBuf};

use clap::Args;
use clap::error::ErrorKind;
use judge_relay_base::visible;
use judge_relay_grading::download::file_types::{Extensions, has_zip_extension, is_archive};
use judge_relay_grading::download::outer_folders::OuterFolder;
use judge_relay_grading::download::platforms::Platform;
use judge_relay_grading::feedback::is_zipped;
use judge_relay_grading::hand_ins::pattern::Pattern;
use judge_relay_grading::output_file::{are_separate, has_place};
use judge_relay_grading_operations::Origin;
use judge_relay_judging::encoding::Encoding;
use judge_relay_operations::delivery::submissions::from_file::{Template, language_of, parse_option};
use judge_relay_operations::reports::submissions::SubmissionAnswer;
use judge_relay_operations::{InvalidField, OperationError, Outcome};
use judge_relay_protocol::submission::State;
use judge_relay_store::delivery::submissions::Mode;
use serde_json::{Value, json};
use uuid::Uuid;

use super::backend::Backend;
use super::operation::{CommandOutput, operate_again, refused};
use super::refusal::describe;
use super::submit_folder::policy::PolicyOptions;
use super::{details, source_file, waiting};

#[derive(Args)]
pub(super) struct Arguments {
    /// The program's source file or, without --problem, an API request body. Use `-` for standard input.
    ///
    /// With --problem, you can also pass a folder that contains one file, subfolder or zip per user, each named after
    /// the user's ID. The command then submits any new or changed programs, waits for their verdicts and prints the
    /// results. A zip of such a folder works too, and so does a download from Moodle, Canvas or Blackboard.
    pub(super) file: PathBuf,
    /// The program's additional files, such as modules, headers and data. FILE is then the main file.
    #[arg(value_name = "FURTHER_FILE", requires = "user")]
    further: Vec<PathBuf>,
    /// The uploaded problem that the program solves.
    #[arg(long, value_name = "ID")]
    problem: Option<String>,
    /// The user who wrote the program. Required with --problem, unless you're submitting a folder.
    #[arg(long, value_name = "ID", requires = "problem")]
    user: Option<String>,
    /// Treat FILE as a download from this learning platform. It can be zipped or unpacked, and it can be anonymous.
    ///
    /// The command identifies users by the paths in the download and prints a grade for each hand-in. The exit code is
    /// 1 if a hand-in doesn't get a grade or if its grade might be too low.
    #[arg(long, value_enum, ignore_case = true, requires = "problem", conflicts_with = "user")]
    pub(super) platform: Option<Platform>,
    /// What the outer folder of a plain zip is. Required if it could be either.
    #[arg(long, value_enum, value_name = "KIND", requires = "problem", conflicts_with_all = ["user", "platform", "pattern"])]
    pub(super) outer_folder: Option<OuterFolder>,
    /// Moodle's grading worksheet or a gradebook export from Canvas. The command doesn't modify this file.
    #[arg(long, value_name = "FILE", requires_all = ["platform", "grades"])]
    pub(super) gradebook: Option<PathBuf>,
    /// Write a copy of --gradebook to this file, with each hand-in's grade filled in. You can then import it into the
    /// platform.
    #[arg(long, value_name = "FILE", requires = "gradebook")]
    pub(super) grades: Option<PathBuf>,
    /// The column of --gradebook to put the grades in. For Canvas, this defaults to the column with the same name as
    /// the problem.
    #[arg(long, value_name = "NAME", requires = "gradebook")]
    pub(super) column: Option<String>,
    #[command(flatten)]
    pub(super) policy: PolicyOptions,
    /// Whether a name that's stored with another Moodle participant number is the same student, as in a resit.
    #[arg(long, value_name = "BOOL", requires = "problem", conflicts_with = "user")]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    pub(super) same_students: Option<bool>,
    /// When submitting a folder, whether a hand-in that a later one has replaced takes its place again.
    #[arg(long, value_name = "BOOL", requires = "problem", conflicts_with = "user")]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    pub(super) replace_hand_ins: Option<bool>,
    /// When submitting a folder, confirm that the notebooks and archives that weren't read aren't the students'
    /// programs.
    #[arg(long, requires = "problem", conflicts_with = "user")]
    pub(super) ignore_unread_files: bool,
    /// When submitting a folder, confirm that the problem is right although it isn't proven. This releases the withheld
    /// grades.
    #[arg(long, requires = "problem", conflicts_with = "user")]
    pub(super) write_zeros: bool,
    /// When submitting a folder, first rejudge the submissions in the course or contest that were judged with an older
    /// version of the problem.
    ///
    /// Verdicts that you left out of a comparison with the current version aren't rejudged.
    #[arg(long, requires = "problem", conflicts_with = "user")]
    pub(super) rejudge: bool,
    /// When submitting a folder, use this regular expression to select the programs and capture the user. It must match
    /// a program's whole path.
    ///
    /// For example, you could use `(?<user>[^/]+)/solution\.py`. To capture the user's display name as well, add a
    /// group called `name`. The main file is chosen from the programs that match. The exit code is 1 if a hand-in
    /// doesn't get a grade or if its grade might be too low. This option overrides the pattern that --platform uses.
    /// For each platform's pattern, see docs/reference/hand-ins.md.
    #[arg(long, value_name = "REGEX", requires = "problem", conflicts_with = "user", value_parser = Pattern::parse)]
    pub(super) pattern: Option<Pattern>,
    /// When submitting a folder, write a text file for each hand-in to this separate folder or zip, using the hand-in's
    /// own path.
    ///
    /// Each text file contains the name of the main file, the points, the compiler's message and the public cases. To
    /// create a zip that you can upload to Moodle or Canvas, use a name that ends in .zip.
    #[arg(long, value_name = "FOLDER_OR_ZIP", requires = "problem", conflicts_with = "user")]
    pub(super) feedback: Option<PathBuf>,
    /// The encoding of any files that aren't valid UTF-8, such as gbk or windows-1252. It also applies to the gradebook
    /// and to the file names in zips.
    #[arg(long, requires = "problem")]
    pub(super) encoding: Option<Encoding>,
    /// The program's language. By default, it's detected from the file extension.
    #[arg(long, requires = "problem")]
    language: Option<String>,
    /// A language option, such as version=c++20. You can specify more than one. For Java, className defaults to the
    /// file's name if the source contains a class with that name.
    #[arg(long, value_name = "NAME=VALUE", requires = "problem", value_parser = parse_option)]
    option: Vec<(String, Value)>,
    /// The contest that the submission counts toward.
    #[arg(long, value_name = "ID", requires = "problem")]
    contest: Option<String>,
    /// The course that the submission counts toward.
    #[arg(long, value_name = "ID", requires = "problem")]
    course: Option<String>,
    /// The idempotency key. Using the same key and content again always returns the original submission. Defaults to a
    /// random key.
    #[arg(long)]
    key: Option<String>,
    /// Wait for the verdict and print it, along with the cases and the reason for each failure. The exit code is 0 for
    /// any verdict, or 1 if the submission is parked or canceled.
    #[arg(long)]
    wait: bool,
}

impl Arguments {
    /// Whether FILE has the programs of many users.
    pub(super) fn has_hand_ins(&self) -> bool {
        let is_for_class = self.has_pattern() || (self.problem.is_some() && self.user.is_none());
        self.file.is_dir() || (is_for_class && has_zip_extension(&self.file) && self.file.is_file())
    }

    pub(super) fn origin(&self) -> Origin {
        match self.platform {
            Some(platform) => Origin::Platform(platform),
            None if self.pattern.is_none() && self.file.is_file() => Origin::AnyPlatform,
            None => Origin::Teacher,
        }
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
            _ if has_zip_extension(&self.file) => {
                format!("{shown} is a zip; to grade a whole class, pass --problem without --user")
            }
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
            let further = source_file::further_files(file, &self.further, self.encoding)?;
            let text = source_file::read_text(file, self.encoding)?;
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

pub(super) async fn submit(backend: Backend<'_>, arguments: &Arguments) -> Outcome<CommandOutput> {
    if is_archive(&arguments.file) && arguments.language.is_none() {
        return Ok(refused(arguments.why_no_folder()));
    }
    let extensions = operate_again(async || backend.languages().await).await?.into_extensions();
    let body = match arguments.body_of_files(&extensions) {
        Ok(body) => body,
        Err(why) => return Ok(refused(why)),
    };
    let receipt = match backend.submit(&body, arguments.key.as_deref()).await {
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
        add_outcome(&wait(backend, receipt.id.0).await?, &mut output);
    }
    Ok(output)
}

/// Returns once only an operator can change the submission further.
pub(super) async fn wait(backend: Backend<'_>, id: Uuid) -> Outcome<SubmissionAnswer> {
    err!("Waiting for the verdict of submission {id}. Ctrl-C ends only the wait.");
    let poll = async || if backend.has_settled(id).await? { backend.submission(id).await.map(Some) } else { Ok(None) };
    let explain = async || {
        let status = backend.submission(id).await?.place;
        Ok(format!("Submission {id} is held by {}. {}", status.holder, status.next))
    };
    waiting::until_explained(poll, explain).await
}

pub(super) fn add_outcome(submission: &SubmissionAnswer, output: &mut CommandOutput) {
    let row = &submission.summary;
    output.json["state"] = json!(row.state);
    output.json["verdict"] = json!(row.verdict);
    let Some(verdict) = row.verdict.as_ref().filter(|_| row.state == State::Judged) else {
        output.text += &format!("\n{}, held by {}", row.state, submission.place.holder);
        details::add_checker_failure(submission.checker_failure.as_ref(), output);
        output.is_done = false;
        return;
    };
    output.text += &format!("\nverdict: {verdict}");
    if let Some(groups) = &row.groups {
        output.text += &format!("\nscore: {}", super::scores::by_group(groups));
        output.json["score"] = json!(row.score);
        output.json["max_score"] = json!(row.max_score);
        output.json["groups"] = json!(groups);
    }
    details::add(submission, output);
}
