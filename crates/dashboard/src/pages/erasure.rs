//! The form that erases a user. `erasure.js` shows the preview, asks for the ID, and repeats the request until it's done.

use judge_relay_store::reports::names::NameKind;
use maud::{Markup, html};

use crate::chooser;
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::parts::{condition, on_demand};

/// It starts with the user, course and contest that the page is filtered by.
pub(super) fn form(context: &PageContext) -> Markup {
    let form = html! {
        form.act.stack #erasure data-url=(context.api("admin/users:erase")) data-confirm=(context.label(L::EraseConfirm))
            data-ask=(context.label(L::EraseEffect)) data-type-id=(context.label(L::EraseTypeId))
            data-not-found=(context.label(L::EraseFoundNothing)) data-similar=(context.label(L::EraseSimilarUsers))
            data-started=(context.label(L::EraseIsRunning)) data-finished=(context.label(L::EraseIsFinished)) {
            p.quiet { (context.label(L::EraseHelp)) }
            div.bar {
                (chooser::field(context, "user_id", NameKind::User))
                (condition(context, "course_id", L::Course))
                (chooser::field(context, "contest_id", NameKind::Contest))
                button { (context.label(L::Preview)) }
            }
            p #erasure-status role="status" {}
        }
    };
    on_demand(context, "erase", L::EraseUser, &form)
}
