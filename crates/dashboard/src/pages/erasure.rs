//! The form that erases a user. `erasure.js` shows the preview, asks for the ID, and repeats the request until it's done.

use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::parts::{condition, on_demand};

/// It starts with the user, course and contest that the page is filtered by. Its fields are plain text, because a
/// chooser would complete `ann` to `joanna`, and would put the ID in a URL.
pub(super) fn form(context: &PageContext) -> Markup {
    let form = html! {
        form.act.stack #erasure data-url=(context.api("admin/users:erase")) data-confirm=(context.label(L::EraseConfirm))
            data-ask=(context.label(L::EraseEffect)) data-type-id=(context.label(L::EraseTypeId))
            data-not-found=(context.label(L::EraseFoundNothing)) data-similar=(context.label(L::EraseSimilarUsers))
            data-started=(context.label(L::EraseIsRunning)) data-finished=(context.label(L::EraseIsFinished))
            data-finished-in=(context.label(L::EraseIsFinishedIn)) data-remains=(context.label(L::EraseLeavesOthers)) {
            p.quiet { (context.label(L::EraseHelp)) }
            div.bar {
                label {
                    span { (context.label(L::User)) }
                    input name="user_id" value=(context.given("user_id")) required maxlength="128" autocomplete="off";
                }
                (condition(context, "course_id", L::Course))
                (condition(context, "contest_id", L::Contest))
                button { (context.label(L::Preview)) }
            }
            p #erasure-status role="status" {}
        }
    };
    on_demand(context, "erase", L::EraseUser, &form)
}
