//! The `dead_letters` table: what a person must look at.

use diesel::sql_types::{Binary, Integer, Nullable, Text, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use super::statement::command;
use super::transitions::{Park, park_with};
use super::{Pool, StoreResult};
use crate::protocol::{Generation, SubmissionId};

/// Something that nobody can handle, kept whole.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeadEntry {
    /// The actor that gave up.
    pub boundary: &'static str,
    /// Letters of one cause are shown together.
    pub cause_class: &'static str,
    /// What happened, for people.
    pub message: String,
    /// The stream, or what else it came by.
    pub stream: String,
    /// Its id in there: what has the same is the same, and one letter.
    pub stream_id: String,
    /// What it was: an entry's fields as JSON, a finish's body; none when ids are all that it held, which the letter has anyway.
    pub payload: Option<Vec<u8>>,
    /// The submission it speaks of, if that can be read; it is parked in the same transaction.
    pub submission: Option<(SubmissionId, Generation)>,
}

impl DeadEntry {
    /// What happened, without the foreign text that `message` may hold.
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

const KEEP: &str = "
    insert into dead_letters (id, boundary, cause_class, message, stream, stream_id, payload, submission_id, generation, summary)
    values ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)
    on conflict (stream, stream_id) where stream is not null do nothing";

/// Keeps something as a dead letter and parks the submission it speaks of; an entry may be acked afterwards. The same twice is
/// one letter, and so are the parking and what it was for.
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
            // A letter of before may be resolved: whatever is parked now needs an open one.
            park_with(connection, &[park_row], !is_new).await
        })
        .await
}

/// Is the letter new?
async fn insert(connection: &mut AsyncPgConnection, entry: &DeadEntry, payload: &[u8]) -> StoreResult<bool> {
    let inserted = command(KEEP)
        .bind::<SqlUuid, _>(Uuid::now_v7())
        .bind::<Text, _>(entry.boundary)
        .bind::<Text, _>(entry.cause_class)
        .bind::<Text, _>(&entry.message)
        .bind::<Text, _>(&entry.stream)
        .bind::<Text, _>(&entry.stream_id)
        .bind::<Binary, _>(payload)
        .bind::<Nullable<SqlUuid>, _>(entry.submission.map(|(submission, _)| submission.0))
        .bind::<Nullable<Integer>, _>(entry.submission.map(|(_, generation)| generation.0))
        .bind::<Text, _>(entry.summary())
        .execute(connection)
        .await?;
    Ok(inserted > 0)
}
