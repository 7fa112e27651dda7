//! The tenant's tokens, with actions to create, rotate and revoke them.

use judge_relay_api::auth::Permission;
use judge_relay_api::error::ApiError;
use judge_relay_operations::operator::tokens::Role;
use judge_relay_store::operator::tokens as store;
use judge_relay_store::operator::tokens::{TokenReport, is_later};
use maud::{Markup, html};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;
use crate::parts::{empty, header, maybe_time, on_demand, opener, time, time_field, verbatim};

/// Renders the page.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    context.caller.must(Permission::ManageTokens)?;
    let tokens = context.api.store(store::list(&context.api.pool, &context.caller.tenant)).await?;
    let body = html! {
        (header(context, L::Tokens, L::TokensHelp, &opener(context, "new", L::NewToken, "")))
        (on_demand(context, "new", L::NewToken, &new_token(context)))
        section.sheet.bare { @if tokens.is_empty() { (empty(context, L::NoTokens)) } @else { (table(context, &tokens)) } }
    };
    Ok(Page::still(context.label(L::Tokens), body))
}

fn new_token(context: &PageContext) -> Markup {
    html! {
        form.act.bar data-url=(context.api("admin/tokens")) data-reveal="token" {
            label { span { (context.label(L::Name)) } input name="name" required maxlength="128" autocomplete="off"; }
            label { span { (context.label(L::Role)) } select name="role" { @for role in Role::ALL {
                option value=(role.as_str()) selected[role == Role::Viewer] { (context.preferences.word(role.as_str())) }
            } } }
            (time_field(context, "expires_at", L::Expires))
            input type="hidden" name="tenant" value=(context.caller.tenant);
            button { (context.label(L::Create)) }
        }
        p.quiet { (context.label(L::RolesHelp)) }
    }
}

fn table(context: &PageContext, tokens: &[TokenReport]) -> Markup {
    html! {
        div.scroll { table.cards {
            thead { tr {
                th { (context.label(L::Name)) } th { (context.label(L::Role)) } th { (context.label(L::Begun)) } th { (context.label(L::LastUsed)) }
                th { (context.label(L::Expires)) }
                th { span.skip { (context.label(L::Actions)) } }
            } }
            tbody { @for token in tokens {
                tr data-key={ (token.name) " " (token.created_at) } {
                    td { (verbatim(&token.name)) @if token.is_replaced { " " span.badge.warn { (context.label(L::Replaced)) } } }
                    td { (context.preferences.word(token.role.as_str())) @if token.shared_controls { " " span.badge { (context.label(L::SharedControls)) } } }
                    td { (time(context, token.created_at)) }
                    td { (maybe_time(context, token.last_used_at)) }
                    td { (maybe_time(context, token.expires_at))
                        @if token.expires_at.is_some_and(|at| at <= context.now) { " " span.badge.bad { (context.label(L::Expired)) } } }
                    td { div.bar { (ways(context, token, tokens)) } }
                }
            } }
        } }
    }
}

/// A token can only be revoked if it's one of two, has expired, or has a permission or a lifetime that the reader lacks.
fn ways(context: &PageContext, token: &TokenReport, tokens: &[TokenReport]) -> Markup {
    let name = utf8_percent_encode(&token.name, NON_ALPHANUMERIC).to_string();
    let has_two = tokens.iter().filter(|other| other.name == token.name).count() > 1;
    let (which, revoke) = match (has_two, token.is_replaced) {
        (false, _) => ("", L::RevokeToken),
        (true, true) => ("?which=older", L::RevokeOlderToken),
        (true, false) => ("?which=newer", L::RevokeNewerToken),
    };
    let is_expired = token.expires_at.is_some_and(|at| at <= context.now);
    let outlives_reader = is_later(token.expires_at, context.caller.expires_at);
    html! {
        @if !has_two && !is_expired && !outlives_reader && (context.may_control() || !token.shared_controls) {
            form.act data-url=(context.api(&format!("admin/tokens/{name}:rotate"))) data-reveal="token"
                data-confirm=(context.named(L::RotateToken, &token.name)) data-ask=(context.label(L::RotateAsks)) {
                button.plain { (context.label(L::Rotate)) }
            }
        }
        form.act data-method="DELETE" data-url=(context.api(&format!("admin/tokens/{name}{which}")))
            data-confirm=(context.named(revoke, &token.name)) data-ask=(context.label(L::RevokeAsks)) {
            button.danger { (context.label(L::Revoke)) }
        }
    }
}
