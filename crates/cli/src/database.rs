//! `database`: says whether the database is the original or a copy.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use judge_relay_operations::recovery::copies::{self, Stopped};
use judge_relay_operations::{Outcome, Session};
use serde_json::json;

use super::confirmation::Confirmation;
use super::operation::{self, CommandOutput, Operation};

/// The arguments of the command.
#[derive(Args)]
#[command(after_help = operation::HELP)]
pub struct Arguments {
    #[command(flatten)]
    operation: Operation,
    /// The reason to record in the audit log.
    #[arg(long, global = true)]
    reason: Option<String>,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Declare that this is the real database.
    ///
    /// Replicas that are waiting because their BASE_URL is new are then allowed to send its jobs and webhooks.
    Original,
    /// Declare that this database is a copy.
    ///
    /// This command disables the webhook endpoints, pauses the rejudge batches and cancels the open submissions of all
    /// tenants. Run it before you first start the service on the copy. It's rejected while any replicas are using the
    /// database.
    Copy(Confirmation),
}

/// Runs the subcommand.
pub(super) fn database(arguments: &Arguments) -> ExitCode {
    let reason = arguments.reason.as_deref();
    arguments.operation.operate_for_any_tenant(async |session| match arguments.verb {
        Verb::Original => original(session, reason).await,
        Verb::Copy(confirmation) if confirmation.is_given() => copy(session, reason).await,
        Verb::Copy(confirmation) => Ok(confirmation.ask(preview_copy(session).await?)),
    })
}

async fn original(session: Session<'_>, reason: Option<&str>) -> Outcome<CommandOutput> {
    let hosts = copies::declare_original(session.pool, session.by, reason).await?;
    let effect = match hosts.is_empty() {
        true => "The next replica that starts will send jobs and webhooks, even if its BASE_URL is new.".to_owned(),
        false => format!("Jobs and webhooks continue on {}.", hosts.join(", ")),
    };
    Ok(CommandOutput::of(&json!({ "waiting_hosts": hosts }), format!("This database is the original.\n{effect}"), true))
}

async fn preview_copy(session: Session<'_>) -> Outcome<CommandOutput> {
    let affected = copies::preview_copy(session.pool).await?;
    let Stopped { disabled_endpoints, paused_batches, cancelled_submissions } = affected;
    let text = format!(
        "This database would be declared a copy, for all tenants.\nwebhook endpoints to disable: {disabled_endpoints}\n\
         rejudge batches to pause:     {paused_batches}\nsubmissions to cancel:        {cancelled_submissions}"
    );
    let mut output = CommandOutput::of(&affected, text, true);
    output.json["dry_run"] = true.into();
    Ok(output)
}

async fn copy(session: Session<'_>, reason: Option<&str>) -> Outcome<CommandOutput> {
    let stopped = copies::declare_copy(session.pool, session.by, reason).await?;
    let Stopped { disabled_endpoints, paused_batches, cancelled_submissions } = stopped;
    let text = format!(
        "This database is a copy.\nwebhook endpoints disabled: {disabled_endpoints}\nrejudge batches paused:     {paused_batches}\n\
         submissions cancelled:      {cancelled_submissions}\nThe endpoints keep the original's URLs and secrets; do not enable them."
    );
    Ok(CommandOutput::of(&stopped, text, true))
}
