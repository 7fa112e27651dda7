//! `/v1/admin/lanes`: backlog, weights, caps and pausing. All tenants share the lanes.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::InvalidField;
use judge_relay_operations::fields::Fields;
use judge_relay_store::lanes as store;
use judge_relay_store::lanes::{Change, LaneReport, WEIGHT_MAX};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;

use super::{done, typed};
use crate::Api;
use crate::answers::{ForSharedControls, ForViewers, WithBody};
use crate::auth::{Permission, caller};
use crate::body::read_json;
use crate::error::{ApiError, ProblemDetails};

/// All lanes.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct LaneList {
    /// In reading order.
    pub items: Vec<LaneReport>,
}

/// Changes to a lane. Omitted fields stay unchanged.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LaneBody {
    /// The lane's share of the dispatches while several lanes have a backlog.
    #[schema(minimum = 1, maximum = 1_000)]
    pub weight: Option<i32>,
    /// Maximum number of its jobs at the controller; null: only the global cap applies.
    #[schema(minimum = 1)]
    pub in_flight_cap: Option<i32>,
    /// The part of the global cap that is reserved for this lane.
    #[schema(minimum = 0)]
    pub reserve: Option<i32>,
}

/// Lists the lanes with their settings, backlog and jobs at the controller.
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
    ($($(#[doc = $help:literal])+ $name:ident $path:literal $change:expr;)+) => {$(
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
            change(&api, &name, $change, &caller.name).await
        }
    )+};
}

verbs! {
    /// Pauses a lane. Every replica stops dispatching from it within a second; jobs at the controller continue.
    pause "/v1/admin/lanes/{name}:pause" Change::paused(true);
    /// Resumes a paused lane.
    resume "/v1/admin/lanes/{name}:resume" Change::paused(false);
}

/// Changes the weight, cap or reserve of a lane. Every replica applies the change within a second.
#[utoipa::path(
    patch, path = "/v1/admin/lanes/{name}", tag = "operators", security(("bearer" = [])),
    params(("name" = String, Path, description = "The lane's name")),
    request_body(content = LaneBody),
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
    let body = read_json(&request, body, api.body_limits.single).await?;
    let asked = checked(&body).map_err(ApiError::Invalid)?;
    change(&api, &name, asked, &caller.name).await
}

async fn change(api: &Api, name: &str, change: Change, by: &str) -> Result<HttpResponse, ApiError> {
    done(api.store(store::change(&api.pool, name, change, by)).await?, "lane")?;
    (api.wake)();
    let lanes = api.store(store::report(&api.pool)).await?;
    let lane = lanes.into_iter().find(|lane| lane.name == name).ok_or(ApiError::NotFound("lane"))?;
    Ok(HttpResponse::Ok().json(lane))
}

fn checked(raw: &RawValue) -> Result<Change, Vec<InvalidField>> {
    let known = ["weight", "in_flight_cap", "reserve"];
    let mut fields = Fields::of(raw, "$", &known).map_err(|problem| vec![problem])?;
    let weight = number(&mut fields, "weight", 1, WEIGHT_MAX);
    let in_flight_cap = number(&mut fields, "in_flight_cap", 1, i32::MAX).map(Some);
    let in_flight_cap = if fields.is_null("in_flight_cap") { Some(None) } else { in_flight_cap };
    let change = Change { weight, in_flight_cap, reserve: number(&mut fields, "reserve", 0, i32::MAX), paused: None };
    let mut problems = fields.into_problems();
    if problems.is_empty() && change == Change::default() {
        problems.push(InvalidField::new("$", format!("must have at least one of {}", known.join(", "))));
    }
    if problems.is_empty() { Ok(change) } else { Err(problems) }
}

fn number(fields: &mut Fields<'_>, name: &str, min: i32, max: i32) -> Option<i32> {
    let rule = format!("must be a whole number between {min} and {max}");
    let number: i32 = typed(fields, name, &rule)?;
    if !(min..=max).contains(&number) {
        fields.report(name, rule);
    }
    Some(number)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<Change, Vec<String>> {
        let raw: Box<RawValue> = serde_json::from_str(text).expect("JSON");
        checked(&raw).map_err(|problems| problems.into_iter().map(|problem| problem.path).collect())
    }

    #[test]
    fn null_removes_a_cap_and_omitted_fields_stay() {
        let none = Change { in_flight_cap: Some(None), ..Change::default() };
        assert_eq!(read(r#"{"in_flight_cap":null}"#), Ok(none));
        let some = Change { weight: Some(3), in_flight_cap: Some(Some(7)), reserve: Some(0), paused: None };
        assert_eq!(read(r#"{"weight":3,"in_flight_cap":7,"reserve":0}"#), Ok(some));
    }

    #[test]
    fn every_problem_is_listed() {
        let bad = read(r#"{"weight":0,"in_flight_cap":0,"reserve":-1,"paused":true}"#).expect_err("refused");
        assert_eq!(bad, ["$.paused", "$.weight", "$.in_flight_cap", "$.reserve"]);
        assert_eq!(read("{}").expect_err("refused"), ["$"]);
    }
}
