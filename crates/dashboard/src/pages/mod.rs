//! Every page of the dashboard, by its address.

mod actors;
mod audit;
mod charts;
mod cutover;
mod dead_letters;
mod differences;
mod disqualifications;
mod edit_form;
mod encoding_choice;
mod erasure;
mod errors;
mod grading;
mod grading_questions;
mod grading_report;
mod json;
mod lanes;
mod outbox;
mod overview;
mod patch_form;
mod problem_activity;
mod problem_case;
mod problem_changes;
mod problem_checker;
mod problem_form;
mod problem_verification;
mod problem_version;
mod problems;
mod quarantine;
mod rejudge_form;
mod rejudges;
mod relay;
mod replacements;
mod replays;
mod results;
mod scores;
mod settings;
mod submission;
mod submission_names;
mod submission_parts;
mod submissions;
mod tokens;
mod verdict_matrix;
mod webhook_deliveries;
mod webhooks;

pub(super) use errors::{problem, refusal};
use judge_relay_api::error::ApiError;
use judge_relay_store::reports::names::Names;
use maud::html;
pub(super) use overview::urgent_notices;
use percent_encoding::percent_decode_str;

use super::context::PageContext;
use super::csv::Sheet;
use super::layout::Page;

/// Renders the page at this path. Errors: those of the API, which the reader gets as an error page.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let segments = decoded_segments(&context.page);
    let parts: Vec<&str> = segments.iter().map(String::as_str).collect();
    match parts[..] {
        [""] => Ok(overview::page(context, false).await),
        ["wall"] => Ok(overview::page(context, true).await),
        // A page without live updates polls this one for the counts of its frame.
        ["counts"] => Ok(Page::still("", html! {})),
        ["submissions"] => submissions::page(context).await,
        ["submissions", id] => submission::page(context, id).await,
        ["submissions", id, "request"] => json::request(context, id).await,
        ["submissions", id, "report"] => json::report(context, id).await,
        ["results"] => results::page(context).await,
        ["grading"] => grading::page(context).await,
        ["runs", id] => submission::run::page(context, id).await,
        ["problems"] => problems::page(context).await,
        ["problems", id, "cases", number] => problem_case::page(context, id, number).await,
        ["problems", ref id @ ..] => problem_version::page(context, &id.join("/")).await,
        ["dead-letters"] => dead_letters::page(context).await,
        ["dead-letters", id] => dead_letters::dead_letter(context, id).await,
        ["quarantine"] => quarantine::page(context).await,
        ["quarantine", id] => quarantine::row(context, id).await,
        ["rejudges"] => rejudges::page(context).await,
        ["rejudges", id] => rejudges::batch(context, id).await,
        ["disqualifications"] => disqualifications::page(context).await,
        ["replays"] => replays::page(context).await,
        ["replays", id] => replays::replay(context, id).await,
        ["lanes"] => lanes::page(context).await,
        ["actors"] => actors::page(context).await,
        ["charts"] => charts::page(context).await,
        ["relay"] => relay::page(context).await,
        ["relay", "outbox"] => outbox::page(context).await,
        ["relay", "outbox", id] => outbox::row(context, id).await,
        ["cutover"] => cutover::page(context).await,
        ["audit"] => audit::page(context).await,
        ["settings"] => Ok(settings::page(context)),
        ["tokens"] => tokens::page(context).await,
        ["webhooks"] => webhooks::page(context).await,
        ["webhooks", name] => webhooks::endpoint(context, name).await,
        ["webhooks", name, "deliveries"] => webhook_deliveries::page(context, name).await,
        _ => Err(ApiError::NoSuchRoute),
    }
}

/// One page of the list at this path, for its download.
pub(super) async fn sheet(context: &PageContext, names: &mut Names) -> Result<Sheet, ApiError> {
    let segments = decoded_segments(&context.page);
    let parts: Vec<&str> = segments.iter().map(String::as_str).collect();
    match parts[..] {
        ["submissions"] => submissions::sheet(context, names).await,
        ["dead-letters"] => dead_letters::sheet(context).await,
        ["rejudges", id] => differences::sheet(context, id).await,
        ["audit"] => audit::sheet(context).await,
        ["webhooks", name, "deliveries"] => webhook_deliveries::sheet(context, name).await,
        _ => Err(ApiError::NoSuchRoute),
    }
}

fn decoded_segments(path: &str) -> Vec<String> {
    path.split('/').map(|segment| percent_decode_str(segment).decode_utf8_lossy().into_owned()).collect()
}
