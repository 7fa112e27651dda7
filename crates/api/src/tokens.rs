//! `/v1/admin/tokens`: bearer tokens, shown once and kept only as a hash; rotation needs no downtime.
//!
//! What a role may do is in `auth`.

use std::fmt;

use actix_web::{HttpRequest, HttpResponse, web};
use chrono::{DateTime, Utc};
use judge_relay_operations::command::Nullable;
use judge_relay_operations::tokens::{self, Authority, NewToken, Role, TokenSettings};
use judge_relay_store::tokens::{self as store, Token, TokenReport};
use serde::Serialize;
use utoipa::ToSchema;

use super::Api;
use super::auth::{Caller, Permission, caller, tenant_asked_for};
use super::body::read_command;
use super::error::{ApiError, ProblemDetails};
use super::error_responses::{WithBody, WithToken};
use super::paging::Parameters;
use super::query::Query;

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
    let authority = Authority { any_tenant: caller.is_environment_admin, shared_controls: caller.shared_controls };
    created(tokens::create(api.session(&caller), authority, read_command(&api, &request, body).await?).await?)
}

fn created((stored, token): (Token, String)) -> Result<HttpResponse, ApiError> {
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
    let successor = tokens::rotate(api.session(&caller), authority(&request, &caller)?, &name).await?;
    api.tokens.forget(&name);
    created(successor)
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
    let input = read_command(&api, &request, body).await?;
    let token = tokens::set(api.session(&caller), authority(&request, &caller)?, &name, input).await?;
    api.tokens.forget(&name);
    let (shared_controls, expires_at) = (Some(token.shared_controls), Nullable(Some(token.expires_at)));
    Ok(HttpResponse::Ok().json(TokenSettings { shared_controls, expires_at }))
}

/// Names are unique across tenants, so the environment's administrator need not name the tenant.
fn authority(request: &HttpRequest, caller: &Caller) -> Result<Authority, ApiError> {
    let any_tenant = caller.is_environment_admin && tenant_asked_for(request)?.is_none();
    Ok(Authority { any_tenant, shared_controls: caller.shared_controls })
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
    tokens::revoke(api.session(&caller), authority(&request, &caller)?, &name, is_older_meant).await?;
    api.tokens.forget(&name);
    Ok(HttpResponse::NoContent().finish())
}

#[cfg(test)]
mod tests {
    use super::*;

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
}
