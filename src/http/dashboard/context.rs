//! The context of one page request: caller, query and language, and helpers for links.

use std::borrow::Cow;

use actix_web::{HttpRequest, web};
use chrono::{DateTime, Utc};
use url::form_urlencoded::{Serializer, parse};

use super::super::auth::{Caller, Permission, caller};
use super::super::error::ApiError;
use super::super::query::Query;
use super::labels::{Label, fill};
use super::preferences::Preferences;
use super::{Api, session};
use crate::store::clock;

/// The input of every page.
pub(super) struct PageContext {
    /// The state shared with the API's handlers.
    pub(super) api: web::Data<Api>,
    /// The authenticated caller.
    pub(super) caller: Caller,
    /// Language and colours.
    pub(super) preferences: Preferences,
    /// The path below `/dashboard/`.
    pub(super) page: String,
    /// The query parameters, without empty form fields.
    pub(super) query: Query,
    /// The same as text.
    pub(super) query_text: String,
    /// The database's time; all ages are relative to it.
    pub(super) now: DateTime<Utc>,
    /// The CSRF token that buttons send.
    pub(super) form_token: String,
    /// Another tenant than the token's own, if one was named.
    tenant: Option<String>,
}

impl PageContext {
    /// Errors: the caller may not see the dashboard, or PostgreSQL does not answer.
    pub(super) async fn open(api: &web::Data<Api>, request: &HttpRequest, page: &str) -> Result<PageContext, ApiError> {
        let caller = caller(api, request, Permission::ReadStatus).await?;
        let given = parse(request.query_string().as_bytes()).filter(|(_, value)| !value.is_empty());
        let given = given.map(|(name, value)| {
            let value = in_utc(&name, value);
            (name, value)
        });
        let query_text = Serializer::new(String::new()).extend_pairs(given).finish();
        let query = Query::parse(&query_text);
        let tenant = query.single("tenant").ok().flatten().map(str::to_owned);
        Ok(PageContext {
            api: api.clone(),
            caller,
            preferences: Preferences::of(request),
            page: page.to_owned(),
            query,
            query_text,
            now: api.store(clock::now(&api.pool)).await?,
            form_token: session::form_token(request).unwrap_or_default(),
            tenant,
        })
    }

    /// A label in the reader's language.
    pub(super) const fn label(&self, label: Label) -> &'static str {
        self.preferences.label(label)
    }

    /// The same, with the name of an object filled in.
    pub(super) fn named(&self, label: Label, object: &str) -> String {
        fill(self.label(label), &[object])
    }

    /// Whether the reader is an operator. Others see no buttons, sources or payloads.
    pub(super) const fn may_operate(&self) -> bool {
        self.caller.may(Permission::Operate)
    }

    /// May the reader control lanes and actors?
    pub(super) const fn may_control(&self) -> bool {
        self.caller.may(Permission::SharedControls)
    }

    /// A relative link to a page below `/dashboard/`.
    pub(super) fn to(&self, address: &str) -> String {
        let mut address = format!("{}{address}", root(&self.page));
        if let Some(tenant) = &self.tenant {
            let sign = if address.contains('?') { '&' } else { '?' };
            address.push(sign);
            address.push_str(&Serializer::new(String::new()).append_pair("tenant", tenant).finish());
        }
        address
    }

    /// A relative link to a route of the API.
    pub(super) fn api(&self, address: &str) -> String {
        self.to(&format!("api/v1/{address}"))
    }

    /// A link to this page with changed parameters; an empty value removes one.
    pub(super) fn with(&self, changes: &[(&str, &str)]) -> String {
        let kept =
            parse(self.query_text.as_bytes()).filter(|(name, _)| changes.iter().all(|(changed, _)| name != changed));
        let added = changes.iter().filter(|(_, value)| !value.is_empty());
        let query = Serializer::new(String::new()).extend_pairs(kept).extend_pairs(added).finish();
        format!("{}{}?{query}", root(&self.page), self.page)
    }

    /// The value of a parameter, to prefill its form field.
    pub(super) fn given(&self, name: &str) -> &str {
        self.query.single(name).ok().flatten().unwrap_or_default()
    }
}

/// Browsers send the times of a form without an offset. On the pages they are in UTC.
fn in_utc<'a>(name: &str, value: Cow<'a, str>) -> Cow<'a, str> {
    match (name, value.len()) {
        ("from" | "to", 16) => format!("{value}:00Z").into(),
        ("from" | "to", 19) => format!("{value}Z").into(),
        _ => value,
    }
}

/// The relative link from a page to `/dashboard/`.
pub(super) fn root(page: &str) -> String {
    match page.matches('/').count() {
        0 => "./".to_owned(),
        depth => "../".repeat(depth),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_page_links_to_the_root() {
        assert_eq!(["", "lanes", "submissions/x", "submissions/x/report"].map(root), ["./", "./", "../", "../../"]);
    }
}
