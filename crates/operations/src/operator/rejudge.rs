//! The rejudge of one submission, and the options that it shares with a batch.

use judge_relay_protocol::heng::json::Violation;
use judge_relay_protocol::heng::request::Patch;
use judge_relay_protocol::{Generation, SubmissionId};
use judge_relay_store::audit::Creation;
use judge_relay_store::delivery::transitions::{NewRequest, RejudgeItem, RejudgeOrder};
use judge_relay_store::operator::rejudge::{self as store, Priority};
use serde_json::value::RawValue;

use crate::common::command::{FieldValue, Input, Validation, typed};
use crate::common::creation::{Key, stored_id, validate_key};
use crate::common::fields::Fields;
use crate::delivery::lanes;
use crate::delivery::submissions::body::unknown_lane;
use crate::{InvalidField, OperationError, Outcome, Session, command, done};

command! {
    /// The options for a rejudge, all of which are optional.
    #[schema(as = RejudgeBody)]
    pub struct Rejudge {
        /// The priority. The default is `low`, unless you specify `lane`. The priority is never lowered for a
        /// submission that's still waiting for its first verdict.
        pub priority: Option<Priority>,
        /// The lane to wait in. Use this instead of `priority`.
        pub lane: Option<String>,
        /// The parts of the request to replace. You can replace the whole of `data`, `dynamicFiles` or `test`,
        /// individual fields of `spj` or `interactor`, and individual `limits`. The patched request is validated like a
        /// new submission, and it must still provide the files that its cases refer to. You can't patch a submission
        /// for an uploaded problem. It's rejudged with the problem's current version instead.
        #[schema(value_type = Option<RequestPatch>)]
        pub patch: Option<Box<RawValue>>,
        /// The reason, in up to 128 characters. It's shown in the list of the submission's judgings.
        pub reason: Option<String>,
    }
}

/// Names the schema of what a rejudge may change.
#[derive(utoipa::ToSchema)]
pub(crate) struct RequestPatch {}

impl FieldValue for Priority {
    fn read_value(fields: &mut Fields<'_>, name: &str) -> Option<Priority> {
        typed(fields, name, "must be low, normal or high")
    }
}

pub struct Rejudged {
    pub generation: Generation,
    /// False if an earlier command with the same key has started it.
    pub is_new: bool,
}

/// Starts a new generation of a submission.
pub async fn rejudge(session: Session<'_>, id: SubmissionId, input: Input<Rejudge>, key: Key) -> Outcome<Rejudged> {
    let (Session { pool, tenant, by, .. }, lanes) = (session, lanes::names(session).await?);
    let (key, reason, (lane, patch)) = input.validated(|command, validation| {
        (validate_key(key, validation), command.reason.clone(), validate(command, &lanes, validation))
    })?;
    let found = session.store(store::request(pool, tenant, id)).await?;
    let (from, text) = found.ok_or(OperationError::NotFound("submission"))?;
    let text = text.ok_or_else(|| OperationError::NotNow(store::NO_REQUEST.to_owned()))?;
    let request =
        patch.as_ref().map(|patch| patch.apply(&text).map(NewRequest::from)).transpose().map_err(below_patch)?;
    let (item, command) = (
        RejudgeItem { submission: id, from, request },
        RejudgeOrder { tenant, lane: &lane, by, patch: patch.as_ref(), reason: reason.as_deref() },
    );
    let (creation, answered) = match &key {
        Some(key) => session.store(store::rejudge_once(pool, item, &command, key)).await?,
        None => (Creation::New, session.store(store::rejudge(pool, item, &command)).await?),
    };
    stored_id(creation, id.0, "A rejudge of submission")?;
    Ok(Rejudged { generation: done(answered, "submission")?, is_new: creation == Creation::New })
}

/// Returns the lane to wait in, and the patch.
pub(crate) fn validate(command: Rejudge, lanes: &[String], validation: &mut Validation) -> (String, Option<Patch>) {
    let of_priority = command.priority.map(Priority::lane);
    let lane = command.lane.unwrap_or_else(|| of_priority.unwrap_or(store::LANE).to_owned());
    if let Some(other) = of_priority.filter(|other| *other != lane) {
        validation.report("$.priority", format!("stands for lane {other}: give either priority or lane"));
    }
    if !lanes.contains(&lane) {
        validation.report("$.lane", unknown_lane(lanes));
    }
    validation.id("$.reason", command.reason.as_deref());
    let patch = command.patch.map(|raw| Patch::parse(raw.get().as_bytes())).transpose();
    (lane, patch.map_err(|problems| validation.report_all(below_patch(problems))).ok().flatten())
}

/// The problems of a patch or a patched request, as those of the field `patch`.
pub(super) fn below_patch(problems: Vec<Violation>) -> Vec<InvalidField> {
    problems.into_iter().map(|problem| InvalidField::below("$.patch", problem)).collect()
}
