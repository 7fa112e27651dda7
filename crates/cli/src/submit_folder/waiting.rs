//! Waits for the verdicts of the submitted programs.

use judge_relay_base::visible;
use judge_relay_grading::projects::graded::Graded;
use judge_relay_operations::{OperationError, Outcome, Session};
use judge_relay_protocol::submission::State;
use judge_relay_store::delivery::live_status::{self, LiveStatus};
use uuid::Uuid;

use super::submitter::Submitted;
use crate::waiting;

/// Prints a line for each submission as it ends.
pub(super) async fn wait_for_all(session: Session<'_>, submitted: Vec<Submitted>) -> Outcome<Vec<Graded>> {
    let total = submitted.len();
    let mut graded = Vec::new();
    for Submitted { program, used, receipt } in submitted {
        let status = wait(session, receipt.id.0).await?;
        let points = |points: Option<f64>| points?.try_into().ok();
        let one = Graded {
            program,
            used,
            id: status.id,
            verdict: status.verdict.as_ref().filter(|_| status.state == State::Judged).map(ToString::to_string),
            score: points(status.score),
            max_score: points(status.max_score),
            is_excluded: status.excluded,
            is_unchanged: receipt.replayed,
        };
        let outcome = one.verdict.clone().unwrap_or_else(|| format!("{} as {}", status.state, status.id));
        let note = if one.is_unchanged { " (unchanged)" } else { "" };
        err!("[{}/{total}] {}: {outcome}{note}", graded.len() + 1, visible::line(&one.program.user));
        graded.push(one);
    }
    Ok(graded)
}

async fn wait(session: Session<'_>, id: Uuid) -> Outcome<LiveStatus> {
    let poll = async || {
        let (_, status) = live_status::read(session.pool, id).await?.ok_or(OperationError::NotFound("submission"))?;
        Ok((status.is_final() || status.state == State::Parked).then_some(status))
    };
    let text = format!("Submission {id} has no verdict yet. `judge-relay status` shows whether judging is held up.");
    waiting::until_explained(poll, async || Ok(text.clone())).await
}
