//! The sign-in form and the error page.

use judge_relay_api::error::ApiError;
use maud::{Markup, html};

use crate::context::root;
use crate::labels::Label as L;
use crate::parts::with_code;
use crate::preferences::Preferences;

/// The sign-in form; `to` is the page to return to, relative to the dashboard.
pub(crate) fn sign_in(preferences: &Preferences, page: &str, to: &str, problem: Option<L>) -> Markup {
    html! {
        form.sheet.stack method="post" action={ (root(page)) "sign-in" } {
            h1 { (preferences.label(L::SignInTo)) }
            p.quiet { (preferences.label(L::SignInHelp)) }
            input type="hidden" name="to" value=(to);
            label {
                span { (preferences.label(L::Token)) }
                input type="password" name="token" required autofocus autocomplete="current-password"
                    aria-describedby=[problem.map(|_| "problem")];
            }
            @if let Some(problem) = problem { p.alarm #problem role="alert" { (preferences.label(problem)) } }
            button { (preferences.label(L::SignIn)) }
        }
    }
}

/// Shows an API error with advice.
pub(crate) fn problem(preferences: &Preferences, page: &str, error: &ApiError) -> Markup {
    let details = error.problem_details();
    let advice = match error {
        ApiError::StoreUnavailable => Some(L::StoreIsAway),
        _ => None,
    };
    html! {
        section.sheet role="alert" data-status=(details.status) {
            h1 { (preferences.message(&details.title)) }
            p { @if let Some(advice) = advice { (preferences.label(advice)) } @else { (with_code(&preferences.message(&details.detail))) } }
            @if !details.problems.is_empty() {
                ul { @for problem in &details.problems { li { span.code { (problem.path) } " " (with_code(&preferences.message(&problem.rule))) } } }
            }
            p { a href="" { (preferences.label(L::TryAgain)) } " · " a href=(root(page)) { (preferences.label(L::Overview)) } }
        }
    }
}
