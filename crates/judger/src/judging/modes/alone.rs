//! Runs a case in which the user's program reads an input, and writes an output.

use judge_relay_judging::job::result::Kind;

use crate::judging::cases::{CaseOutcome, CaseRun, ERROR_OUTPUT_BYTES};
use crate::judging::confirmation::Symptom;
use crate::judging::rulings::{self, Ruling};
use crate::sandbox::Descriptor::{Empty, ErrorOutput, Output, Read};
use crate::sandbox::{Command, File, SandboxError};

pub async fn run(case: &CaseRun<'_>) -> Result<CaseOutcome, SandboxError> {
    let input = case.upload_input().await?;
    let [mut run] = case.runner.run([command(case, &input)]).await?;
    let named = &case.job.spec.named_files;
    let missing_file = named.output.as_ref().filter(|_| named.are_required && run.kept_file.is_none());
    let missing_file =
        missing_file.map(|name| Ruling::new(Kind::RuntimeError, format!("the program didn't write {name}")));
    let output = run.kept_file.take().or(run.output.take());
    let output = output.ok_or_else(|| SandboxError::Failed("the answer lacks the output".to_owned()))?;
    match rulings::of_user(case.user.program, &run).or(missing_file) {
        Some(ruling) => Ok(CaseOutcome { symptom: Symptom::of_end(&run), run, output: Some(output), ruling }),
        None => case.judge_output(run, &input, output).await,
    }
}

/// Unless the named files are required, the program may use its standard input and output instead.
pub fn command<'a>(case: &'a CaseRun<'_>, input: &'a File) -> Command<'a> {
    let named = &case.job.spec.named_files;
    let standard_input = if named.are_required { Empty } else { Read(input) };
    let descriptors = vec![standard_input, Output, ErrorOutput(ERROR_OUTPUT_BYTES)];
    let mut command = case.user.command(descriptors, case.conditions.extra_time);
    command.files.extend(named.input.as_deref().map(|name| (name, input)));
    // C++'s `fstream` opens its input for writing too.
    command.may_change_files |= named.input.is_some();
    Command { kept_file: named.output.as_deref(), idle_sandboxes: case.idle_sandboxes, ..command }
}
