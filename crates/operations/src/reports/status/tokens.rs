//! The notices about clients' tokens that expire.

use chrono::{DateTime, TimeDelta, Utc};
use judge_relay_store::operator::tokens::ExpiringToken;

use super::{Notice, NoticeCode as C};
use crate::common::phrase::Argument;
use crate::common::shell;

/// The advised command extends a token until this long from now.
const EXTENSION: TimeDelta = TimeDelta::days(90);

pub(super) fn problem(token: &ExpiringToken, now: DateTime<Utc>) -> Notice {
    let code = if token.is_refused { C::TokenExpired } else { C::TokenExpiring };
    let values =
        [Argument::verbatim(&token.name), Argument::Time(token.expires_at), Argument::span(now - token.last_used_at)];
    let date = (now + EXTENSION).date_naive();
    let extend = shell::command_on(&format!("tokens set --expires-at {date}"), &token.name, &token.tenant);
    let revoke = shell::command_on("tokens revoke", &token.name, &token.tenant);
    Notice::new(code, values).with_commands([extend, revoke]).on("tokens")
}
