//! Rejudges a stored grading after its problem has been corrected.

use judge_relay_operations::common::retry::again;
use judge_relay_operations::{OperationError, Outcome, Session};
use judge_relay_store::StoreResult;
use judge_relay_store::audit::{self, Action, DONE};
use judge_relay_store::reports::scales;
use serde_json::json;
use uuid::Uuid;

use super::class::Class;
use super::{GRADING, GradingKey, review};
use crate::inputs::refusal;
use crate::options::Observer;
use crate::rejudging;

const NO_SCOPE: &str = "this grading has no course or contest, so a rejudge would change other courses' verdicts too";

/// Like a grading, it gives the course the problem's current points. Returns the submissions once each rejudge
/// has begun.
pub async fn rejudge(session: Session<'_>, key: &GradingKey, observer: Observer<'_>) -> Outcome<Vec<Uuid>> {
    Class::read(session, key).await?.ok_or(OperationError::NotFound(GRADING))?;
    if key.course_id.is_none() && key.contest_id.is_none() {
        return Err(refusal(NO_SCOPE));
    }
    again(async || record(session, key).await).await?;
    rejudging::start(session, key, observer).await
}

async fn record(Session { pool, tenant, by, .. }: Session<'_>, key: &GradingKey) -> StoreResult<()> {
    let GradingKey { problem_id, course_id, contest_id } = key;
    let details = json!({ "tenant": tenant, "course": course_id, "contest": contest_id });
    let action = Action { actor: by, action: "grading.rejudge", target: problem_id, outcome: DONE, details };
    let mut connection = pool.get().await?;
    audit::record(&mut connection, &action).await?;
    scales::move_to_current(&mut connection, tenant, Some(problem_id), contest_id.as_deref(), course_id.as_deref())
        .await
}

/// Returns once the `rejudged` submissions and all hand-ins have their verdicts, and the results have followed.
pub async fn await_verdicts(
    session: Session<'_>,
    key: &GradingKey,
    rejudged: &[Uuid],
    observer: Observer<'_>,
) -> Outcome<()> {
    let class = Class::read(session, key).await?.ok_or(OperationError::NotFound(GRADING))?;
    rejudging::wait(session, &[&class.submissions(), rejudged].concat(), observer).await?;
    review::run(session, key).await
}
