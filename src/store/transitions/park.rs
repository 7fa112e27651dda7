//! Park: a submission stops with a dead letter and an event, until a person acts or a late verdict arrives.

use diesel::sql_types::{Array, Bool, Integer, Nullable, Text, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use crate::protocol::{Generation, SubmissionId};
use crate::store::StoreResult;
use crate::store::statement::command;

/// A submission that cannot go on by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Park {
    /// Which submission.
    pub submission: SubmissionId,
    /// Which work of it.
    pub generation: Generation,
    /// The actor that gave up.
    pub boundary: &'static str,
    /// Letters of one cause are shown together.
    pub cause_class: String,
    /// What happened, in our own words. It goes into the event, which the consumers of all tenants can read.
    pub summary: &'static str,
    /// What happened, for the tenant's operators. It may quote the controller, a judger or a store.
    pub message: String,
    /// The intent that led here.
    pub event_id: Option<Uuid>,
}

/// Parks open submissions of the named generation, closes their live attempts, writes a dead letter each, and tells the judge's
/// consumers; a submission that has moved on is left alone. What stood before stays readable and counted.
const PARK: &str = "
    with park as (
        select * from unnest($1::uuid[], $2::int[], $3::text[], $4::text[], $5::text[], $6::uuid[], $7::uuid[], $8::uuid[], $10::text[])
            as park (id, generation, boundary, cause_class, message, intent_id, letter_id, event_id, summary)
    ), parked as (
        update submissions s
        set state = 'parked', updated_at = clock_timestamp(), last_sequence = s.last_sequence + 1
        from park where s.id = park.id and s.generation = park.generation and s.state in ('pending', 'judging')
        returning s.id, s.generation, s.last_sequence, s.tenant, s.external_id, s.verdict, s.verdict_generation,
                  park.boundary, park.cause_class, park.summary, park.message, park.intent_id, park.letter_id, park.event_id
    ), closed as (
        update judge_attempts a
        set state = 'closed', close_reason = 'parked', finished_at = clock_timestamp()
        from parked where a.submission_id = parked.id and a.finished_at is null
    ), letters as (
        insert into dead_letters (id, boundary, cause_class, summary, message, submission_id, generation, event_id)
        select letter_id, boundary, cause_class, summary, message, id, generation, intent_id from parked where $9
    )
    insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, superseded_at,
                               payload)
    select event_id, id, last_sequence, generation, 'events', 'SubmissionParked', 'parked',
           case when tenant like '~shadow:%' then clock_timestamp() end,
           jsonb_build_object('tenant', tenant, 'submission_id', id, 'external_id', external_id, 'generation', generation,
                              'sequence', last_sequence, 'standing_verdict', verdict,
                              'standing_verdict_generation', verdict_generation,
                              'cause', cause_class, 'message', summary)
    from parked";

/// Parks submissions inside the caller's transaction.
pub async fn park(connection: &mut AsyncPgConnection, parks: &[Park]) -> StoreResult<()> {
    park_with(connection, parks, true).await
}

/// Parks submissions; `with_letters` unless the caller has written theirs.
pub async fn park_with(connection: &mut AsyncPgConnection, parks: &[Park], with_letters: bool) -> StoreResult<()> {
    if parks.is_empty() {
        return Ok(());
    }
    let fresh = || parks.iter().map(|_| Uuid::now_v7()).collect::<Vec<_>>();
    command(PARK)
        .bind::<Array<SqlUuid>, _>(parks.iter().map(|park| park.submission.0).collect::<Vec<_>>())
        .bind::<Array<Integer>, _>(parks.iter().map(|park| park.generation.0).collect::<Vec<_>>())
        .bind::<Array<Text>, _>(parks.iter().map(|park| park.boundary).collect::<Vec<_>>())
        .bind::<Array<Text>, _>(parks.iter().map(|park| &*park.cause_class).collect::<Vec<_>>())
        .bind::<Array<Text>, _>(parks.iter().map(|park| &*park.message).collect::<Vec<_>>())
        .bind::<Array<Nullable<SqlUuid>>, _>(parks.iter().map(|park| park.event_id).collect::<Vec<_>>())
        .bind::<Array<SqlUuid>, _>(fresh())
        .bind::<Array<SqlUuid>, _>(fresh())
        .bind::<Bool, _>(with_letters)
        .bind::<Array<Text>, _>(parks.iter().map(|park| park.summary).collect::<Vec<_>>())
        .execute(connection)
        .await?;
    Ok(())
}
