//! Lanes. Each method returns all of them.

use judge_relay_operations::common::api_client::{Method, Request, segment};
use judge_relay_operations::delivery::lanes::{self, SetLane};
use judge_relay_operations::{OperationError, Outcome};
use judge_relay_store::delivery::lanes::{self as store, LaneReport};

use super::Backend;
use crate::service::pages::Page;

impl Backend<'_> {
    pub(crate) async fn lanes(self) -> Outcome<Vec<LaneReport>> {
        match self {
            Backend::Database(session) => Ok(store::report(session.pool).await?),
            Backend::Service(service) => Ok(service.json::<Page<_>>(Request::get("/v1/admin/lanes")).await?.items),
        }
    }

    /// Changes none of the lanes if a name is unknown.
    pub(crate) async fn set_lanes_paused(self, names: &[String], paused: bool) -> Outcome<Vec<LaneReport>> {
        let service = match self {
            Backend::Database(session) => {
                return lanes::set_paused(session, &Vec::from_iter(names.iter().map(String::as_str)), paused).await;
            }
            Backend::Service(service) => service,
        };
        let known = Vec::from_iter(self.lanes().await?.into_iter().map(|lane| lane.name));
        if !names.iter().all(|name| known.contains(name)) {
            return Err(OperationError::NoSuchName("lane", known));
        }
        let verb = if paused { "pause" } else { "resume" };
        for name in names {
            service.answer(Request::post(&format!("/v1/admin/lanes/{}:{verb}", segment(name)))).await?;
        }
        self.lanes().await
    }

    pub(crate) async fn set_lane(self, name: &str, command: SetLane) -> Outcome<Vec<LaneReport>> {
        match self {
            Backend::Database(session) => lanes::set(session, None, name, command.into()).await,
            Backend::Service(service) => {
                let path = format!("/v1/admin/lanes/{}", segment(name));
                service.answer(Request::new(Method::PATCH, &path).command(&command)).await?;
                self.lanes().await
            }
        }
    }
}
