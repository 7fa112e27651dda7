//! What the tables remember of how submissions came to be as they are: every row that a step of theirs wrote, with its time.
//!
//! Only SELECTs, page by page over everything: for drills on stores of their own, not for a service under load. Nothing here says which
//! order of steps is possible.

use diesel::sql_types::{Integer, Text, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use serde::Deserialize;
use uuid::Uuid;

use crate::store::reports::decoded;
use crate::store::statement::statement;
use crate::store::{Pool, StoreResult};

/// One submission and its rows. Times are microseconds since 1970 on the database's clock.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct History {
    /// Which submission.
    pub id: Uuid,
    /// Where it is.
    pub state: String,
    /// The work in hand.
    pub generation: i32,
    /// The work that what stands belongs to.
    pub verdict_generation: Option<i32>,
    /// Its outbox rows in their sequence.
    pub outbox: Vec<OutboxRecord>,
    /// Its attempts, the oldest first.
    pub attempts: Vec<AttemptRecord>,
    /// The finishes that were kept, the oldest first.
    pub results: Vec<ResultRecord>,
}

/// An outbox row.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct OutboxRecord {
    /// Its id.
    pub event_id: Uuid,
    /// Its place, from 1 on.
    pub sequence: i64,
    /// Of which work.
    pub generation: i32,
    /// Why it was written.
    pub cause: String,
    /// What its dead letter is called, if it tells of one.
    pub letter: Option<String>,
    /// When it was written.
    pub occurred: i64,
    /// When it was last marked as published.
    pub published: Option<i64>,
    /// It was never published, because it became pointless.
    pub is_superseded: bool,
    /// How often it was sent again on purpose.
    pub replay: i32,
}

/// An attempt.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct AttemptRecord {
    /// Its name.
    pub judge_id: Uuid,
    /// Of which work.
    pub generation: i32,
    /// The outbox row that asked for it; none when only a callback's address knew of it.
    pub event_id: Option<Uuid>,
    /// The stream entry that asked for it.
    pub stream_id: Option<String>,
    /// Does it repeat one whose sender died?
    pub is_rescue: bool,
    /// Where it is.
    pub state: String,
    /// Why it is over.
    pub close_reason: Option<String>,
    /// When its row was written, before it was sent.
    pub started: i64,
    /// When its answer was written down, or its first progress.
    pub answered: Option<i64>,
    /// When it was taken off the budget.
    pub refunded: Option<i64>,
}

/// A finish.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct ResultRecord {
    /// Of which attempt.
    pub judge_id: Uuid,
    /// Of which work.
    pub generation: i32,
    /// What it did.
    pub disposition: String,
    /// When it was applied.
    pub applied: i64,
}

const HISTORIES: &str = "
    select json_build_object(
        'id', s.id, 'state', s.state, 'generation', s.generation, 'verdict_generation', s.verdict_generation,
        'outbox', coalesce((
            select json_agg(json_build_object(
                'event_id', o.event_id, 'sequence', o.aggregate_sequence, 'generation', o.generation, 'cause', o.cause,
                'letter', case when o.cause = 'parked' then o.payload ->> 'cause' end,
                'occurred', (extract(epoch from o.occurred_at) * 1000000)::bigint,
                'published', (extract(epoch from o.published_at) * 1000000)::bigint,
                'is_superseded', o.superseded_at is not null, 'replay', o.replay) order by o.aggregate_sequence)
            from outbox_events o where o.aggregate_id = s.id), '[]'),
        'attempts', coalesce((
            select json_agg(json_build_object(
                'judge_id', a.judge_id, 'generation', a.generation, 'event_id', a.event_id, 'stream_id', a.stream_id,
                'is_rescue', a.is_rescue, 'state', a.state, 'close_reason', a.close_reason,
                'started', (extract(epoch from a.started_at) * 1000000)::bigint,
                'refunded', (extract(epoch from a.refunded_at) * 1000000)::bigint,
                'answered', (extract(epoch from a.answered_at) * 1000000)::bigint) order by a.started_at)
            from judge_attempts a where a.submission_id = s.id and a.purpose = 'live'), '[]'),
        'results', coalesce((
            select json_agg(json_build_object(
                'judge_id', r.judge_id, 'generation', r.generation, 'disposition', r.disposition,
                'applied', (extract(epoch from r.applied_at) * 1000000)::bigint) order by r.applied_at)
            from results r where r.submission_id = s.id), '[]')
    )::text
    from submissions s where s.id > $1 order by s.id limit $2";

/// The next `limit` submissions after `after`, in the order of their ids.
pub async fn page(pool: &Pool, after: Uuid, limit: i32) -> StoreResult<Vec<History>> {
    let rows: Vec<String> = statement::<Text>(HISTORIES)
        .bind::<SqlUuid, _>(after)
        .bind::<Integer, _>(limit)
        .load(&mut pool.get().await?)
        .await?;
    rows.iter().map(|text| decoded(text)).collect()
}
