//! Actions on submissions and users.

use std::collections::BTreeMap;

use judge_relay_operations::common::api_client::Request;
use judge_relay_operations::operator::disqualifications::{self, ChangeDisqualification, DisqualificationAnswer};
use judge_relay_operations::operator::submissions::bulk::{
    self, ChangeMany, ManyOrPreview, SetManyExcluded, SubmissionOutcome,
};
use judge_relay_operations::operator::submissions::single::{self, SetExcluded};
use judge_relay_operations::reports::submissions::selection::{self, RESOLVED_MAX, ResolvedIds};
use judge_relay_operations::{OperationError, Outcome};
use judge_relay_protocol::SubmissionId;
use judge_relay_store::operator::cancel::Canceller;
use judge_relay_store::operator::disqualifications::{self as store, Disqualification};
use judge_relay_store::operator::exclusions::ExclusionChange;
use judge_relay_store::reports::selection::Selection;
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};
use uuid::Uuid;

use super::Backend;

/// What to do to submissions.
#[derive(Clone, Copy)]
pub(crate) enum Action<'a> {
    Redrive,
    Cancel,
    /// With its reason.
    Exclusion(ExclusionChange, Option<&'a str>),
}

impl Action<'_> {
    /// The verb of its routes, and its outcome.
    pub(crate) const fn words(self) -> (&'static str, &'static str) {
        match self {
            Action::Redrive => ("redrive", "redriven"),
            Action::Cancel => ("cancel", "cancelled"),
            Action::Exclusion(change @ ExclusionChange::Exclude, _) => ("exclude", change.outcome()),
            Action::Exclusion(change @ ExclusionChange::Include, _) => ("include", change.outcome()),
        }
    }
}

/// The response to any action on one submission.
#[derive(Deserialize)]
struct Acted {
    id: Uuid,
    outcome: Option<String>,
    cancelled_generation: Option<i32>,
    state: Option<String>,
}

/// A request for an action. Only a dry run may be sent twice.
pub(super) fn post(path: &str, command: &impl Serialize, dry_run: Option<bool>) -> Request {
    let request = Request::post(path).command(command);
    if dry_run == Some(true) { request.repeatable() } else { request }
}

/// The command with its selection as a request has it, which differs from the stored form. A patch keeps its text.
pub(super) fn body_of(command: &impl Serialize, selection: &Selection) -> Outcome<impl Serialize> {
    let write = || {
        let mut fields: BTreeMap<String, Box<RawValue>> = serde_json::from_str(&serde_json::to_string(command)?)?;
        fields.insert("selection".to_owned(), to_raw_value(&selection::as_body(selection))?);
        Ok(fields)
    };
    write().map_err(|error: serde_json::Error| OperationError::Service(format!("can't write the request: {error}")))
}

impl Backend<'_> {
    /// The submissions with these IDs, external IDs or short IDs, in the same order.
    pub(crate) async fn resolve_all(self, texts: &[String]) -> Outcome<Vec<Uuid>> {
        let service = match self {
            Backend::Database(session) => return selection::resolve_all(session, texts).await,
            Backend::Service(service) => service,
        };
        let mut ids = Vec::new();
        for texts in texts.chunks(RESOLVED_MAX) {
            let request = Request::get("/v1/submissions:resolve");
            let request = texts.iter().fold(request, |request, text| request.query("id", text));
            ids.extend(service.json::<ResolvedIds>(request).await?.ids);
        }
        Ok(ids)
    }

    pub(crate) async fn resolve(self, text: &str) -> Outcome<SubmissionId> {
        let id = self.resolve_all(&[text.to_owned()]).await?.pop();
        id.map(SubmissionId).ok_or(OperationError::NotFound("submission"))
    }

    pub(crate) async fn act_on_one(self, action: Action<'_>, id: SubmissionId) -> Outcome<SubmissionOutcome> {
        let (verb, usual_outcome) = action.words();
        let reason = if let Action::Exclusion(_, reason) = action { reason.map(str::to_owned) } else { None };
        let command = SetExcluded { reason };
        Ok(match (self, action) {
            (Backend::Database(session), Action::Redrive) => {
                SubmissionOutcome::redriven(id, single::redrive(session, id).await?)
            }
            (Backend::Database(session), Action::Cancel) => {
                SubmissionOutcome::cancelled(id, single::cancel(session, id, Canceller::Operator).await?)
            }
            (Backend::Database(session), Action::Exclusion(change, _)) => {
                single::set_excluded(session, id, change, command.into()).await?;
                SubmissionOutcome::new(id, usual_outcome)
            }
            (Backend::Service(service), _) => {
                let request = post(&format!("/v1/admin/submissions/{id}:{verb}"), &command, None);
                let Acted { id, outcome, cancelled_generation, state } = service.json(request).await?;
                let outcome = outcome.unwrap_or_else(|| usual_outcome.to_owned());
                SubmissionOutcome { id, outcome, reason: None, cancelled_generation, state }
            }
        })
    }

    /// Acts on one page of a selection.
    pub(crate) async fn act_on_many(self, action: Action<'_>, command: ChangeMany) -> Outcome<ManyOrPreview> {
        let reason = if let Action::Exclusion(_, reason) = action { reason.map(str::to_owned) } else { None };
        let ChangeMany { selection, dry_run, after } = command.clone();
        let with_reason = SetManyExcluded { selection, reason, dry_run, after };
        match (self, action) {
            (Backend::Database(session), Action::Redrive) => bulk::redrive(session, command.into()).await,
            (Backend::Database(session), Action::Cancel) => bulk::cancel(session, command.into()).await,
            (Backend::Database(session), Action::Exclusion(change, _)) => {
                bulk::set_excluded(session, change, with_reason.into()).await
            }
            (Backend::Service(service), _) => {
                let path = format!("/v1/admin/submissions:{}", action.words().0);
                service.json(post(&path, &body_of(&with_reason, &command.selection)?, dry_run)).await
            }
        }
    }

    pub(crate) async fn disqualify(self, command: ChangeDisqualification) -> Outcome<DisqualificationAnswer> {
        match self {
            Backend::Database(session) => disqualifications::disqualify(session, command.into()).await,
            Backend::Service(service) => {
                service.json(post("/v1/admin/users:disqualify", &command, command.dry_run)).await
            }
        }
    }

    pub(crate) async fn reinstate(self, command: ChangeDisqualification) -> Outcome<DisqualificationAnswer> {
        match self {
            Backend::Database(session) => disqualifications::reinstate(session, command.into()).await,
            Backend::Service(service) => {
                service.json(post("/v1/admin/users:reinstate", &command, command.dry_run)).await
            }
        }
    }

    pub(crate) async fn disqualifications(self) -> Outcome<Vec<Disqualification>> {
        match self {
            Backend::Database(session) => Ok(store::list(session.pool, session.tenant, None, i64::MAX).await?),
            Backend::Service(service) => {
                service.list(Request::get("/v1/admin/disqualifications"), None, i64::MAX).await
            }
        }
    }
}
