//! Who may get in: the live tokens of the tenant, a new one, a successor, and the end of one.

use maud::{Markup, html};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

use super::super::super::auth::{Permission, Role};
use super::super::super::error::ApiError;
use super::super::desk::Desk;
use super::super::labels::Label as L;
use super::super::layout::Page;
use super::super::parts::{empty, maybe_time, time};
use crate::store::tokens::{self as store, TokenReport};

/// The page.
pub(super) async fn page(desk: &Desk) -> Result<Page, ApiError> {
    desk.caller.must(Permission::ManageTokens)?;
    let tokens = desk.api.store(store::list(&desk.api.pool, &desk.caller.tenant)).await?;
    let body = html! {
        div.lead { div { h1 { (desk.say(L::Tokens)) } p.quiet { (desk.say(L::TokensHelp)) } } }
        form.act.sheet.bar data-url=(desk.api("admin/tokens")) data-reveal="token" {
            label { span { (desk.say(L::Name)) } input name="name" required maxlength="128" autocomplete="off"; }
            label { span { (desk.say(L::Role)) } select name="role" { @for role in Role::ALL { option value=(role.as_str()) { (role.as_str()) } } } }
            label { span { (desk.say(L::Expires)) } input type="datetime-local" name="expires_at" data-kind="time"; }
            input type="hidden" name="tenant" value=(desk.caller.tenant);
            button { (desk.say(L::NewToken)) }
        }
        section.sheet.bare { @if tokens.is_empty() { (empty(desk, L::NoTokens)) } @else { (table(desk, &tokens)) } }
    };
    Ok(Page::still(desk.say(L::Tokens), body))
}

fn table(desk: &Desk, tokens: &[TokenReport]) -> Markup {
    html! {
        div.scroll { table {
            thead { tr {
                th { (desk.say(L::Name)) } th { (desk.say(L::Role)) } th { (desk.say(L::Begun)) } th { (desk.say(L::LastUsed)) }
                th { (desk.say(L::Expires)) }
                th { span.skip { (desk.say(L::Actions)) } }
            } }
            tbody { @for token in tokens {
                tr data-key={ (token.name) " " (token.created_at) } {
                    td { (token.name) @if token.is_replaced { " " span.badge.warn { (desk.say(L::Replaced)) } } }
                    td { (token.role) @if token.shared_controls { " " span.badge { (desk.say(L::SharedControls)) } } }
                    td { (time(desk, token.created_at)) }
                    td { (maybe_time(desk, token.last_used_at)) }
                    td { (maybe_time(desk, token.expires_at))
                        @if token.expires_at.is_some_and(|at| at <= desk.now) { " " span.badge.bad { (desk.say(L::Expired)) } } }
                    td { div.bar { (ways(desk, token, tokens)) } }
                }
            } }
        } }
    }
}

/// One that has a successor can only go; one that has none can get one.
fn ways(desk: &Desk, token: &TokenReport, tokens: &[TokenReport]) -> Markup {
    let name = utf8_percent_encode(&token.name, NON_ALPHANUMERIC).to_string();
    let has_two = tokens.iter().filter(|other| other.name == token.name).count() > 1;
    let (which, revoke) = if token.is_replaced { ("?which=older", L::RevokeOlderToken) } else { ("", L::RevokeToken) };
    html! {
        @if !has_two {
            form.act data-url=(desk.api(&format!("admin/tokens/{name}:rotate"))) data-reveal="token"
                data-confirm=(desk.named(L::RotateToken, &token.name)) data-ask=(desk.say(L::RotateAsks)) {
                button.plain { (desk.say(L::Rotate)) }
            }
        }
        @if !has_two || token.is_replaced {
            form.act data-method="DELETE" data-url=(desk.api(&format!("admin/tokens/{name}{which}")))
                data-confirm=(desk.named(revoke, &token.name)) data-ask=(desk.say(L::RevokeAsks)) {
                button.danger { (desk.say(L::Revoke)) }
            }
        }
    }
}
