//! `/v1/admin/lanes`: backlog, weights, caps and pausing. All tenants share the lanes.

use actix_web::{HttpResponse, web};
use judge_relay_operations::delivery::lanes::{self, SetLane};
use judge_relay_store::delivery::lanes as store;
use judge_relay_store::delivery::lanes::LaneReport;
use serde::Serialize;
use utoipa::ToSchema;

use crate::Api;
use crate::call::{Call, ReadStatus, Reply, SharedControls};
use crate::error::ApiError;

/// All lanes.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct LaneList {
    /// The lanes, in the order that they're read.
    pub items: Vec<LaneReport>,
}

/// Lists the lanes with their settings, their backlog and their jobs at the judge.
#[utoipa::path(
    get, path = "/v1/admin/lanes", tag = "operators",
    responses((status = 200, description = "The lanes", body = LaneList)),
)]
pub async fn list(call: Call<ReadStatus>) -> Reply {
    let items = call.store(store::report(call.pool())).await?;
    Ok(HttpResponse::Ok().json(LaneList { items }))
}

/// Defines the handler of one action on a lane.
macro_rules! verbs {
    ($($(#[doc = $help:literal])+ $name:ident $path:literal $paused:literal;)+) => {$(
        $(#[doc = $help])+
        #[utoipa::path(
            post, path = $path, tag = "operators",
            params(("name" = String, Path, description = "The lane's name")),
            responses(
                (status = 200, description = "The updated lane", body = LaneReport),
                (status = 404, description = "The lane doesn't exist"),
            ),
        )]
        pub async fn $name(call: Call<SharedControls>, name: web::Path<String>) -> Reply {
            changed(&call.api, &name, lanes::set_paused(call.session(), &[&name], $paused).await?)
        }
    )+};
}

verbs! {
    /// Pauses a lane. Every replica stops dispatching from it within a second, but jobs that are already at the judge
    /// continue.
    pause "/v1/admin/lanes/{name}:pause" true;
    /// Resumes a paused lane.
    resume "/v1/admin/lanes/{name}:resume" false;
}

/// Changes the weight, cap or reserve of a lane. Every replica applies the change within a second.
#[utoipa::path(
    patch, path = "/v1/admin/lanes/{name}", tag = "operators",
    params(("name" = String, Path, description = "The lane's name")),
    request_body(content = SetLane),
    responses(
        (status = 200, description = "The updated lane", body = LaneReport),
        (status = 404, description = "The lane doesn't exist"),
        (status = 409, description = "The reserve is too high, or a field doesn't have its `expected` value"),
    ),
)]
pub async fn set(call: Call<SharedControls>, name: web::Path<String>, body: web::Payload) -> Reply {
    let input = call.command(body).await?;
    changed(&call.api, &name, lanes::set(call.session(), call.api.in_flight_cap, &name, input).await?)
}

fn changed(api: &Api, name: &str, lanes: Vec<LaneReport>) -> Reply {
    (api.wake)();
    Ok(HttpResponse::Ok().json(lanes.into_iter().find(|lane| lane.name == name).ok_or(ApiError::NotFound("lane"))?))
}
