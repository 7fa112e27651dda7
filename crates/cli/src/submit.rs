//! `submissions submit`: creates a submission from a source file or a JSON body, and can wait for its verdict.

use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use clap::Args;
use judge_relay_base::visible;
use judge_relay_operations::events::{Details, name_cases};
use judge_relay_operations::languages::decode_source;
use judge_relay_operations::submissions::body::read_submission;
use judge_relay_operations::submissions::current_status::current_status;
use judge_relay_operations::submissions::submit::{self, Receipt};
use judge_relay_operations::{InvalidField, OperationError, Outcome, Session, lanes};
use judge_relay_protocol::problem::language_of_extension;
use judge_relay_protocol::submission::State;
use judge_relay_store::live_status;
use judge_relay_store::reports::{self, Journey};
use judge_relay_store::submissions::{self, Mode};
use serde_json::{Map, Value, json};
use uuid::Uuid;

use super::operation::{CommandOutput, again, operate_again, refused, table};
use super::refusal::describe;

const POLL: Duration = Duration::from_millis(100);
/// After so long, `--wait` says once what the submission waits for.
const EXPLAIN_AFTER: Duration = Duration::from_secs(15);

#[derive(Args)]
pub(super) struct Arguments {
    /// The source of the program, or without --problem the body that the API takes; - reads standard input.
    file: PathBuf,
    /// The uploaded problem that the program is for.
    #[arg(long, value_name = "ID", requires = "user")]
    problem: Option<String>,
    /// Whose program it is.
    #[arg(long, value_name = "ID", requires = "problem")]
    user: Option<String>,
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
    /// Wait for the verdict and print it. Any verdict exits with 0; a parked or cancelled submission with 1.
    #[arg(long)]
    wait: bool,
}

/// Booleans and whole numbers keep their type: `o2=false` must not be a text.
fn parse_option(text: &str) -> Result<(String, Value), &'static str> {
    let (name, value) = text.split_once('=').ok_or("must be NAME=VALUE")?;
    let typed = value.parse::<Value>().ok().filter(|value| value.is_boolean() || value.is_i64());
    Ok((name.to_owned(), typed.unwrap_or_else(|| value.into())))
}

fn language_of(file: &Path) -> Option<&'static str> {
    let extension = file.extension()?.to_str()?;
    language_of_extension(extension).or(extension.eq_ignore_ascii_case("txt").then_some("plaintext"))
}

/// The name of the file, if the source declares a class of that name.
fn java_class<'a>(file: &'a Path, source: &str) -> Option<&'a str> {
    let name = file.file_stem()?.to_str()?;
    let words: Vec<&str> = source.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|w| !w.is_empty()).collect();
    words.windows(2).any(|pair| pair == ["class", name]).then_some(name)
}

impl Arguments {
    /// A file in UTF-8 stays as it is. A source in another encoding is converted, as in an upload.
    fn text(&self) -> io::Result<String> {
        let mut bytes = Vec::new();
        if self.file == Path::new("-") {
            io::stdin().read_to_end(&mut bytes)?;
        } else {
            bytes = std::fs::read(&self.file)?;
        }
        match String::from_utf8(bytes) {
            Ok(text) => Ok(text),
            Err(error) if self.problem.is_some() => Ok(decode_source(error.as_bytes())),
            Err(_) => Err(io::Error::other("a body must be UTF-8; for a program, pass --problem and --user")),
        }
    }

    /// The body that the API would get.
    fn body(&self) -> Result<String, String> {
        let (file, shown) = (&*self.file, self.file.display());
        let text = self.text().map_err(|error| format!("{shown} cannot be read: {error}"))?;
        if self.problem.is_none() {
            let is_source =
                language_of(file).is_some() && !text.trim_start_matches('\u{feff}').trim_start().starts_with('{');
            return if is_source { Err(format!("{shown} is a program: pass --problem and --user")) } else { Ok(text) };
        }
        let language = self.language.as_deref().or_else(|| language_of(file));
        let language =
            language.ok_or_else(|| format!("the name {shown} does not tell the language: pass --language"))?;
        let mut options: Map<String, Value> = self.option.iter().cloned().collect();
        if let Some(class) = java_class(file, &text).filter(|_| language.eq_ignore_ascii_case("java")) {
            options.entry("className").or_insert(class.into());
        }
        let has_scope = self.contest.is_some() || self.course.is_some();
        let scope = has_scope.then(|| json!({"contest": self.contest, "course": self.course}));
        let body = json!({
            "problem_id": self.problem, "user_id": self.user, "language": language, "source": text, "options": options, "scope": scope,
        });
        Ok(body.to_string())
    }

    /// Names the options or the paths in the body, whichever the user has written.
    fn refusal(&self, problems: &[InvalidField]) -> CommandOutput {
        let line = |InvalidField { path, rule }: &InvalidField| match path.as_str() {
            _ if self.problem.is_none() => format!("{path} {rule}"),
            "$.source" => format!("{} {rule}", self.file.display()),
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
    let body = match arguments.body() {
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
        add_outcome(session, &wait(session, &receipt).await?, &mut output).await?;
    }
    Ok(output)
}

/// Returns once only an operator can change the submission further.
async fn wait(Session { pool, tenant, .. }: Session<'_>, receipt: &Receipt) -> Outcome<Journey> {
    let id = receipt.id.0;
    let journey = async || {
        again(async || reports::journey(pool, tenant, id).await).await?.ok_or(OperationError::NotFound("submission"))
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

async fn add_outcome(session: Session<'_>, journey: &Journey, output: &mut CommandOutput) -> Outcome<()> {
    let row = &journey.submission;
    output.json["state"] = json!(row.state);
    output.json["verdict"] = json!(row.verdict);
    let Some(verdict) = row.verdict.as_ref().filter(|_| row.state == State::Judged) else {
        output.text += &format!("\n{}, held by {}", row.state, current_status(journey).holder);
        output.is_done = false;
        return Ok(());
    };
    let report = match &journey.report {
        Some(stored) => again(async || reports::report(session.pool, stored.id).await).await?,
        None => None,
    };
    let mut details = Details::of(&report.unwrap_or_default());
    name_cases(&mut details.cases, journey);
    output.text += &format!("\nverdict: {verdict}");
    if let Some(groups) = &row.group_scores {
        output.text += &format!("\nscore: {}", super::scores::by_group(groups));
        output.json["score"] = json!(row.score);
        output.json["max_score"] = json!(row.max_score);
        output.json["groups"] = json!(groups);
    }
    if let Some(message) = details.compile_message.as_deref().filter(|message| !message.trim().is_empty()) {
        output.text += &format!("\n\n{}", message.trim_end());
    }
    if !verdict.as_str().starts_with("compile_") {
        output.text += &format!("\n\n{}", cases(&details));
    }
    output.json["cases"] = json!(details.cases);
    output.json["compile_message"] = json!(details.compile_message);
    Ok(())
}

fn cases(details: &Details) -> String {
    let figure = |number: &Option<serde_json::Number>, unit: f64| {
        number.as_ref().and_then(|number| number.as_f64()).map(|n| (n / unit).ceil().to_string()).unwrap_or_default()
    };
    let rows = details.cases.iter().enumerate().map(|(at, case)| {
        vec![
            case.name.clone().unwrap_or_else(|| (at + 1).to_string()),
            case.kind.clone().unwrap_or_default(),
            figure(&case.time, 1.0),
            figure(&case.memory, 1024.0),
            case.extra_message.clone().unwrap_or_default(),
        ]
    });
    table(&["case", "result", "ms", "KiB", ""], &rows.collect::<Vec<_>>())
}
