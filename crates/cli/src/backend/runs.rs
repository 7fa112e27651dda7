//! Runs.

use judge_relay_operations::Outcome;
use judge_relay_operations::common::api_client::Request;
use judge_relay_operations::delivery::languages::LanguageNames;
use judge_relay_operations::problems::runs::{self, Run, StartRun};
use uuid::Uuid;

use super::Backend;

impl Backend<'_> {
    /// A run has no idempotency key, so the request is only repeated if it wasn't sent.
    pub(crate) async fn start_run(self, command: StartRun) -> Outcome<Uuid> {
        match self {
            Backend::Database(session) => {
                runs::start(session, command.into(), &LanguageNames::read(session.pool).await?).await
            }
            Backend::Service(service) => Ok(service.json::<Run>(Request::post("/v1/runs").command(&command)).await?.id),
        }
    }

    /// The service waits a little for the run's end.
    pub(crate) async fn poll_run(self, id: Uuid) -> Outcome<Run> {
        match self {
            Backend::Database(session) => runs::read(session, id).await,
            Backend::Service(service) => {
                service.json(Request::get(&format!("/v1/runs/{id}")).query("wait", "5").query("details", "true")).await
            }
        }
    }
}
