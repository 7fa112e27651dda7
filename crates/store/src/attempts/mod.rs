//! Attempts (`judge_attempts`): one row for each POST of a generation to the controller.
//!
//! [`begin()`] writes the row as `sending`. [`record()`] makes it `accepted`, `ambiguous` or `closed`. The module
//! `results` ends it when the finish arrives.

mod begin;
mod record;

use diesel::sql_types::{Bool, Double, Integer, Nullable, Text, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
pub use judge_relay_protocol::controller::answer::SendOutcome;
use judge_relay_protocol::{Generation, SubmissionId};

pub use self::begin::{AttemptRules, Begun, JudgingRequest, ToSend, begin};
pub use self::record::{AttemptProgress, Progressed, Sent, progress, record};
use super::statement::statement;
use super::{Pool, StoreResult};

/// Whether this entry's generation still needs an attempt.
pub async fn is_needed(
    pool: &Pool,
    submission: SubmissionId,
    generation: Generation,
    stream_id: &str,
) -> StoreResult<bool> {
    let sql = include_str!("is_needed.sql");
    let needed = statement::<Bool>(sql)
        .bind::<SqlUuid, _>(submission.0)
        .bind::<Integer, _>(generation.0)
        .bind::<Text, _>(stream_id)
        .get_result(&mut pool.get().await?)
        .await?;
    Ok(needed)
}

/// The age of the oldest live attempt in seconds, if there is one.
pub async fn oldest_live_seconds(pool: &Pool) -> StoreResult<Option<f64>> {
    let sql = "select extract(epoch from clock_timestamp() - min(started_at))::float8 from judge_attempts where finished_at is null";
    Ok(statement::<Nullable<Double>>(sql).get_result(&mut pool.get().await?).await?)
}
