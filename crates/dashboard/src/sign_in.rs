//! The sign-in form.

use maud::{Markup, html};

use crate::context::root;
use crate::labels::Label as L;
use crate::preferences::Preferences;

/// The sign-in form; `to` is the page to return to, relative to the dashboard.
pub(crate) fn form(preferences: &Preferences, page: &str, to: &str, problem: Option<L>) -> Markup {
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
