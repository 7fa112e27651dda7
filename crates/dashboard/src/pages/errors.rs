//! What a page shows in place of its content if the request fails.

use judge_relay_api::auth::Permission;
use judge_relay_api::error::ApiError;
use judge_relay_operations::InvalidField;
use judge_relay_operations::reports::status::code_of;
use maud::{Markup, html};

use super::{
    audit, charts, cutover, dead_letters, decoded_segments, outbox, problems, quarantine, results, submissions,
    webhook_deliveries,
};
use crate::context::{PageContext, in_time};
use crate::labels::Label as L;
use crate::layout::Page;
use crate::manual::with_links;
use crate::preferences::Preferences;

/// Explains a mistake of the reader. A wrong filter keeps its form, but no rows: those would not be the ones asked for.
pub(crate) async fn refusal(context: &PageContext, error: &ApiError) -> Page {
    let page = match error {
        ApiError::Invalid(mistakes) => {
            let form = in_time(&context.api, Box::pin(filter_form(context))).await.unwrap_or_default();
            Page::still(context.label(L::WrongFilter), html! { (wrong_filters(context, mistakes)) (form) })
        }
        _ => {
            let title = context.preferences.message(&error.problem_details().title);
            Page::still(title, problem(&context.preferences, &context.page, &context.to(""), error))
        }
    };
    Page { status: error.status(), ..page }
}

/// The page's form of filters, if it has one.
async fn filter_form(context: &PageContext) -> Result<Markup, ApiError> {
    let segments = decoded_segments(&context.page);
    let parts: Vec<&str> = segments.iter().map(String::as_str).collect();
    let lanes = context.api.lane_names().await?;
    Ok(match parts[..] {
        ["submissions"] => submissions::filters::form(context, &lanes, None).await?,
        ["results"] => results::filters(context).await,
        ["problems"] => problems::filters(context),
        ["dead-letters"] => dead_letters::filters(context),
        ["quarantine"] => quarantine::filters(context),
        ["charts"] => charts::filters(context, &lanes),
        ["relay", "outbox"] => outbox::filters(context, &lanes),
        ["cutover"] => cutover::filters(context),
        ["audit"] => audit::filters(context),
        ["webhooks", _, "deliveries"] if context.caller.may(Permission::ManageTokens) => {
            webhook_deliveries::filters(context)
        }
        _ => html! {},
    })
}

/// `mistakes.js` puts the label of each field in place of its name, and marks the field.
fn wrong_filters(context: &PageContext, mistakes: &[InvalidField]) -> Markup {
    let names: Vec<&str> = mistakes.iter().map(|mistake| mistake.path.trim_start_matches("query ")).collect();
    let removed: Vec<_> = names.iter().map(|name| (*name, "")).collect();
    html! {
        section.sheet #wrong-filters role="alert" data-status="422" {
            h1 { (context.label(L::WrongFilter)) }
            @for (name, mistake) in names.iter().zip(mistakes) {
                p data-path=(name) data-rule=(mistake.rule) { code { (name) } " " (context.message(&mistake.rule)) }
            }
            p { a href=(context.with(&removed)) { (context.label(L::WithoutWrongFilter)) } }
        }
    }
}

/// Shows an API error with advice, and a link to the `overview`.
pub(crate) fn problem(preferences: &Preferences, page: &str, overview: &str, error: &ApiError) -> Markup {
    let details = error.problem_details();
    html! {
        section.sheet role="alert" data-status=(details.status) {
            h1 { (preferences.message(&details.title)) }
            @if let ApiError::StoreUnavailable(cause) = error {
                p { (preferences.text(code_of(*cause))) }
                p { (preferences.label(L::StoreIsAway)) }
            } @else {
                p { (with_links(page, &preferences.message(&details.detail))) }
            }
            @if !details.problems.is_empty() {
                ul { @for problem in &details.problems { li { span.code { (problem.path) } " " (with_links(page, &preferences.message(&problem.rule))) } } }
            }
            p {
                a href="" { (preferences.label(L::TryAgain)) } " · "
                a href=(overview) { (preferences.label(L::Overview)) }
            }
        }
    }
}
