//! `problems case`, `download`, `set` and `delete`.

use std::path::{Path, PathBuf};

use clap::Args;
use judge_relay_base::visible;
use judge_relay_judging::problem::case_title;
use judge_relay_operations::common::shell;
use judge_relay_operations::problems::cases::CaseFile;
use judge_relay_operations::problems::download;
use judge_relay_operations::problems::manage::{DeletionPreview, SetLimits};
use judge_relay_operations::problems::report::ProblemReport;
use judge_relay_operations::{OperationError, Outcome};
use serde_json::json;

use super::VersionArguments;
use crate::backend::Backend;
use crate::conditions;
use crate::confirmation::Confirmation;
use crate::operation::{CommandOutput, refused};
use crate::output::write_new;

#[derive(Args)]
pub(super) struct LimitArguments {
    /// The problem's ID.
    id: String,
    /// The CPU time limit per case, from 200 to 60000.
    #[arg(long, value_name = "MS")]
    time_limit_ms: Option<i32>,
    /// The memory limit, from 4 to 2048.
    #[arg(long, value_name = "MIB")]
    memory_limit_mib: Option<i32>,
    /// The output limit, from 4 to 128.
    #[arg(long, value_name = "MIB")]
    output_limit_mib: Option<i32>,
    /// Time limit multipliers by language, such as java=2,python=3.5. This list replaces all existing multipliers. Pass
    /// an empty string to remove them.
    #[arg(long, value_name = "FACTORS")]
    time_factors: Option<String>,
}

pub(super) async fn set(backend: Backend<'_>, arguments: &LimitArguments) -> Outcome<CommandOutput> {
    let command = SetLimits {
        time_limit_ms: arguments.time_limit_ms,
        memory_limit_mib: arguments.memory_limit_mib,
        output_limit_mib: arguments.output_limit_mib,
        time_factors: arguments.time_factors.clone(),
    };
    super::upload::output(backend, backend.set_limits(&arguments.id, command).await)
}

pub(super) async fn case(backend: Backend<'_>, of: &VersionArguments, case: &str) -> Outcome<CommandOutput> {
    let ProblemReport { shown, cases: names, .. } = backend.problem(&of.id, of.number).await?;
    let numbered = case.parse().ok().filter(|number| (1..=names.len()).contains(number));
    let named = || names.iter().position(|name| name == case).map(|index| index + 1);
    let number = numbered.or_else(named).ok_or(OperationError::NotFound("case"))?;
    let case = backend.case(&of.id, shown.version, number).await?;
    let title = format!("Case {} of version {}", visible::line(&case_title(number, Some(&case.name))), case.version);
    let download = shell::command_on(&format!("problems download --number {}", case.version), &of.id, backend.tenant());
    let text =
        [title, file_text("input", &case.input, &download), file_text("answer", &case.answer, &download)].join("\n\n");
    Ok(CommandOutput::of(&case, text, true))
}

fn file_text(title: &str, file: &CaseFile, download: &str) -> String {
    let rest = if file.truncated { format!("\n… `{download}` gives the rest.") } else { String::new() };
    format!("{title} ({} bytes):\n{}{rest}", file.bytes, file.text.strip_suffix('\n').unwrap_or(&file.text))
}

pub(super) async fn download(
    backend: Backend<'_>,
    of: &VersionArguments,
    path: Option<&Path>,
) -> Outcome<CommandOutput> {
    let number = backend.problem(&of.id, of.number).await?.shown.version;
    let path = path.map_or_else(|| download::file_name(&of.id, number).into(), PathBuf::from);
    let shown = path.display().to_string();
    Ok(match write_new(&path, backend.problem_zip(&of.id, number).await?) {
        Ok(bytes) => {
            let text = format!("Wrote version {number} to {}.", visible::line(&shown));
            CommandOutput::of(&json!({"version": number, "path": shown, "bytes": bytes}), text, true)
        }
        Err(error) => refused(format!("{shown} cannot be written: {error}; name another file")),
    })
}

pub(super) async fn delete(backend: Backend<'_>, id: &str, confirmation: Confirmation) -> Outcome<CommandOutput> {
    if !confirmation.is_given() {
        let DeletionPreview { versions, submissions } = backend.preview_deletion(id).await?;
        let text = format!(
            "Problem {} would be deleted with its test data.\nVersions: {versions}\nSubmissions that could no longer be \
             rejudged: {}",
            visible::line(id),
            conditions::number(submissions)
        );
        let json = json!({"dry_run": true, "problem_id": id, "versions": versions, "submissions": submissions});
        return Ok(confirmation.ask(CommandOutput::of(&json, text, true)));
    }
    let deleted = backend.delete_problem(id).await?;
    let text = format!("Problem {} is deleted. Its submissions keep their verdicts and scores.", visible::line(id));
    Ok(CommandOutput::of(&deleted, text, true))
}
