//! Waits for the verdict of a submission.

use judge_relay_operations::{OperationError, Outcome, Session};
use judge_relay_protocol::submission::State;
use judge_relay_store::delivery::live_status::{self, LiveStatus};
use uuid::Uuid;

use crate::waiting;

/// Returns once the submission is judged, parked or cancelled.
pub(super) async fn wait(session: Session<'_>, id: Uuid) -> Outcome<LiveStatus> {
    let poll = async || {
        let (_, status) = live_status::read(session.pool, id).await?.ok_or(OperationError::NotFound("submission"))?;
        Ok((status.is_final() || status.state == State::Parked).then_some(status))
    };
    let text = format!("Submission {id} has no verdict yet. `judge-relay status` shows whether judging is held up.");
    waiting::until_explained(poll, async || Ok(text.clone())).await
}
