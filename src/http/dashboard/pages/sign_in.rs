//! The sign-in form and the error page.

use maud::{Markup, html};

use super::super::super::error::ApiError;
use super::super::context::root;
use super::super::labels::Label as L;
use super::super::preferences::Preferences;

/// The sign-in form; `to` is the page to return to, relative to the dashboard.
pub(in super::super) fn sign_in(preferences: &Preferences, page: &str, to: &str, problem: Option<L>) -> Markup {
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
pub(in super::super) fn problem(preferences: &Preferences, page: &str, error: &ApiError) -> Markup {
    let details = error.problem_details();
    let advice = match error {
        ApiError::StoreUnavailable => Some(L::StoreIsAway),
        _ => None,
    };
    html! {
        section.sheet role="alert" data-status=(details.status) {
            h1 { (preferences.message(&details.title)) }
            p { @if let Some(advice) = advice { (preferences.label(advice)) } @else { (preferences.message(&details.detail)) } }
            @if !details.problems.is_empty() {
                ul { @for problem in &details.problems { li { span.code { (problem.path) } " " (preferences.message(&problem.rule)) } } }
            }
            p { a href="" { (preferences.label(L::TryAgain)) } " · " a href=(root(page)) { (preferences.label(L::Overview)) } }
        }
    }
}
