//! `/v1/admin/tokens`: bearer tokens, shown once and kept only as a hash; rotation needs no downtime.
//!
//! What a role may do is in `auth`.

use std::fmt;

use actix_web::{HttpRequest, HttpResponse, web};
use chrono::{DateTime, Utc};
use judge_relay_operations::InvalidField;
use judge_relay_operations::fields::Fields;
use judge_relay_operations::tokens::rules::{name_problem, parse_expiry, token_tenant_problem};
use judge_relay_operations::tokens::{Role, fresh_token};
use judge_relay_protocol::token::hash_of;
use judge_relay_store::tokens::{Change, Manager, Refusal, Settings, Token, TokenReport, TokenRow};
use judge_relay_store::{StoreError, tokens as store};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;

use super::Api;
use super::answers::{WithBody, WithToken};
use super::auth::{Caller, Permission, caller, tenant_asked_for};
use super::body::read_json;
use super::error::{ApiError, ProblemDetails};
use super::paging::Parameters;
use super::query::Query;

/// A new token.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct NewToken {
    /// The name shown in lists and in the audit log; unique among live tokens.
    #[schema(min_length = 1, max_length = 128)]
    pub name: String,
    /// The token's tenant.
    #[schema(min_length = 1, max_length = 128)]
    pub tenant: String,
    /// The token's role.
    pub role: Role,
    /// May it control the lanes and actors that all tenants share? Left out: operators and administrators may while only one tenant exists.
    pub shared_controls: Option<bool>,
    /// When it expires; left out: never.
    pub expires_at: Option<DateTime<Utc>>,
}

/// The settings of a token. In a request, what is left out stays as it is.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct TokenSettings {
    /// May it control the lanes and actors that all tenants share?
    pub shared_controls: Option<bool>,
    /// When it expires; null: never.
    pub expires_at: Option<DateTime<Utc>>,
}

/// A created token.
#[derive(Clone, Serialize, ToSchema)]
pub struct MadeToken {
    /// Its name.
    pub name: String,
    /// The token's tenant.
    pub tenant: String,
    /// The token's role.
    pub role: Role,
    /// May it control the lanes and actors that all tenants share?
    pub shared_controls: bool,
    /// When it expires; null: never.
    pub expires_at: Option<DateTime<Utc>>,
    /// The token itself. It is shown only once and cannot be read again.
    #[schema(example = "jr_…")]
    pub token: String,
}

impl fmt::Debug for MadeToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("MadeToken").field("name", &self.name).finish_non_exhaustive()
    }
}

/// Creates a token. Only this response contains it.
#[utoipa::path(
    post, path = "/v1/admin/tokens", tag = "tokens", security(("bearer" = [])),
    request_body(content = NewToken),
    responses(
        (status = 201, description = "The token, shown once", body = MadeToken),
        (status = 403, description = "Not an administrator of that tenant", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "A live token has this name", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        WithToken, WithBody,
    )
)]
pub async fn make(api: web::Data<Api>, request: HttpRequest, body: web::Payload) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ManageTokens).await?;
    let body = read_json(&request, body, api.body_limits.single).await?;
    let new = checked(&body).map_err(ApiError::Invalid)?;
    if !caller.is_environment_admin && caller.tenant != new.tenant {
        return Err(ApiError::Forbidden("admin of that tenant, or the administrator's token of the environment"));
    }
    if new.shared_controls == Some(true) {
        caller.must(Permission::SharedControls)?;
    }
    let secret = fresh_token();
    let row = TokenRow { name: new.name, tenant: new.tenant, role: new.role };
    let settings = Settings { shared_controls: new.shared_controls, expires_at: Some(new.expires_at) };
    match api.within_limit(store::create(&api.pool, &caller.name, &row, settings, &hash_of(&secret))).await {
        Ok(token) => created(token, secret),
        // The only rule that checked values can break.
        Err(StoreError::Refused(_)) => Err(ApiError::TokenNameTaken),
        Err(error) => Err(error.into()),
    }
}

fn created(stored: Token, token: String) -> Result<HttpResponse, ApiError> {
    let Token { name, tenant, role, shared_controls, expires_at, .. } = stored;
    let role = role.known().ok_or(ApiError::Internal)?;
    Ok(HttpResponse::Created().json(MadeToken { name, tenant, role, shared_controls, expires_at, token }))
}

/// Live tokens.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct TokenList {
    /// By name; of two with one name the older first.
    pub items: Vec<TokenReport>,
}

/// Lists the live tokens of the tenant, and when each was last used. The tokens themselves are not stored.
#[utoipa::path(
    get, path = "/v1/admin/tokens", tag = "tokens", security(("bearer" = [])),
    params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
    responses(
        (status = 200, description = "The tokens", body = TokenList),
        (status = 403, description = "Not an administrator", body = ProblemDetails, content_type = "application/problem+json"),
        WithToken,
    )
)]
pub async fn list(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ManageTokens).await?;
    let items = api.store(store::list(&api.pool, &caller.tenant)).await?;
    Ok(HttpResponse::Ok().json(TokenList { items }))
}

/// Creates a second live token of the same name, tenant, role and settings. Both are valid until the older one is revoked.
#[utoipa::path(
    post, path = "/v1/admin/tokens/{name}:rotate", tag = "tokens", security(("bearer" = [])),
    params(("name" = String, Path, description = "The token's name")),
    responses(
        (status = 201, description = "The new token, shown once", body = MadeToken),
        (status = 403, description = "Not an administrator", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 404, description = "No live token of that name", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "Two live tokens have this name already, or the token has expired", body = ProblemDetails, content_type = "application/problem+json"),
        WithToken,
    )
)]
pub async fn rotate(
    api: web::Data<Api>,
    request: HttpRequest,
    name: web::Path<String>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ManageTokens).await?;
    let secret = fresh_token();
    created(change(&api, &request, &caller, &name, Change::Rotate(&hash_of(&secret))).await?, secret)
}

/// Changes the expiry date of a token, or its right to control lanes and actors. Other replicas follow within ten seconds.
#[utoipa::path(
    patch, path = "/v1/admin/tokens/{name}", tag = "tokens", security(("bearer" = [])),
    params(("name" = String, Path, description = "The token's name")),
    request_body(content = TokenSettings),
    responses(
        (status = 200, description = "The settings after the change", body = TokenSettings),
        (status = 403, description = "Not an administrator, or one without shared_controls while the token would have it", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 404, description = "No live token of that name", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "The token's role cannot have shared_controls", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        WithToken, WithBody,
    )
)]
pub async fn set_token(
    api: web::Data<Api>,
    request: HttpRequest,
    name: web::Path<String>,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ManageTokens).await?;
    let body = read_json(&request, body, api.body_limits.single).await?;
    let settings = checked_settings(&body).map_err(ApiError::Invalid)?;
    let token = change(&api, &request, &caller, &name, Change::Set(settings)).await?;
    Ok(HttpResponse::Ok()
        .json(TokenSettings { shared_controls: Some(token.shared_controls), expires_at: token.expires_at }))
}

fn checked_settings(raw: &RawValue) -> Result<Settings, Vec<InvalidField>> {
    let mut fields = Fields::of(raw, "$", &["shared_controls", "expires_at"]).map_err(|problem| vec![problem])?;
    let settings = settings_in(&mut fields);
    let mut problems = fields.into_problems();
    if problems.is_empty() && settings == Settings::default() {
        problems.push(InvalidField::new("$", "must have at least one of shared_controls, expires_at"));
    }
    if problems.is_empty() { Ok(settings) } else { Err(problems) }
}

/// Names are unique across tenants, so the environment's administrator need not name the tenant.
async fn change(
    api: &Api,
    request: &HttpRequest,
    caller: &Caller,
    name: &str,
    change: Change<'_>,
) -> Result<Token, ApiError> {
    let is_bound = !caller.is_environment_admin || tenant_asked_for(request)?.is_some();
    let tenant = is_bound.then_some(&*caller.tenant);
    let by = Manager { name: &caller.name, tenant, shared_controls: caller.shared_controls };
    let token = api.store(store::change(&api.pool, by, name, change)).await?.map_err(|refusal| match refusal {
        Refusal::Missing => ApiError::NotFound("token"),
        Refusal::NeedsSharedControls => ApiError::NeedsSharedControls,
        Refusal::Conflict(why) => ApiError::NotNow(why.to_owned()),
    })?;
    api.tokens.forget(name);
    Ok(token)
}

/// Revokes the live tokens of a name, or only the older of two. Replicas that have cached one may accept it for up to
/// ten more seconds.
#[utoipa::path(
    delete, path = "/v1/admin/tokens/{name}", tag = "tokens", security(("bearer" = [])),
    params(
        ("name" = String, Path, description = "The token's name"),
        ("which" = Option<String>, Query, description = "older: only the older of two; all of them if it is not given"),
    ),
    responses(
        (status = 204, description = "Revoked"),
        (status = 403, description = "Not an administrator", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 404, description = "No live token of that name", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "There is only one", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "A bad parameter", body = ProblemDetails, content_type = "application/problem+json"),
        WithToken,
    )
)]
pub async fn revoke(
    api: web::Data<Api>,
    request: HttpRequest,
    name: web::Path<String>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ManageTokens).await?;
    let query = Query::parse(request.query_string());
    let mut parameters = Parameters::of(&query, &["which", "tenant"]);
    let which = parameters.word("which", &["older"]);
    let is_older_meant = parameters.checked(which.is_some()).map_err(ApiError::Invalid)?;
    change(&api, &request, &caller, &name, if is_older_meant { Change::RevokeOlder } else { Change::Revoke }).await?;
    Ok(HttpResponse::NoContent().finish())
}

fn checked(raw: &RawValue) -> Result<NewToken, Vec<InvalidField>> {
    let mut fields = Fields::of(raw, "$", &["name", "tenant", "role", "shared_controls", "expires_at"])
        .map_err(|problem| vec![problem])?;
    let name = fields.required_id("name");
    if let Some(rule) = name.as_deref().and_then(name_problem) {
        fields.report("name", rule);
    }
    let tenant = fields.required_id("tenant");
    if let Some(rule) = tenant.as_deref().and_then(token_tenant_problem) {
        fields.report("tenant", rule);
    }
    let word = fields.required_raw("role").and_then(|_| fields.text("role"));
    let role = word.as_deref().and_then(Role::of);
    if word.is_some() && role.is_none() {
        fields.report("role", format!("must be one of: {}", Role::ALL.map(Role::as_str).join(", ")));
    }
    let Settings { shared_controls, expires_at } = settings_in(&mut fields);
    if shared_controls == Some(true) && role.is_some_and(|role| !role.operates()) {
        fields.report("shared_controls", "needs the role operator or admin");
    }
    let problems = fields.into_problems();
    match (problems.is_empty(), name, tenant, role) {
        (true, Some(name), Some(tenant), Some(role)) => {
            Ok(NewToken { name, tenant, role, shared_controls, expires_at: expires_at.flatten() })
        }
        _ => Err(problems),
    }
}

fn settings_in(fields: &mut Fields<'_>) -> Settings {
    let right = fields.raw("shared_controls").map(|raw| serde_json::from_str(raw.get()));
    let shared_controls =
        right.and_then(|right| right.map_err(|_| fields.report("shared_controls", "must be true or false")).ok());
    let date = fields.text("expires_at").map(|text| parse_expiry(&text));
    let date = date.and_then(|date| date.map_err(|rule| fields.report("expires_at", rule)).ok());
    Settings { shared_controls, expires_at: (date.is_some() || fields.is_null("expires_at")).then_some(date) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_are_long_recognisable_and_never_the_same() {
        let (one, other) = (fresh_token(), fresh_token());
        assert_ne!(one, other);
        assert_eq!((one.len(), other.len()), (46, 46));
        assert!(
            one.starts_with("jr_")
                && one.bytes().skip(3).all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
        );
    }

    #[test]
    fn debug_output_hides_a_created_token() {
        let made = MadeToken {
            name: "n".to_owned(),
            tenant: "t".to_owned(),
            role: Role::Client,
            shared_controls: false,
            expires_at: None,
            token: "jr_x".to_owned(),
        };
        assert!(!format!("{made:?}").contains("jr_"));
    }

    #[test]
    fn every_problem_of_a_token_is_listed() {
        let raw: Box<RawValue> = serde_json::from_str(r#"{"name":"","role":"king","more":1}"#).expect("JSON");
        let paths: Vec<String> = checked(&raw).expect_err("refused").into_iter().map(|problem| problem.path).collect();
        assert_eq!(paths, ["$.more", "$.name", "$.tenant", "$.role"]);
    }
}
