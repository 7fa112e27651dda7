//! Creates one submission for an operator. The API validates with the same [`body`](super::body), and writes in groups.

use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::heng::request::Warning;
use judge_relay_store::StoreResult;
use judge_relay_store::delivery::submissions::{self, Mode, NewSubmission, Submitted};
use judge_relay_store::operator::exclusions;
use serde::{Deserialize, Serialize};

use super::short_form;
use crate::delivery::languages::LanguageNames;
use crate::{OperationError, Outcome, Session};

pub const KEY_CANCELLED: &str = "the key was cancelled; use a new key";

pub fn key_belongs_to(id: SubmissionId) -> String {
    format!("the key belongs to submission {id}, which has different content")
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Receipt {
    pub id: SubmissionId,
    /// Whether an earlier request with the same key has created it.
    #[serde(skip_deserializing)]
    pub replayed: bool,
    pub mode: Mode,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Warning>,
}

/// Stores a validated submission unless its key is known. A retry with the same value returns the same receipt.
pub async fn submit(session: Session<'_>, new: &NewSubmission) -> Outcome<Receipt> {
    store(session, new, submissions::submit(session.pool, session.tenant, std::slice::from_ref(new))).await
}

/// Like [`submit`], but a new submission is excluded from the start, with this reason.
pub async fn submit_excluded(session: Session<'_>, new: &NewSubmission, reason: &str) -> Outcome<Receipt> {
    store(session, new, exclusions::submit_excluded(session.pool, session.tenant, new, session.by, reason)).await
}

async fn store(
    session: Session<'_>,
    new: &NewSubmission,
    write: impl Future<Output = StoreResult<Vec<Submitted>>>,
) -> Outcome<Receipt> {
    let mut warnings = new.warnings.clone();
    warnings.extend(session.store(LanguageNames::read(session.pool)).await?.warning(&new.request));
    let stored = session.store(write).await?;
    let receipt = |id, mode| Ok(Receipt { id, replayed: id != new.id, mode, warnings });
    let invalid = |problem| Err(OperationError::Invalid(vec![problem]));
    let refuse = |why| Err(OperationError::NotNow(why));
    match stored.first() {
        Some(Submitted::New) => receipt(new.id, Mode::Live),
        Some(Submitted::Known(id)) => receipt(*id, Mode::Live),
        Some(Submitted::Shadow(id)) => receipt(*id, Mode::Shadow),
        Some(Submitted::KeyCancelled) => refuse(KEY_CANCELLED.to_owned()),
        Some(Submitted::KeyTaken(id)) => refuse(key_belongs_to(*id)),
        Some(Submitted::NoProblem) => invalid(short_form::no_problem("$")),
        Some(Submitted::OtherLanguage { languages }) => invalid(short_form::other_language("$", languages)),
        Some(Submitted::SourceTooLarge { room, bytes }) => invalid(short_form::too_large("$", *room, *bytes)),
        Some(Submitted::NoLane) | None => refuse(format!("lane {} was deleted just now", new.lane)),
    }
}
