//! `submissions submit`: creates a submission from source files or a JSON body, and can wait for its verdict.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use clap::Args;
use clap::error::ErrorKind;
use judge_relay_base::visible;
use judge_relay_operations::delivery::lanes;
use judge_relay_operations::delivery::languages::Extensions;
use judge_relay_operations::delivery::submissions::body::read_submission;
use judge_relay_operations::delivery::submissions::submit;
use judge_relay_operations::reports::submissions::current_status::current_status;
use judge_relay_operations::{InvalidField, OperationError, Outcome, Session};
use judge_relay_protocol::problem::FurtherFiles;
use judge_relay_protocol::submission::State;
use judge_relay_store::delivery::live_status;
use judge_relay_store::delivery::submissions::{self, Mode};
use judge_relay_store::reports::journey::{self, Journey};
use serde_json::{Value, json};
use uuid::Uuid;

use super::details;
use super::operation::{CommandOutput, again, operate_again, refused};
use super::refusal::describe;
use super::source_file::{self, is_archive, language_of, parse_option};
use super::submit_folder::{Pattern, are_separate};

pub(super) const POLL: Duration = Duration::from_millis(100);
/// After so long, `--wait` says once what the submission waits for.
pub(super) const EXPLAIN_AFTER: Duration = Duration::from_secs(15);

#[derive(Args)]
pub(super) struct Arguments {
    /// The source of the program, or without --problem the body that the API takes; - reads standard input.
    ///
    /// With --problem it may be a folder with one file, subfolder or zip for each user, named by the user's id. The command
    /// then submits the programs that are new or changed, waits for their verdicts, and prints the results.
    pub(super) file: PathBuf,
    /// The further files of a program that starts at FILE, such as modules, headers and data.
    #[arg(value_name = "FURTHER_FILE", requires = "user")]
    further: Vec<PathBuf>,
    /// The uploaded problem that the program is for.
    #[arg(long, value_name = "ID")]
    pub(super) problem: Option<String>,
    /// Whose program it is. Required with --problem, except for a folder.
    #[arg(long, value_name = "ID", requires = "problem")]
    user: Option<String>,
    /// For a folder: a regular expression that selects the programs by their whole path, and captures the user.
    ///
    /// An example is `(?<user>[^/]+)/solution\.py`. A group `name` may capture the user's display name. Each matching
    /// program is a submission, with the files that it uses. The exit code is 1 if a hand-in gets no grade, or may have
    /// got too low a grade. docs/guides/results.md has the patterns for Moodle, Canvas and Blackboard.
    #[arg(long, value_name = "REGEX", requires = "problem", conflicts_with = "user", value_parser = Pattern::parse)]
    pub(super) pattern: Option<Pattern>,
    /// For a folder: write a text file for each hand-in into this other folder, under the hand-in's own path.
    ///
    /// It names each file, and has its points, the compiler's message and the public cases. Moodle takes the folder
    /// back as a zip.
    #[arg(long, value_name = "FOLDER", requires = "problem", conflicts_with = "user")]
    pub(super) feedback: Option<PathBuf>,
    /// The program's language. By default it follows from the file's extension.
    #[arg(long, requires = "problem")]
    pub(super) language: Option<String>,
    /// An option of the language, such as version=c++20; may be repeated. Java's className defaults to the file's name, if the source has that class.
    #[arg(long, value_name = "NAME=VALUE", requires = "problem", value_parser = parse_option)]
    option: Vec<(String, Value)>,
    /// The contest in which it counts.
    #[arg(long, value_name = "ID", requires = "problem")]
    pub(super) contest: Option<String>,
    /// The course in which it counts.
    #[arg(long, value_name = "ID", requires = "problem")]
    pub(super) course: Option<String>,
    /// The idempotency key. The same key with the same content always returns the same submission. By default it is random.
    #[arg(long)]
    key: Option<String>,
    /// Wait for the verdict, and print it with the cases and why they failed. Any verdict exits with 0; a parked or cancelled submission with 1.
    #[arg(long)]
    wait: bool,
}

impl Arguments {
    /// Checks the options that depend on whether the path is a folder, which clap cannot know.
    pub(super) fn check(&self) -> Result<(), clap::Error> {
        let rule = match self.file.is_dir() {
            true if self.problem.is_none() => "a folder needs --problem <ID>",
            true if self.user.is_some() || self.key.is_some() => {
                "a folder takes no --user or --key; its files give both"
            }
            true if self.feedback.as_ref().is_some_and(|feedback| !are_separate(feedback, &self.file)) => {
                "--feedback must be a folder beside the hand-ins, not within or around them"
            }
            false if self.problem.is_some() && self.user.is_none() => &self.why_no_folder(),
            _ => return Ok(()),
        };
        Err(clap::Error::raw(ErrorKind::ArgumentConflict, format!("{rule}\n")))
    }

    fn why_no_folder(&self) -> String {
        let shown = visible::line(&self.file.to_string_lossy());
        match self.file.metadata() {
            Err(error) if self.file != Path::new("-") => format!("{shown} cannot be read: {error}; check the path"),
            _ if is_archive(&self.file) => format!("{shown} is an archive; unpack it, and pass the folder"),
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
            return self.body(file, &source_file::read_text(file)?, further.as_ref(), self.user.as_deref(), extensions);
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

    /// The body that the API would get for a program. `text` is that of `file`.
    pub(super) fn body(
        &self,
        file: &Path,
        text: &str,
        further: Option<&FurtherFiles>,
        user: Option<&str>,
        extensions: &Extensions,
    ) -> Result<String, String> {
        let language = source_file::language(file, self.language.as_deref(), extensions)?;
        let options = source_file::options(file, text, language, &self.option);
        let has_scope = self.contest.is_some() || self.course.is_some();
        let scope = has_scope.then(|| json!({"contest": self.contest, "course": self.course}));
        let mut body = json!({
            "problem_id": self.problem, "user_id": user, "language": language, "source": text,
            "options": options, "scope": scope,
        });
        // The key of a hand-in follows from this text, so a program of one file must not get these fields.
        if let Some(further) = further {
            body["source_path"] = json!(further.source_path);
            body["files"] = json!(further.texts);
        }
        Ok(body.to_string())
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
    if let Some(rule) = submissions::tenant_problem(session.tenant) {
        return Ok(refused(format!("--tenant {rule}")));
    }
    if arguments.file.is_dir() {
        return super::submit_folder::submit(session, arguments).await;
    }
    if is_archive(&arguments.file) && arguments.language.is_none() {
        return Ok(refused(arguments.why_no_folder()));
    }
    let extensions = again(async || Extensions::read(session.pool).await).await?;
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
    let journey = async || {
        again(async || journey::journey(pool, tenant, id).await).await?.ok_or(OperationError::NotFound("submission"))
    };
    let mut explain_at = Some(Instant::now() + EXPLAIN_AFTER);
    while let Some((_, status)) = again(async || live_status::read(pool, id).await).await?
        && !status.is_final()
        && status.state != State::Parked
    {
        if explain_at.take_if(|at| *at <= Instant::now()).is_some() {
            let status = current_status(&journey().await?);
            err!("{}", visible::line(&format!("Submission {id} is held by {}. {}", status.holder, status.next)));
        }
        tokio::time::sleep(POLL).await;
    }
    journey().await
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
