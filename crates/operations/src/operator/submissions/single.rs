//! Redrive, cancel, exclude and include of one submission. `protocol::submission::operator` decides what its state allows.

use judge_relay_protocol::SubmissionId;
use judge_relay_store::audit::Answered;
use judge_relay_store::delivery::transitions::Withdrawn;
use judge_relay_store::operator::cancel::{self, Canceller};
use judge_relay_store::operator::exclusions::{self, ExclusionChange};
use judge_relay_store::operator::redrive::{self, Redriven};

use crate::common::command::Input;
use crate::{Outcome, Session, command, done};

command! {
    /// A request to exclude or include one submission.
    #[schema(as = ExclusionBody)]
    pub struct SetExcluded {
        /// The reason, in up to 128 characters.
        pub reason: Option<String>,
    }
}

/// Sends a parked submission again, and releases its quarantined rows.
pub async fn redrive(session: Session<'_>, id: SubmissionId) -> Outcome<Redriven> {
    let Session { pool, tenant, by, .. } = session;
    let command = redrive::RedriveOrder { tenant, by, action: "submission.redrive", target: &id.to_string() };
    only(session.store(redrive::redrive(pool, &[id], &command)).await?)
}

/// Cancels a submission or its rejudge before the verdict.
pub async fn cancel(session: Session<'_>, id: SubmissionId, canceller: Canceller) -> Outcome<Withdrawn> {
    let Session { pool, tenant, by, .. } = session;
    done(session.store(cancel::cancel_as(canceller, pool, tenant, id, by)).await?, "submission")
}

/// Takes a submission out of the counters, or counts it again.
pub async fn set_excluded(
    session: Session<'_>,
    id: SubmissionId,
    change: ExclusionChange,
    input: Input<SetExcluded>,
) -> Outcome<()> {
    let reason = input.validated(|SetExcluded { reason }, validation| {
        validation.id("$.reason", reason.as_deref());
        reason
    })?;
    let Session { pool, tenant, by, .. } = session;
    let command = exclusions::ExclusionOrder { change, tenant, by, reason: reason.as_deref(), target: &id.to_string() };
    only(session.store(exclusions::change(pool, &[id], &command)).await?)
}

fn only<T>(mut answers: Vec<Answered<T>>) -> Outcome<T> {
    done(answers.pop().unwrap_or(Answered::Missing), "submission")
}
