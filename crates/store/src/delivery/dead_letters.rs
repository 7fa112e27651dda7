//! Writes dead letters (`dead_letters`): failures that need an operator. [`crate::operator::dead_letters`] lists and
//! dismisses them.
//!
//! A redrive, a rejudge, a cancel and a late verdict resolve the dead letters of their submission themselves.

use diesel::ExpressionMethods;
use diesel::upsert::DecoratableTarget;
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::{Generation, SubmissionId};
use uuid::Uuid;

use super::transitions::{Park, park_with};
use crate::schema::dead_letters;
use crate::{Pool, StoreResult};

/// The summary of a dead letter whose submission names a language that the judger does not offer. It is the stored
/// key by which the status counts them, also in rows of earlier releases, so it must not be reworded.
pub(crate) const LANGUAGE_NOT_OFFERED: &str = "the judger does not offer the language";

/// An item that cannot be processed and is to be dead-lettered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeadEntry {
    /// The actor that gave up.
    pub boundary: &'static str,
    /// The cause by which dead letters are grouped.
    pub cause_class: &'static str,
    /// The error message for operators.
    pub message: String,
    /// The stream or other channel on which it arrived.
    pub stream: String,
    /// Its id in that channel. Items with the same id share one dead letter.
    pub stream_id: String,
    /// An entry's fields as JSON, or the body of a finish. `None` if it held only ids, which the dead letter has
    /// anyway.
    pub payload: Option<Vec<u8>>,
    /// Its submission, if that is readable. It is parked in the same transaction.
    pub submission: Option<(SubmissionId, Generation)>,
}

impl DeadEntry {
    /// What happened, without the third-party error text that `message` may contain.
    fn summary(&self) -> &'static str {
        match self.cause_class {
            "undecodable_entry" => "a stream entry could not be read",
            "attempt_refused" => "its attempt could not be stored",
            "result_refused" => "its result could not be stored",
            "deadline_refused" => "its attempt has passed its deadline and cannot be ended",
            "delivery_budget_spent" => "every process that read its stream entry died",
            _ => "it could not be processed",
        }
    }
}

/// Stores a dead letter and parks its submission. The stream entry may be acknowledged afterwards. Idempotent.
pub async fn keep(pool: &Pool, entry: &DeadEntry) -> StoreResult<()> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let is_new = match &entry.payload {
                Some(payload) => insert(connection, entry, payload).await?,
                None => false,
            };
            let Some((submission, generation)) = entry.submission else { return Ok(()) };
            let park_row = Park {
                submission,
                generation,
                boundary: entry.boundary,
                cause_class: entry.cause_class.to_owned(),
                summary: entry.summary(),
                message: entry.message.clone(),
                event_id: None,
            };
            // An earlier dead letter may be resolved already, and a parked submission needs an open one.
            park_with(connection, &[park_row], !is_new).await
        })
        .await
}

/// Returns whether the dead letter is new.
async fn insert(connection: &mut AsyncPgConnection, entry: &DeadEntry, payload: &[u8]) -> StoreResult<bool> {
    let inserted = diesel::insert_into(dead_letters::table)
        .values((
            dead_letters::id.eq(Uuid::now_v7()),
            dead_letters::boundary.eq(entry.boundary),
            dead_letters::cause_class.eq(entry.cause_class),
            dead_letters::summary.eq(entry.summary()),
            dead_letters::message.eq(&entry.message),
            dead_letters::stream.eq(&entry.stream),
            dead_letters::stream_id.eq(&entry.stream_id),
            dead_letters::payload.eq(payload),
            dead_letters::submission_id.eq(entry.submission.map(|(submission, _)| submission.0)),
            dead_letters::generation.eq(entry.submission.map(|(_, generation)| generation.0)),
        ))
        .on_conflict((dead_letters::stream, dead_letters::stream_id))
        .filter_target(dead_letters::stream.is_not_null())
        .do_nothing()
        .execute(connection)
        .await?;
    Ok(inserted > 0)
}
