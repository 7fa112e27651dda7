//! `run`: runs a program through the service, and prints what it did.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use judge_relay_grading::download::file_types::Extensions;
use judge_relay_operations::delivery::languages::LanguageNames;
use judge_relay_operations::delivery::submissions::from_file;
use judge_relay_operations::problems::runs::{self, Run, RunInput, StartRun};
use judge_relay_operations::reports::plain_text::text_of_details;
use judge_relay_operations::{InvalidField, OperationError, Outcome, Session};
use serde_json::Value;
use uuid::Uuid;

use super::operation::{CommandOutput, Operation, refused, table};
use super::source_file::read_text;
use super::{details, source_file, waiting};

const HELP: &str = "Needs a running replica with `judge-relay judger`. A run counts nowhere and has no events.\n\n\
    Exit codes: 0 any verdict, 1 the run was refused or has failed, 2 invalid command line.";

/// The arguments of the command.
#[derive(Args)]
#[command(after_help = HELP)]
pub struct Arguments {
    /// The source of the program, or the file at which it starts; - reads standard input.
    file: PathBuf,
    /// The program's further files, such as modules, headers and data.
    #[arg(value_name = "FURTHER_FILE")]
    further: Vec<PathBuf>,
    /// A file with the input of one case; - reads standard input. May be given up to 10 times.
    #[arg(long, value_name = "FILE")]
    input: Vec<PathBuf>,
    /// A file with the expected output. Give none, or one for each --input.
    #[arg(long, value_name = "FILE", requires = "input")]
    expected: Vec<PathBuf>,
    /// An uploaded problem, for its limits, and without --input for its samples.
    #[arg(long, value_name = "ID")]
    problem: Option<String>,
    /// The number of a sample, or of any case of an open problem. May be given up to 10 times.
    #[arg(long, value_name = "NUMBER", requires = "problem", conflicts_with = "input")]
    case: Vec<usize>,
    /// Keep the line ends and the byte order mark of the inputs. By default they are converted as in an upload.
    #[arg(long)]
    keep_bytes: bool,
    /// The program's language. By default it follows from the file's extension.
    #[arg(long)]
    language: Option<String>,
    /// An option of the language, such as version=c++20; may be repeated.
    #[arg(long, value_name = "NAME=VALUE", value_parser = from_file::parse_option)]
    option: Vec<(String, Value)>,
    /// The CPU time for each case, 200 to 10000. By default the problem's, or 2000.
    #[arg(long, value_name = "MS")]
    time_limit_ms: Option<i32>,
    /// The memory, 4 to 1024. By default the problem's, or 256.
    #[arg(long, value_name = "MIB")]
    memory_limit_mib: Option<i32>,
    #[command(flatten)]
    operation: Operation,
}

impl Arguments {
    /// The error is a whole message.
    fn to_command(&self, extensions: &Extensions) -> Result<StartRun, String> {
        if !self.expected.is_empty() && self.expected.len() != self.input.len() {
            return Err("give one --expected for each --input, or none".to_owned());
        }
        let files = self.input.iter().chain(&self.expected).chain([&self.file]);
        if files.filter(|file| file.as_os_str() == "-").count() > 1 {
            return Err("only one file can be standard input; name the others".to_owned());
        }
        let language = from_file::language(&self.file, self.language.as_deref(), extensions)?;
        let source = read_text(&self.file)?;
        let options = from_file::options(&self.file, &source, language, &self.option);
        let further_files = source_file::further_files(&self.file, &self.further)?;
        let mut cases = Vec::new();
        for (index, file) in self.input.iter().enumerate() {
            let expected_output = self.expected.get(index).map(|file| read_text(file)).transpose()?;
            cases.push(RunInput { input: read_text(file)?, expected_output });
        }
        Ok(StartRun {
            language: language.to_owned(),
            source,
            options: serde_json::value::to_raw_value(&options).ok(),
            cases: (!cases.is_empty()).then_some(cases),
            problem_id: self.problem.clone(),
            case_numbers: (!self.case.is_empty()).then(|| self.case.clone()),
            keep_bytes: self.keep_bytes.then_some(true),
            user_id: None,
            time_limit_ms: self.time_limit_ms,
            memory_limit_mib: self.memory_limit_mib,
            source_path: further_files.as_ref().and_then(|files| files.source_path.clone()),
            files: further_files.map(|files| files.texts),
        })
    }
}

pub(super) fn run(arguments: &Arguments) -> ExitCode {
    arguments.operation.operate(async |session| {
        let command = match arguments.to_command(&from_file::extensions(session.pool).await?) {
            Ok(command) => command,
            Err(why) => return Ok(refused(why)),
        };
        let languages = LanguageNames::read(session.pool).await?;
        match runs::start(session, command.into(), &languages).await {
            Err(OperationError::Invalid(problems)) => {
                Err(OperationError::Invalid(problems.into_iter().map(by_option).collect()))
            }
            started => Ok(output(&wait(session, started?).await?)),
        }
    })
}

fn by_option(problem: InvalidField) -> InvalidField {
    let option = match problem.path.as_str() {
        "$.source" | "$.source_path" => "the program",
        "$.files" => "the further files",
        "$.cases" => "the inputs",
        "$.case_numbers" => "--case",
        "$.options" => "--option",
        "$.problem_id" => "--problem",
        _ => return problem,
    };
    InvalidField::new(option, problem.rule)
}

async fn wait(session: Session<'_>, id: Uuid) -> Outcome<Run> {
    let poll = async || Ok(Some(runs::read(session, id).await?).filter(|run| run.state.is_final()));
    let text = format!("Run {id} has not ended yet. `judge-relay status` shows whether judging is held up.");
    waiting::until_explained(poll, async || Ok(text.clone())).await
}

fn output(run: &Run) -> CommandOutput {
    let mut lines: Vec<String> = run.verdict.iter().map(|verdict| format!("verdict: {verdict}")).collect();
    if let Some(failure) = &run.failure {
        lines.push(format!("the run has failed: {}", failure.reason));
        lines.extend(failure.detail.clone());
    }
    let mut output =
        CommandOutput::of(run, lines.join("\n") + &text_of_details(&run.details, table), run.failure.is_none());
    details::add_checker_failure(run.checker_failure.as_ref(), &mut output);
    output
}
