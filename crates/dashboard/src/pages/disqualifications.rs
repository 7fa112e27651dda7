//! The disqualified users, and the forms that disqualify and reinstate one.

use judge_relay_api::error::ApiError;
use judge_relay_api::paging::{Paging, next_cursor};
use judge_relay_store::operator::disqualifications::{self as store, Disqualification};
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;
use crate::parts::{condition, empty, header, on_demand, opener, pager, time, verbatim};

/// Renders the page.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let Paging { after, limit } = context.query.read()?;
    let mut rows = context.api.store(store::list(&context.api.pool, &context.caller.tenant, after, limit + 1)).await?;
    let next = next_cursor(&mut rows, limit, |row| row.id);
    let body = html! {
        (header(context, L::Disqualifications, L::DisqualificationsHelp, &form_opener(context)))
        (form(context))
        section.sheet.bare {
            @if rows.is_empty() { (empty(context, L::NoDisqualifications)) } @else { (table(context, &rows)) }
            (pager(context, next.as_deref()))
        }
    };
    Ok(Page::live(context.label(L::Disqualifications), body))
}

pub(super) fn form_opener(context: &PageContext) -> Markup {
    opener(context, "disqualify", L::DisqualifyUser, "plain")
}

/// It starts with the user, course and contest that the page is filtered by. Its fields are plain text, because a
/// chooser would complete `ann` to `joanna`.
pub(super) fn form(context: &PageContext) -> Markup {
    let form = html! {
        form.act.bar data-url=(context.api("admin/users:disqualify")) data-preview="submissions"
            data-confirm=(context.label(L::DisqualifyConfirm)) data-ask=(context.label(L::DisqualifyAsks))
            data-even-if-none {
            label {
                span { (context.label(L::User)) }
                input name="user_id" value=(context.given("user_id")) required maxlength="128" autocomplete="off";
            }
            (condition(context, "course_id", L::Course))
            (condition(context, "contest_id", L::Contest))
            button.danger.with-reason { (context.label(L::Preview)) }
        }
    };
    on_demand(context, "disqualify", L::DisqualifyUser, &form)
}

fn table(context: &PageContext, rows: &[Disqualification]) -> Markup {
    let optional = |text: Option<&str>| verbatim(text.unwrap_or_default());
    html! {
        div.scroll { table.cards {
            thead { tr {
                @for heading in [L::User, L::Contest, L::Course, L::Reason, L::MadeBy, L::DisqualifiedSince] { th { (context.label(heading)) } }
                td {}
            } }
            tbody { @for row in rows {
                tr data-key=(row.id) {
                    td { (verbatim(&row.user_id)) }
                    td { (optional(row.contest_id.as_deref())) }
                    td { (optional(row.course_id.as_deref())) }
                    td { (optional(row.reason.as_deref())) }
                    td { (verbatim(&row.created_by)) }
                    td { (time(context, row.created_at)) }
                    td { @if context.may_operate() { (reinstate(context, row)) } }
                }
            } }
        } }
    }
}

fn reinstate(context: &PageContext, row: &Disqualification) -> Markup {
    let fields = [
        ("user_id", Some(&row.user_id)),
        ("contest_id", row.contest_id.as_ref()),
        ("course_id", row.course_id.as_ref()),
    ];
    html! {
        form.act data-url=(context.api("admin/users:reinstate")) data-preview="submissions"
            data-confirm=(context.label(L::ReinstateConfirm)) data-ask=(context.label(L::ReinstateAsks))
            data-even-if-none {
            @for (name, value) in fields {
                @if let Some(value) = value { input type="hidden" name=(name) value=(value) data-kind="verbatim"; }
            }
            button.plain.with-reason { (context.label(L::Reinstate)) }
        }
    }
}
