//! Stored gradings. A grading [keeps](keeping) what only its download can tell about each hand-in. [Reading](reading)
//! it adds the current verdicts, and decides the grades as the grading did. A [review] records which of them are
//! withheld.

mod class;
pub(crate) mod keeping;
mod reading;
mod rejudge;
pub mod review;
pub(crate) mod students;

use judge_relay_grading::grades::hand_in::HandIn;
use judge_relay_operations::{OperationError, Outcome, Session};
use judge_relay_store::audit::{self, Action, DONE};
use serde::{Deserialize, Serialize};
use serde_json::json;
use uuid::Uuid;

pub use self::reading::{FeedbackFor, Filling, ReadOptions, StoredGrading, read};
pub use self::rejudge::{await_verdicts, rejudge};
use crate::feedback::Cover;
pub use crate::store::hand_ins::{GradingKey, GradingSummary};
use crate::store::{hand_ins, removal};

/// The most gradings of a list.
pub const LIST_MAX: i64 = 1_000;
const GRADING: &str = "stored grading";

/// The column `hand_ins.details`. If its JSON changes, the stored rows need a migration.
#[derive(Serialize, Deserialize)]
struct Details {
    /// The value of `--platform`.
    platform: Option<String>,
    is_anonymous: bool,
    hand_in: HandIn,
    /// The number of judged hand-ins in its download.
    #[serde(default)]
    batch_size: usize,
    /// `None` if nothing was submitted.
    program: Option<JudgedProgram>,
}

#[derive(Serialize, Deserialize)]
struct JudgedProgram {
    language: String,
    cover: Cover,
    /// The submissions that didn't do better.
    #[serde(default)]
    other_tries: Vec<Uuid>,
}

/// The newest come first.
pub async fn list(
    session: Session<'_>,
    problem_id: Option<&str>,
    course_id: Option<&str>,
) -> Outcome<Vec<GradingSummary>> {
    session.store(hand_ins::list(session.pool, session.tenant, problem_id, course_id, LIST_MAX)).await
}

/// The users whose hand-ins are stored.
pub async fn users(session: Session<'_>, key: &GradingKey) -> Outcome<Vec<String>> {
    let rows = session.store(hand_ins::read(session.pool, session.tenant, key)).await?;
    Ok(rows.into_iter().map(|row| row.user_id).collect())
}

/// The submissions that gradings have made for the student are excluded, so the student also leaves the results.
pub async fn remove_student(session: Session<'_>, key: &GradingKey, user_id: &str) -> Outcome<()> {
    let is_removed = session.store(removal::remove(session.pool, session.tenant, key, user_id, session.by)).await?;
    if is_removed { Ok(()) } else { Err(OperationError::NotFound("student")) }
}

/// The submissions stay, and all of them count in the results again.
pub async fn delete(session: Session<'_>, key: &GradingKey) -> Outcome<()> {
    let Session { pool, tenant, by, .. } = session;
    let count = session.store(hand_ins::delete(pool, tenant, key)).await?;
    if count == 0 {
        return Err(OperationError::NotFound(GRADING));
    }
    let details = json!({ "tenant": tenant, "count": count, "course": key.course_id, "contest": key.contest_id });
    let action = Action { actor: by, action: "grading.delete", target: &key.problem_id, outcome: DONE, details };
    session.store(async { audit::record(&mut *pool.get().await?, &action).await }).await
}
