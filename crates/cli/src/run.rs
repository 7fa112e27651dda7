//! `run`: runs a program through the service, and prints what it did.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use judge_relay_judging::encoding::Encoding;
use judge_relay_judging::languages::Extensions;
use judge_relay_operations::delivery::submissions::from_file;
use judge_relay_operations::problems::runs::{Run, RunInput, StartRun};
use judge_relay_operations::reports::plain_text::text_of_details;
use judge_relay_operations::{InvalidField, OperationError, Outcome};
use serde_json::Value;
use uuid::Uuid;

use super::backend::Backend;
use super::operation::{CommandOutput, Operation, refused, table};
use super::{details, source_file, waiting};

const HELP: &str = "\
This command needs a running replica that uses `judge-relay judger` as its judge. Runs aren't counted anywhere and \
don't produce events. It also works with JUDGE_RELAY_URL and JUDGE_RELAY_TOKEN instead of the database.

Exit codes: 0 for any verdict, 1 if the run was rejected or failed, 2 if the command line is invalid.";

/// The arguments of the command.
#[derive(Args)]
#[command(after_help = HELP)]
pub struct Arguments {
    /// The program's source file, or its main file if it has several. Use `-` for standard input.
    file: PathBuf,
    /// The program's additional files, such as modules, headers and data.
    #[arg(value_name = "FURTHER_FILE")]
    further: Vec<PathBuf>,
    /// A file that contains the input for one case, or `-` for standard input. You can use this option up to 10 times.
    #[arg(long, value_name = "FILE")]
    input: Vec<PathBuf>,
    /// A file that contains the expected output. If you use this option, specify it once for each --input.
    #[arg(long, value_name = "FILE", requires = "input")]
    expected: Vec<PathBuf>,
    /// Use this uploaded problem's limits. Without --input, the program also runs on the problem's samples.
    #[arg(long, value_name = "ID")]
    problem: Option<String>,
    /// The number of the sample to run. If the problem's data is open, you can choose any of its cases. You can use
    /// this option up to 10 times.
    #[arg(long, value_name = "NUMBER", requires = "problem", conflicts_with = "input")]
    case: Vec<usize>,
    /// Keep the line endings and byte order mark in the input files. By default, they're converted just as they are in
    /// an upload.
    #[arg(long)]
    keep_bytes: bool,
    /// The encoding of any files that aren't valid UTF-8, such as gbk or windows-1252.
    #[arg(long)]
    encoding: Option<Encoding>,
    /// The program's language. By default, it's detected from the file extension.
    #[arg(long)]
    language: Option<String>,
    /// A language option, such as version=c++20. You can specify more than one.
    #[arg(long, value_name = "NAME=VALUE", value_parser = from_file::parse_option)]
    option: Vec<(String, Value)>,
    /// The CPU time limit per case, from 200 to 10000. Defaults to the problem's limit, or 2000 without a problem.
    #[arg(long, value_name = "MS")]
    time_limit_ms: Option<i32>,
    /// The memory limit, from 4 to 1024. Defaults to the problem's limit, or 256 without a problem.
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
        let read_text = |file: &PathBuf| source_file::read_text(file, self.encoding);
        let source = read_text(&self.file)?;
        let options = from_file::options(&self.file, &source, language, &self.option);
        let further_files = source_file::further_files(&self.file, &self.further, self.encoding)?;
        let mut cases = Vec::new();
        for (index, file) in self.input.iter().enumerate() {
            let expected_output = self.expected.get(index).map(read_text).transpose()?;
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
    arguments.operation.operate_anywhere(async |backend| {
        let command = match arguments.to_command(&backend.languages().await?.into_extensions()) {
            Ok(command) => command,
            Err(why) => return Ok(refused(why)),
        };
        match backend.start_run(command).await {
            Err(OperationError::Invalid(problems)) => {
                Err(OperationError::Invalid(problems.into_iter().map(by_option).collect()))
            }
            started => Ok(output(&wait(backend, started?).await?)),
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

async fn wait(backend: Backend<'_>, id: Uuid) -> Outcome<Run> {
    let poll = async || Ok(Some(backend.poll_run(id).await?).filter(|run| run.state.is_final()));
    let text = format!("Run {id} has not ended yet. `judge-relay status` shows whether judging is held up.");
    waiting::until_explained(poll, async || Ok(text.clone())).await
}

fn output(run: &Run) -> CommandOutput {
    let mut lines: Vec<String> = run.verdict.iter().map(|verdict| format!("verdict: {verdict}")).collect();
    if let Some(failure) = &run.failure {
        lines.push(format!("the run has failed: {}", failure.reason));
        lines.extend(failure.detail.clone());
    }
    let mut output = CommandOutput::of(
        &run.clone().without_details(),
        lines.join("\n") + &text_of_details(&run.details, table),
        run.failure.is_none(),
    );
    details::add_checker_failure(run.checker_failure.as_ref(), &mut output);
    output
}
