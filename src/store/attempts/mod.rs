//! The `judge_attempts` table: one row for each time a generation was sent to the controller.
//!
//! A row's life: `begin` (sending) → `record` (accepted, ambiguous, or closed) → finished or closed in `results`. Nothing here
//! talks to the controller or to Redis.

mod at_once;
mod begin;
mod record;

use diesel::sql_types::{Bool, Double, Integer, Nullable, Text, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;

pub use self::begin::{Begun, Request, Rules, ToSend, begin};
pub use self::record::{Progress, Progressed, Sent, progress, record};
use super::statement::statement;
use super::{Pool, StoreResult};
pub use crate::protocol::controller::answer::SendOutcome;
use crate::protocol::{Generation, SubmissionId};

/// Does this entry's generation still need an attempt that nobody else is making?
pub async fn is_needed(
    pool: &Pool,
    submission: SubmissionId,
    generation: Generation,
    stream_id: &str,
) -> StoreResult<bool> {
    let sql = "select exists (
                   select 1 from submissions s
                   where s.id = $1 and s.generation = $2 and s.state in ('pending', 'judging')
                     and not exists (
                         select 1 from judge_attempts a
                         where a.submission_id = s.id and a.purpose = 'live'
                           and (a.state in ('accepted', 'ambiguous')
                                or a.state = 'sending' and a.stream_id is distinct from $3)))";
    let needed = statement::<Bool>(sql)
        .bind::<SqlUuid, _>(submission.0)
        .bind::<Integer, _>(generation.0)
        .bind::<Text, _>(stream_id)
        .get_result(&mut pool.get().await?)
        .await?;
    Ok(needed)
}

/// For how long the oldest live attempt has been under way, seconds; none: there is none.
pub async fn oldest_live_seconds(pool: &Pool) -> StoreResult<Option<f64>> {
    let sql = "select extract(epoch from clock_timestamp() - min(started_at))::float8 from judge_attempts where finished_at is null";
    Ok(statement::<Nullable<Double>>(sql).get_result(&mut pool.get().await?).await?)
}
