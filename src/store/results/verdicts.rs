//! What a verdict writes to its submission, and the event that tells of it.

use std::collections::HashMap;

use diesel::sql_types::{Array, BigInt, Integer, Jsonb, Nullable, Text, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use super::{Decided, Row};
use crate::protocol::Fence;
use crate::protocol::submission::Applied;
use crate::store::StoreResult;
use crate::store::outbox::{self, Lease, Leased, milliseconds};
use crate::store::statement::statement;

/// The first event of a submission has this number among what is written of it; its intent was before it.
const FIRST_EVENT: i64 = 2;

/// The verdict stands, its event waits in the outbox, an intent that is still unpublished is superseded, a live attempt that was
/// overtaken is closed, and an open dead letter of the submission is resolved. Nobody is told of a shadow's verdict.
///
/// What belongs to a submission is looked up for each one, in words that no partial index answers to: PostgreSQL would otherwise walk
/// through everything that is pending, live or open, which it takes for little.
macro_rules! verdicts_sql {
    ($more:literal) => {
        concat!(
            "
    with moment as materialized (
        select clock_timestamp() as at, clock_timestamp() + $11 * interval '1 ms' as until
    ), verdict as (
        select * from unnest($1::uuid[], $2::int[], $3::text[], $4::uuid[], $5::bigint[], $6::bigint[], $7::bigint[], $8::uuid[],
                             $9::jsonb[], $10::uuid[])
            as verdict (id, generation, verdict, judge_id, time_max_ms, time_total_ms, memory_max_bytes, event_id, payload, owner)
    ), judged as (
        update submissions s
        set state = 'judged', verdict = v.verdict, verdict_generation = v.generation, verdict_judge_id = v.judge_id,
            counted_verdict = v.verdict, time_max_ms = v.time_max_ms, time_total_ms = v.time_total_ms,
            memory_max_bytes = v.memory_max_bytes, judged_at = clock_timestamp(), updated_at = clock_timestamp(),
            last_sequence = s.last_sequence + 1
        from verdict v where s.id = any($1) and s.id = v.id
",
            $more,
            "    ), events as (
        insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, payload,
                                   superseded_at, occurred_at, claimed_by, claimed_at, claim_until, claim_fence, attempt_count)
        select event_id, id, (payload ->> 'sequence')::bigint, generation, 'events', 'SubmissionJudged', 'verdict', payload,
               case when payload ->> 'tenant' like '~shadow:%' then at end, at, owner, case when owner is not null then at end,
               case when owner is not null then until end, (owner is not null)::int, (owner is not null)::int
        from verdict, moment
    )
    select (extract(epoch from at) * 1000)::bigint from moment"
        )
    };
}

pub(super) const VERDICTS: &str = verdicts_sql!(
    "), superseded as (
        update outbox_events o set superseded_at = clock_timestamp(), quarantined_at = null, claimed_by = null, claim_until = null
        where o.event_id = any(array(
            select intent.event_id from verdict v cross join lateral (
                select e.event_id from outbox_events e
                where e.aggregate_id = v.id and e.destination <> 'events' and coalesce(e.published_at, e.superseded_at) is null
                offset 0) intent))
          and coalesce(o.published_at, o.superseded_at) is null
    ), overtaken as (
        update judge_attempts a set state = 'closed', close_reason = 'overtaken', finished_at = clock_timestamp()
        where a.judge_id = any(array(
            select other.judge_id from verdict v cross join lateral (
                select b.judge_id from judge_attempts b
                where b.submission_id = v.id and b.judge_id <> v.judge_id and b.purpose = 'live' and b.finished_at is null
                offset 0) other))
        returning a.judge_id
    ), withdrawn as (
        insert into withdrawn_jobs select judge_id from overtaken
    ), resolved as (
        update dead_letters d set resolved_at = clock_timestamp(), resolved_by = 'judge-relay', resolution = 'a late verdict came'
        where d.id = any(array(
            select letter.id from verdict v cross join lateral (
                select l.id from dead_letters l where l.submission_id = v.id and l.resolved_by is null offset 0) letter))
"
);
/// Nothing else waits for such a verdict. An intent whose mark is on its way is left to be marked, and an entry too many is acked as needless.
pub(super) const PLAIN_VERDICTS: &str = verdicts_sql!("");

/// The events of the verdicts, each with the next number of its submission.
pub(super) fn number_events<'a, 'b>(
    decided: &'a [Decided<'b>],
    rows: &mut HashMap<Uuid, Row>,
) -> Vec<(&'a Decided<'b>, serde_json::Value)> {
    let mut judged = Vec::new();
    for one in decided {
        let (Applied::Verdict(verdict), Some(row)) = (&one.applied, rows.get_mut(&one.incoming.submission.0)) else {
            continue;
        };
        row.last_sequence += 1;
        let report = &one.incoming.report;
        let payload = serde_json::json!({
            "tenant": row.tenant,
            "submission_id": one.incoming.submission,
            "external_id": row.external_id,
            "user_id": row.user_id,
            "problem_id": row.problem_id,
            "contest_id": row.contest_id,
            "course_id": row.course_id,
            "generation": one.incoming.generation,
            "sequence": row.last_sequence,
            "verdict": verdict.as_str(),
            "excluded": row.is_excluded,
            "time_max_ms": report.time_max_ms,
            "time_total_ms": report.time_total_ms,
            "memory_max_bytes": report.memory_max_bytes,
        });
        judged.push((one, payload));
    }
    judged
}

/// Only a submission's first event may be leased when it is written: others must look for earlier ones that have not left yet.
fn is_first_event(payload: &serde_json::Value) -> bool {
    let is_shadow = payload["tenant"].as_str().is_some_and(|tenant| tenant.starts_with("~shadow:"));
    payload["sequence"] == FIRST_EVENT && !is_shadow
}

pub(super) async fn write_verdicts(
    sql: &'static str,
    connection: &AsyncPgConnection,
    judged: Vec<(&Decided<'_>, serde_json::Value)>,
    lease: Option<Lease>,
) -> StoreResult<Vec<Leased>> {
    if judged.is_empty() {
        return Ok(Vec::new());
    }
    let (judged, payloads): (Vec<&Decided<'_>>, Vec<serde_json::Value>) = judged.into_iter().unzip();
    let word = |one: &&Decided<'_>| match one.applied {
        Applied::Verdict(verdict) => verdict.as_str(),
        _ => "",
    };
    let event_ids: Vec<Uuid> = judged.iter().map(|_| Uuid::now_v7()).collect();
    let owner = |payload| lease.filter(|_| is_first_event(payload)).map(|lease| lease.owner);
    let owners: Vec<Option<Uuid>> = payloads.iter().map(owner).collect();
    let occurred_ms: i64 = statement::<BigInt>(sql)
        .bind::<Array<SqlUuid>, _>(judged.iter().map(|one| one.incoming.submission.0).collect::<Vec<_>>())
        .bind::<Array<Integer>, _>(judged.iter().map(|one| one.incoming.generation.0).collect::<Vec<_>>())
        .bind::<Array<Text>, _>(judged.iter().map(word).collect::<Vec<_>>())
        .bind::<Array<SqlUuid>, _>(judged.iter().map(|one| one.incoming.judge_id.0).collect::<Vec<_>>())
        .bind::<Array<Nullable<BigInt>>, _>(judged.iter().map(|o| o.incoming.report.time_max_ms).collect::<Vec<_>>())
        .bind::<Array<Nullable<BigInt>>, _>(judged.iter().map(|o| o.incoming.report.time_total_ms).collect::<Vec<_>>())
        .bind::<Array<Nullable<BigInt>>, _>(
            judged.iter().map(|o| o.incoming.report.memory_max_bytes).collect::<Vec<_>>(),
        )
        .bind::<Array<SqlUuid>, _>(&event_ids)
        .bind::<Array<Jsonb>, _>(&payloads)
        .bind::<Array<Nullable<SqlUuid>>, _>(&owners)
        .bind::<Integer, _>(lease.map_or(0, |lease| milliseconds(lease.length)))
        .get_result(&mut &*connection)
        .await?;
    let events = judged.into_iter().zip(event_ids).zip(payloads).zip(owners);
    let leased = |(((one, event_id), payload), owner): (((&Decided<'_>, Uuid), serde_json::Value), Option<Uuid>)| {
        owner.map(|_| Leased {
            event_id,
            fence: Fence(1),
            aggregate_id: one.incoming.submission.0,
            aggregate_sequence: FIRST_EVENT,
            generation: one.incoming.generation,
            destination: outbox::EVENTS.to_owned(),
            event_type: "SubmissionJudged".to_owned(),
            schema_version: 1,
            cause: "verdict".to_owned(),
            payload,
            occurred_ms,
            replay: 0,
        })
    };
    Ok(events.filter_map(leased).collect())
}
