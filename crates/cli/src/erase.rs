//! `erase`: deletes a user's data.

use std::process::ExitCode;

use clap::Args;
use judge_relay_base::visible;
use judge_relay_operations::common::fields::parse_id;
use judge_relay_operations::upkeep::erasure::{self, EraseUser, Erasure, ErasureScope, SimilarUser};
use judge_relay_operations::{Outcome, Session};

use super::confirmation::Confirmation;
use super::operation::{CommandOutput, HELP, Operation, operate_again, table};

#[derive(Args)]
#[command(after_help = HELP)]
pub struct Arguments {
    /// The ID of the user to erase.
    #[arg(long, value_name = "ID", value_parser = parse_id)]
    user: String,
    /// Erase the user's data only in this contest.
    #[arg(long, value_name = "ID", value_parser = parse_id, conflicts_with = "course")]
    contest: Option<String>,
    /// Erase the user's data only in this course.
    #[arg(long, value_name = "ID", value_parser = parse_id)]
    course: Option<String>,
    #[command(flatten)]
    confirmation: Confirmation,
    #[command(flatten)]
    operation: Operation,
}

pub(super) fn erase(arguments: &Arguments) -> ExitCode {
    let command = EraseUser {
        user_id: arguments.user.clone(),
        contest_id: arguments.contest.clone(),
        course_id: arguments.course.clone(),
        dry_run: Some(!arguments.confirmation.is_given()),
        confirm: Some(arguments.confirmation.is_given()),
    };
    arguments.operation.operate(async |session| {
        if arguments.confirmation.is_given() {
            return finish(session, &command).await;
        }
        let preview = erasure::erase(session, command.clone().into()).await?;
        if !preview.found {
            let text = not_found_text(&command, &preview);
            return Ok(CommandOutput::of(&preview, text, arguments.confirmation.is_dry_run()));
        }
        Ok(arguments.confirmation.ask(CommandOutput::of(&preview, preview_text(&preview), true)))
    })
}

async fn finish(session: Session<'_>, command: &EraseUser) -> Outcome<CommandOutput> {
    let work = async || operate_again(async || erasure::erase(session, command.clone().into()).await).await;
    // Only the first response says what was there to begin with.
    let first = work().await?;
    let mut progress = first.clone();
    let mut deleted = first.deleted;
    let mut has_warned = false;
    while !progress.finished {
        err!("Still stored: {}.", counts(&progress));
        if let Some(warning) = progress.warning.filter(|_| !has_warned) {
            err!("{warning}");
            has_warned = true;
        }
        progress = work().await?;
        deleted += progress.deleted;
    }
    let Erasure { found, similar_users, .. } = first;
    let erasure = Erasure { found, deleted, similar_users, ..progress };
    Ok(CommandOutput::of(&erasure, final_text(command, &erasure), true))
}

fn counts(Erasure { submissions, expired, shadows_and_runs, .. }: &Erasure) -> String {
    format!("submissions: {submissions}; verdicts of expired ones: {expired}; shadows and runs: {shadows_and_runs}")
}

fn final_text(command: &EraseUser, erasure: &Erasure) -> String {
    if !erasure.found {
        return not_found_text(command, erasure);
    }
    let scope = scope_text(command);
    let deleted = erasure.deleted;
    let mut paragraphs =
        vec![visible::line(&format!("The user is erased{scope}. Deleted submissions, shadows and runs: {deleted}."))];
    paragraphs.extend(elsewhere_text(erasure));
    paragraphs.extend(namesakes_text(erasure));
    paragraphs.join("\n\n")
}

fn scope_text(command: &EraseUser) -> String {
    match (&command.contest_id, &command.course_id) {
        (Some(contest), _) => format!(" in the contest \"{contest}\""),
        (_, Some(course)) => format!(" in the course \"{course}\""),
        _ => String::new(),
    }
}

fn elsewhere_text(Erasure { other_submissions, other_scopes, .. }: &Erasure) -> Option<String> {
    let table = scopes_table(other_scopes).map(|table| format!("\n{table}")).unwrap_or_default();
    (*other_submissions > 0 || !table.is_empty()).then(|| {
        format!("The user's data elsewhere isn't erased. Submissions that remain: {other_submissions}.{table}")
    })
}

fn preview_text(preview: &Erasure) -> String {
    let mut paragraphs = vec![format!("To be erased: {}.", counts(preview))];
    paragraphs.extend(scopes_table(&preview.scopes));
    paragraphs.extend(elsewhere_text(preview));
    paragraphs.extend(preview.warning.clone());
    paragraphs.extend(namesakes_text(preview));
    paragraphs.join("\n\n")
}

fn not_found_text(command: &EraseUser, erasure: &Erasure) -> String {
    let scope = scope_text(command);
    let mut paragraphs = vec![visible::line(&format!(
        "Nothing is stored under the ID \"{}\"{scope}. Nothing was erased. Unless you've already erased this user, \
         check the spelling: IDs are case-sensitive, and a display name isn't an ID.",
        command.user_id
    ))];
    let scopes = scopes_table(&erasure.other_scopes);
    paragraphs.extend(scopes.map(|table| format!("The user has data in these contests and courses:\n{table}")));
    let users = users_table(&erasure.similar_users);
    paragraphs.extend(users.map(|table| format!("These users have a similar ID or name:\n{table}")));
    paragraphs.join("\n\n")
}

fn namesakes_text(erasure: &Erasure) -> Option<String> {
    let ids = Vec::from_iter(erasure.similar_users.iter().map(|user| format!("  {}", visible::line(&user.user_id))));
    let advice = "A grading numbers students who share a name, so these IDs may belong to the same person. Check each \
        one and erase it separately:";
    (!ids.is_empty()).then(|| format!("{advice}\n{}", ids.join("\n")))
}

fn scopes_table(scopes: &[ErasureScope]) -> Option<String> {
    let row = |ErasureScope { kind, id, submissions, expired }: &ErasureScope| {
        vec![kind.clone(), id.clone(), submissions.to_string(), expired.to_string()]
    };
    let rows = Vec::from_iter(scopes.iter().map(row));
    (!rows.is_empty()).then(|| table(&["kind", "id", "submissions", "expired"], &rows))
}

fn users_table(users: &[SimilarUser]) -> Option<String> {
    let row = |user: &SimilarUser| vec![user.user_id.clone(), user.user_name.clone().unwrap_or_default()];
    let rows = Vec::from_iter(users.iter().map(row));
    (!rows.is_empty()).then(|| table(&["id", "name"], &rows))
}
