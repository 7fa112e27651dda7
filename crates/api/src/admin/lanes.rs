//! `/v1/admin/lanes`: backlog, weights, caps and pausing. All tenants share the lanes.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::lanes::{self, SetLane};
use judge_relay_store::lanes as store;
use judge_relay_store::lanes::LaneReport;
use serde::Serialize;
use utoipa::ToSchema;

use crate::Api;
use crate::auth::{Permission, caller};
use crate::body::read_command;
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::{ForSharedControls, ForViewers, WithBody};

/// All lanes.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct LaneList {
    /// In reading order.
    pub items: Vec<LaneReport>,
}

/// Lists the lanes with their settings, backlog and jobs at the judge.
#[utoipa::path(
    get, path = "/v1/admin/lanes", tag = "operators", security(("bearer" = [])),
    responses(
        (status = 200, description = "The lanes", body = LaneList),
        ForViewers,
    )
)]
pub async fn list(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    caller(&api, &request, Permission::ReadStatus).await?;
    let items = api.store(store::report(&api.pool)).await?;
    Ok(HttpResponse::Ok().json(LaneList { items }))
}

/// Defines the handler of one action on a lane.
macro_rules! verbs {
    ($($(#[doc = $help:literal])+ $name:ident $path:literal $paused:literal;)+) => {$(
        $(#[doc = $help])+
        #[utoipa::path(
            post, path = $path, tag = "operators", security(("bearer" = [])),
            params(("name" = String, Path, description = "The lane's name")),
            responses(
                (status = 200, description = "The lane as it is now", body = LaneReport),
                (status = 404, description = "There is no such lane", body = ProblemDetails, content_type = "application/problem+json"),
                ForSharedControls,
            )
        )]
        pub async fn $name(api: web::Data<Api>, request: HttpRequest, name: web::Path<String>) -> Result<HttpResponse, ApiError> {
            let caller = caller(&api, &request, Permission::SharedControls).await?;
            changed(&api, &name, lanes::set_paused(api.session(&caller), &[&name], $paused).await?)
        }
    )+};
}

verbs! {
    /// Pauses a lane. Every replica stops dispatching from it within a second; jobs at the judge continue.
    pause "/v1/admin/lanes/{name}:pause" true;
    /// Resumes a paused lane.
    resume "/v1/admin/lanes/{name}:resume" false;
}

/// Changes the weight, cap or reserve of a lane. Every replica applies the change within a second.
#[utoipa::path(
    patch, path = "/v1/admin/lanes/{name}", tag = "operators", security(("bearer" = [])),
    params(("name" = String, Path, description = "The lane's name")),
    request_body(content = SetLane),
    responses(
        (status = 200, description = "The lane as it is now", body = LaneReport),
        (status = 404, description = "There is no such lane", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForSharedControls, WithBody,
    )
)]
pub async fn set(
    api: web::Data<Api>,
    request: HttpRequest,
    name: web::Path<String>,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::SharedControls).await?;
    let input = read_command(&api, &request, body).await?;
    changed(&api, &name, lanes::set(api.session(&caller), &name, input).await?)
}

fn changed(api: &Api, name: &str, lanes: Vec<LaneReport>) -> Result<HttpResponse, ApiError> {
    (api.wake)();
    Ok(HttpResponse::Ok().json(lanes.into_iter().find(|lane| lane.name == name).ok_or(ApiError::NotFound("lane"))?))
}
