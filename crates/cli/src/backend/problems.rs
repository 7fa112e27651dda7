//! Problems and their verifications.

use std::fs::File;
use std::future::pending;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use judge_relay_operations::common::api_client::{Method, Request, segment};
use judge_relay_operations::common::fields::id_problem;
use judge_relay_operations::problems::cases::{self, ProblemCase};
use judge_relay_operations::problems::download;
use judge_relay_operations::problems::manage::{self, DeletedProblem, DeletionPreview, SetLimits};
use judge_relay_operations::problems::report::{self, ProblemList, ProblemReport};
use judge_relay_operations::problems::upload::{Input, STOPPED, Upload, UploadedProblem, overtaken};
use judge_relay_operations::problems::verify::{
    self, StartVerification, StoppedVerifications, Verification, ended_early,
};
use judge_relay_operations::{OperationError, Outcome};
use tokio::time::sleep;
use uuid::Uuid;

use super::Backend;
use crate::service::{PAUSE, Service};

/// Problems that are read at once.
const PAGE: i64 = 200;
/// How long one request waits for a verification. Some gateways end a request after 15 seconds.
const VERIFY_WAIT: Duration = Duration::from_secs(10);
/// The default of `JUDGE_RELAY_UPLOAD_BYTES`.
const USUAL_BYTES: u64 = 256 << 20;

impl Backend<'_> {
    pub(crate) async fn problems(self, search: &str, after: Option<&str>) -> Outcome<ProblemList> {
        match self {
            Backend::Database(session) => report::list(session, search, after, PAGE).await,
            Backend::Service(service) => {
                let words = Some(search).filter(|words| !words.is_empty());
                let request = Request::get("/v1/admin/problems").query_if("q", words).query_if("after", after);
                service.json(request.query("limit", &PAGE.to_string())).await
            }
        }
    }

    pub(crate) async fn problem(self, id: &str, number: Option<i32>) -> Outcome<ProblemReport> {
        match self {
            Backend::Database(session) => report::show(session, id, number).await,
            Backend::Service(service) => service.json(request(Method::GET, id, "")?.query_if("version", number)).await,
        }
    }

    pub(crate) async fn case(self, id: &str, version: i32, case: usize) -> Outcome<ProblemCase> {
        match self {
            Backend::Database(session) => {
                cases::read(session, &report::find(session, id, Some(version)).await?, case).await
            }
            Backend::Service(service) => {
                let request = request(Method::GET, id, &format!("/cases/{case}"))?;
                service.json(request.query("version", &version.to_string())).await
            }
        }
    }

    pub(crate) async fn problem_zip(self, id: &str, version: i32) -> Outcome<File> {
        match self {
            Backend::Database(session) => {
                download::zip(session, report::find(session, id, Some(version)).await?, ()).await
            }
            Backend::Service(service) => {
                let request = request(Method::GET, id, "/zip")?.query("version", &version.to_string());
                service.download(request).await
            }
        }
    }

    /// Without `bytes_max`, the limit is the service's, or the default with the database.
    pub(crate) async fn upload(
        self,
        upload: Upload,
        path: PathBuf,
        bytes_max: Option<u64>,
    ) -> Outcome<UploadedProblem> {
        match self {
            Backend::Database(session) => {
                upload.finish(session, Input::Local(path), bytes_max.unwrap_or(USUAL_BYTES), (), pending()).await
            }
            Backend::Service(service) => {
                let previous = self.current_version(&upload.problem_id).await?;
                let zip = upload.pack(path, service.upload_bytes().min(bytes_max.unwrap_or(u64::MAX))).await?;
                let mut uploaded = send(service, &upload, previous, zip).await?;
                // A try whose response was lost has added the version.
                if !uploaded.changed && uploaded.current.version != previous {
                    uploaded.changed = true;
                    uploaded.changes = self.problem(&upload.problem_id, Some(uploaded.current.version)).await?.changes;
                }
                Ok(uploaded)
            }
        }
    }

    /// It's 0 for a missing problem. Unlike a report, the list also works if an upload has to repair the test data.
    async fn current_version(self, id: &str) -> Outcome<i32> {
        let mut after = id.char_indices().skip(1).last().map(|(at, _)| id[..at].to_owned());
        loop {
            let ProblemList { items, next } = self.problems("", after.as_deref()).await?;
            match items.into_iter().find(|one| *one.problem_id >= *id) {
                None if next.is_some() => after = next,
                found => return Ok(found.filter(|one| one.problem_id == id).map_or(0, |one| one.version)),
            }
        }
    }

    pub(crate) async fn set_limits(self, id: &str, limits: SetLimits) -> Outcome<UploadedProblem> {
        match self {
            Backend::Database(session) => manage::set_limits(session, id, limits.into()).await,
            Backend::Service(service) => service.json(request(Method::PATCH, id, "")?.command(&limits)).await,
        }
    }

    pub(crate) async fn restore(self, id: &str, number: i32) -> Outcome<UploadedProblem> {
        match self {
            Backend::Database(session) => manage::restore(session, id, number).await,
            Backend::Service(service) => {
                service.json(request(Method::POST, id, &format!("/versions/{number}:restore"))?).await
            }
        }
    }

    pub(crate) async fn preview_deletion(self, id: &str) -> Outcome<DeletionPreview> {
        match self {
            Backend::Database(session) => manage::preview_deletion(session, id).await,
            Backend::Service(service) => service.json(request(Method::GET, id, "/deletion")?).await,
        }
    }

    pub(crate) async fn delete_problem(self, id: &str) -> Outcome<DeletedProblem> {
        match self {
            Backend::Database(session) => manage::delete(session, id).await,
            Backend::Service(service) => service.json(request(Method::DELETE, id, "")?).await,
        }
    }

    pub(crate) async fn start_verification(self, id: &str, command: StartVerification) -> Outcome<Verification> {
        match self {
            Backend::Database(session) => verify::start(session, id, command.into()).await,
            Backend::Service(service) => {
                service.json(request(Method::POST, id, "/verifications")?.command(&command)).await
            }
        }
    }

    /// With the database, this also takes the next step, so that a verification ends without a replica.
    pub(crate) async fn verification(self, id: Uuid) -> Outcome<Verification> {
        match self {
            Backend::Database(session) => {
                verify::advance(session, id).await?;
                verify::read(session, id).await
            }
            Backend::Service(service) => service.json(Request::get(&format!("/v1/admin/verifications/{id}"))).await,
        }
    }

    pub(crate) async fn stop_verifications(self, id: &str) -> Outcome<StoppedVerifications> {
        match self {
            Backend::Database(session) => verify::stop_all(session, id).await,
            Backend::Service(service) => service.json(request(Method::POST, id, "/verifications:stop")?).await,
        }
    }

    pub(crate) async fn store_time_limit(self, verification: Uuid) -> Outcome<UploadedProblem> {
        match self {
            Backend::Database(session) => verify::store_time_limit(session, verification).await,
            Backend::Service(service) => {
                service.json(Request::post(&format!("/v1/admin/verifications/{verification}:store-time-limit"))).await
            }
        }
    }
}

/// An invalid ID, such as an empty one, could lead to another route.
fn request(method: Method, id: &str, rest: &str) -> Outcome<Request> {
    match id_problem(id) {
        Some(_) => Err(OperationError::NotFound("problem")),
        None => Ok(Request::new(method, &format!("/v1/admin/problems/{}{rest}", segment(id)))),
    }
}

/// If the service stops waiting for the trial, this polls it instead, and then resends the upload to conclude it.
async fn send(service: &Service, upload: &Upload, previous: i32, zip: File) -> Outcome<UploadedProblem> {
    let Upload { problem_id, options, keeps_options, is_dry_run, demands, .. } = upload;
    let mut put =
        request(Method::PUT, problem_id, "")?.query("previous_version", &previous.to_string()).file(zip).repeatable();
    for (name, value) in options.given() {
        put = put.query(&name, &value.as_str().map_or_else(|| value.to_string(), str::to_owned));
    }
    let modes = [("keep_options", keeps_options), ("dry_run", is_dry_run), ("verify", &demands.verifies)];
    for (name, is_on) in modes.into_iter().chain([("skip_trial", &demands.skips_trial)]) {
        put = put.query(name, &is_on.to_string());
    }
    let mut left = demands.timeout();
    loop {
        // At the end of its wait, a mere trial may let the upload through, so that wait stays in one piece.
        let wait = if demands.verifies { left.min(VERIFY_WAIT) } else { left };
        let sent_at = Instant::now();
        let id = match service.json(put.clone().query("timeout_seconds", &wait.as_secs().to_string())).await {
            Err(OperationError::TrialUnfinished(why, id))
                if why == STOPPED || wait < left && sent_at.elapsed() >= wait =>
            {
                id
            }
            ended => return ended,
        };
        loop {
            sleep(PAUSE).await;
            match Backend::Service(service).verification(id).await {
                Err(OperationError::NotFound(_)) => return Err(overtaken()),
                Err(error) => return Err(error),
                Ok(Verification { failure: Some(why), .. }) => return Err(OperationError::NotNow(ended_early(&why))),
                Ok(verification) if verification.finished || sent_at.elapsed() >= left => break,
                Ok(verification) if verify::is_paused(&verification) => {
                    left = Duration::ZERO;
                    break;
                }
                Ok(_) => {}
            }
        }
        left = left.saturating_sub(sent_at.elapsed());
    }
}
