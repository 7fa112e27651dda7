//! The context of one page request: caller, query and language, and helpers for links.

use actix_web::{HttpRequest, web};
use chrono::{DateTime, SecondsFormat, Utc};
use judge_relay_api::Api;
use judge_relay_api::auth::{Caller, Permission, caller};
use judge_relay_api::error::ApiError;
use judge_relay_api::query::Query;
use judge_relay_store::StoreError;
use judge_relay_store::db::clock;
use judge_relay_tabular::NamedZone;
use maud::{Markup, html};
use url::form_urlencoded::{Serializer, parse};

use super::labels::{Label, fill};
use super::messages::message_of_judge;
use super::panels::Panels;
use super::parts::verbatim;
use super::preferences::{Preferences, zone_of};
use super::zone::parse_local;
use super::{manual, session};

/// The input of every page.
pub(super) struct PageContext {
    /// The state shared with the API's handlers.
    pub(super) api: web::Data<Api>,
    pub(super) panels: web::Data<Panels>,
    /// The authenticated caller.
    pub(super) caller: Caller,
    /// Language, colours and time zone.
    pub(super) preferences: Preferences,
    /// The path below `/dashboard/`, percent-encoded as it came.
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
    /// Browsers send times without an offset, so forms add the parameter `zone`. Their URLs then mean the same to a
    /// reader in another zone.
    form_zone: Option<String>,
}

impl PageContext {
    /// Errors: the caller may not see the dashboard, or PostgreSQL does not answer.
    pub(super) async fn open(api: &web::Data<Api>, request: &HttpRequest, page: &str) -> Result<PageContext, ApiError> {
        let caller = caller(api, request, Permission::ReadStatus).await?;
        let preferences = Preferences::of(request);
        let mut zones = parse(request.query_string().as_bytes()).filter(|(name, _)| name == "zone");
        let form_zone = zones.find(|(_, zone)| !zone.is_empty()).map(|(_, zone)| zone.into_owned());
        let zone = form_zone.as_deref().and_then(|name| zone_of(name).ok()).unwrap_or(preferences.zone);
        let query_text = normalized(request.query_string(), zone);
        let query = Query::parse(&query_text);
        let tenant = query.single("tenant").ok().flatten().map(str::to_owned);
        Ok(PageContext {
            api: api.clone(),
            panels: request.app_data().cloned().ok_or(ApiError::Internal)?,
            caller,
            preferences,
            page: page.to_owned(),
            query,
            query_text,
            now: api.store(clock::now(&api.pool)).await?,
            form_token: session::form_token(request).unwrap_or_default(),
            tenant,
            form_zone,
        })
    }

    /// Errors: the parameter `zone` names no time zone, so the times of the query have no meaning.
    pub(super) fn check_zone(&self) -> Result<(), ApiError> {
        self.form_zone.as_deref().map_or(Ok(()), |name| zone_of(name).map(drop))
    }

    /// Whether the query narrows the page's list, or continues it.
    pub(super) fn is_filtered(&self) -> bool {
        parse(self.query_text.as_bytes()).any(|(name, _)| !matches!(&*name, "tenant" | "limit" | "sort"))
    }

    /// A label in the reader's language.
    pub(super) const fn label(&self, label: Label) -> &'static str {
        self.preferences.label(label)
    }

    /// The same, with the name of an object filled in.
    pub(super) fn named(&self, label: Label, object: &str) -> String {
        fill(self.label(label), &[object])
    }

    /// A message of the service in the reader's language.
    pub(super) fn message(&self, text: &str) -> Markup {
        match message_of_judge(text) {
            Some(message) => html! { (self.label(Label::JudgeRefusedBecause)) " " (verbatim(&message)) },
            None => manual::with_links(&self.page, &self.preferences.message(text)),
        }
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
        self.to_tenant(None, address)
    }

    /// The same for another tenant than this page's, if one is given.
    pub(super) fn to_tenant(&self, tenant: Option<&str>, address: &str) -> String {
        link(&self.page, address, tenant.or(self.tenant.as_deref()))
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

/// Drops empty fields, and converts times from this zone to UTC.
fn normalized(query: &str, zone: NamedZone) -> String {
    let given = parse(query.as_bytes()).filter(|(name, value)| !value.is_empty() && name != "zone");
    let pairs = given.map(|(name, value)| {
        let time = parse_local(&value, zone).filter(|_| matches!(&*name, "from" | "to" | "since"));
        (name, time.map_or(value, |at| at.to_rfc3339_opts(SecondsFormat::AutoSi, true).into()))
    });
    Serializer::new(String::new()).extend_pairs(pairs).finish()
}

/// The relative link from a page to `/dashboard/`.
pub(super) fn root(page: &str) -> String {
    match page.matches('/').count() {
        0 => "./".to_owned(),
        depth => "../".repeat(depth),
    }
}

/// The relative link from a page to an address below `/dashboard/`, for this tenant if one is given.
pub(super) fn link(page: &str, address: &str, tenant: Option<&str>) -> String {
    let mut address = format!("{}{address}", root(page));
    if let Some(tenant) = tenant {
        let sign = if address.contains('?') { '&' } else { '?' };
        address.push(sign);
        address.push_str(&Serializer::new(String::new()).append_pair("tenant", tenant).finish());
    }
    address
}

/// The address of a page with its query, which may be empty.
pub(super) fn with_query(page: &str, query: &str) -> String {
    if query.is_empty() { page.to_owned() } else { format!("{page}?{query}") }
}

/// Lets all queries of a page share the timeout of one API call.
pub(super) async fn in_time<T>(api: &Api, page: impl Future<Output = Result<T, ApiError>>) -> Result<T, ApiError> {
    tokio::time::timeout(api.store_limit, page).await.map_err(|_| StoreError::no_answer(api.store_limit))?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_page_links_to_the_root() {
        assert_eq!(["", "lanes", "submissions/x", "submissions/x/report"].map(root), ["./", "./", "../", "../../"]);
    }
}
