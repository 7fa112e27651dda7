//! The panel with the notices. They are the `problems` of the status; in pages, a problem is a task.

use judge_relay_api::auth::Permission;
use judge_relay_operations::common::phrase::Text;
use judge_relay_operations::reports::status::{Facts, Harm, Notice, NoticeCode as C, StatusText as T, incidents};
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::navigation::may_open;
use crate::panels::Panel;

/// One notice for each incident. The wall screen is for the contest's staff, so there the harm alone decides the order.
pub(super) fn of_panel(context: &PageContext, facts: &Panel<Facts>, is_wall: bool) -> Vec<Notice> {
    let mut notices = incidents(&all(context, facts));
    if is_wall {
        notices.retain(|notice| notice.other_tenant.is_none());
        notices.sort_by_key(|notice| notice.harm);
    }
    notices
}

/// The notices of the last facts, and those that this process knows without PostgreSQL.
fn all(context: &PageContext, facts: &Panel<Facts>) -> Vec<Notice> {
    let mut stores = facts.last().map(|facts| facts.stores.clone()).unwrap_or_default();
    stores.add_own(&context.api.health, context.caller.is_environment_admin);
    match facts.last() {
        Some(facts) => {
            let mut facts = facts.clone();
            facts.stores = stores;
            facts.problems()
        }
        None => stores.problems(),
    }
}

/// Whether it is shown in red.
pub(super) fn is_alarm(notice: &Notice) -> bool {
    notice.urgent || notice.harm <= Harm::Many
}

/// Whom to ask, if the advice needs a page or a button that the reader does not have.
fn whom_to_ask(context: &PageContext, advice: Text) -> Option<L> {
    let (permission, label) = match advice {
        Text::Advice(C::WebhookFailing | C::WebhookDisabled | C::WebhookPaused | C::WebhookParked | C::ConsumerLag) => {
            (Permission::ManageTokens, L::AskAboutWebhooks)
        }
        Text::Advice(C::TokenExpiring | C::TokenExpired) => (Permission::ManageTokens, L::AskAboutTokens),
        Text::Advice(C::LanePaused | C::BacklogOld)
        | Text::StatusText(T::CapAdvice | T::SlotsAdvice | T::TransfersAdvice | T::StuckBacklogAdvice) => {
            (Permission::SharedControls, L::AskAboutLanes)
        }
        Text::Advice(
            C::DeadLetters
            | C::LanguageUnknown
            | C::Quarantine
            | C::ComparisonWaiting
            | C::ExclusionsUnfinished
            | C::ErasureUnfinished
            | C::OlderReplica
            | C::CheckerFailing
            | C::SystemErrors
            | C::CutoverInFuture,
        )
        | Text::StatusText(T::UnfinishedAdvice) => (Permission::Operate, L::AskAnOperator),
        _ => return None,
    };
    (!context.caller.may(permission)).then_some(label)
}

/// The panel; `notices.js` sets its height. Nobody scrolls the wall screen, so there a notice has one line, without
/// advice.
pub(super) fn list(context: &PageContext, facts: &Panel<Facts>, notices: &[Notice], is_wall: bool) -> Markup {
    let count = if notices.is_empty() { String::new() } else { format!(" ({})", notices.len()) };
    html! {
        (facts.heading(context, format!("{}{count}", context.label(L::Notices))))
        ul.notices tabindex="0" aria-label=(context.label(L::Notices)) {
            @if notices.is_empty() && facts.current().is_none() { li { b { (context.label(L::NoticesUnknown)) } p { (context.label(L::PanelIsSlow)) } } }
            @else if notices.is_empty() { li.good { b { (context.label(L::AllIsWell)) } p { (context.label(L::AllIsWellMore)) } } }
            @for notice in notices {
                @let text = context.phrase(&notice.phrase);
                @let page = notice.page.as_deref().filter(|page| may_open(context, page));
                @let link = page.map(|page| context.to_tenant(notice.other_tenant.as_deref(), page));
                li.bad[is_alarm(notice)] data-code=(notice.code) {
                    b { @if let Some(link) = link { a href=(link) { (text) } } @else { (text) } }
                    @if !is_wall {
                        @if let Some(detail) = &notice.detail { p { (context.message(detail)) } }
                        @if let Some(cause) = &notice.cause { p { (context.phrase(cause)) } }
                        p { (context.phrase(&notice.advice_phrase)) @if let Some(who) = notice.who_runs() { " " (context.phrase(&who)) } }
                        @if let Some(label) = whom_to_ask(context, notice.advice_phrase.text) { p { (context.label(label)) } }
                    }
                }
            }
        }
        @if !is_wall { button #all-notices data-key="all" { (context.label(L::ShowAllNotices)) } }
    }
}
