//! Rows to relay, and the plain claim that a loop without the service's care would make.

use diesel::sql_types::{Array, BigInt, Double, Integer, Text, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use uuid::Uuid;

use super::TENANT;
use crate::store::outbox::{Leased, LeasedRow, LeasedTypes};
use crate::store::statement::{command, statement};
use crate::store::{Pool, StoreResult};

const SEED_EVENTS: &str = "
    with item as (
        select *, $1 || '-user-' || n % 500 as user_id, 'problem-' || n % 100 as problem_id
        from unnest($3::uuid[], $4::uuid[]) with ordinality as item (id, event_id, n)
    ), added as (
        insert into submissions (id, tenant, idempotency_key, body_hash, user_id, problem_id, lane, state, verdict_generation,
                                 verdict, counted_verdict, judged_at, last_sequence)
        select id, $1, id::text, sha256(convert_to(id::text, 'UTF8')), user_id, problem_id, 'default', 'judged', 1,
               'accepted', 'accepted', clock_timestamp(), 2
        from item
    )
    insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, payload)
    select event_id, id, 2, 1, $2, 'SubmissionJudged', 'verdict',
           jsonb_build_object('tenant', $1, 'submission_id', id, 'external_id', null, 'user_id', user_id,
                              'problem_id', problem_id, 'contest_id', null, 'course_id', null, 'generation', 1,
                              'sequence', 2, 'verdict', 'accepted', 'time_max_ms', 15, 'time_total_ms', 30,
                              'memory_max_bytes', 3518464)
    from item";

/// Commits `count` judged submissions and the event of each, unpublished, in one transaction. Returns an id that is not after
/// any of the events.
pub async fn seed_events(pool: &Pool, destination: &str, count: usize) -> StoreResult<Uuid> {
    let first = Uuid::now_v7();
    let ids = || (0..count).map(|_| Uuid::now_v7()).collect::<Vec<_>>();
    command(SEED_EVENTS)
        .bind::<Text, _>(TENANT)
        .bind::<Text, _>(destination)
        .bind::<Array<SqlUuid>, _>(ids())
        .bind::<Array<SqlUuid>, _>(ids())
        .execute(&mut pool.get().await?)
        .await?;
    Ok(first)
}

const CLAIM: &str = "
    update outbox_events o
    set claimed_by = $1, claimed_at = clock_timestamp(), claim_until = clock_timestamp() + interval '10 seconds',
        claim_fence = claim_fence + 1, attempt_count = attempt_count + 1
    where o.event_id = any(array(
        select e.event_id from outbox_events e
        where e.destination = $2 and e.published_at is null and e.superseded_at is null and e.quarantined_at is null
          and (e.claim_until is null or e.claim_until <= clock_timestamp())
        order by e.fair_tag, e.event_id
        limit $3
        for update skip locked
    ))
    returning o.event_id, o.claim_fence, o.aggregate_id, o.aggregate_sequence, o.generation, o.destination, o.event_type,
              o.schema_version, o.cause, o.payload, (extract(epoch from o.occurred_at) * 1000)::bigint,
              o.replay";

/// Leases up to `limit` rows of a destination by one plain statement: nothing of their aggregates' order, no due times.
pub async fn claim(pool: &Pool, owner: Uuid, destination: &str, limit: i32) -> StoreResult<Vec<Leased>> {
    let rows: Vec<LeasedRow> = statement::<LeasedTypes>(CLAIM)
        .bind::<SqlUuid, _>(owner)
        .bind::<Text, _>(destination)
        .bind::<Integer, _>(limit)
        .load(&mut pool.get().await?)
        .await?;
    Ok(rows.into_iter().map(Leased::from).collect())
}

/// How far the rows of one destination are.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Relayed {
    /// Rows that are marked.
    pub published: i64,
    /// Different stream entries that they name.
    pub entries: i64,
    /// Rows that are not marked.
    pub unpublished: i64,
    /// From the first claim to the last mark, seconds.
    pub seconds: f64,
}

/// The rows of a destination from the id `first` on.
pub async fn relayed(pool: &Pool, destination: &str, first: Uuid) -> StoreResult<Relayed> {
    let sql = "select count(published_at), count(distinct stream_id), count(*) filter (where published_at is null),
                      coalesce(extract(epoch from max(published_at) - min(claimed_at))::float8, 0)
               from outbox_events where destination = $1 and event_id >= $2";
    let (published, entries, unpublished, seconds) = statement::<(BigInt, BigInt, BigInt, Double)>(sql)
        .bind::<Text, _>(destination)
        .bind::<SqlUuid, _>(first)
        .get_result(&mut pool.get().await?)
        .await?;
    Ok(Relayed { published, entries, unpublished, seconds })
}
