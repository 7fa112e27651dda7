-- Cancels open submissions and writes their events.

with asked as (
    select *
    from unnest(
        {ids}::uuid[], {new_states}::text[], {new_generations}::int[], {cancelled_generations}::int[],
        {event_ids}::uuid[]
    ) as asked (id, state, generation, withdrawn, event_id)
),

cancelled as (
    update submissions s
    set
        state = a.state,
        generation = a.generation,
        updated_at = clock_timestamp(),
        last_sequence = s.last_sequence + 1
    from asked a
    where s.id = a.id
        and s.generation = a.withdrawn
        and s.state in ('pending', 'judging', 'parked')
    returning
        s.id, s.last_sequence, s.tenant, s.external_id, s.state, s.verdict, s.verdict_generation, a.withdrawn,
        a.event_id, s.score, s.max_score
)

insert into outbox_events (
    event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, superseded_at, payload
)
select
    event_id, id, last_sequence, withdrawn, 'events', 'SubmissionCancelled', 'cancelled',
    case when tenant like '~shadow:%' then clock_timestamp() end,
    jsonb_build_object(
        'tenant', tenant,
        'submission_id', id,
        'external_id', external_id,
        'generation', withdrawn,
        'sequence', last_sequence,
        'state', state,
        'standing_verdict', verdict,
        'standing_verdict_generation', verdict_generation
    ) || jsonb_strip_nulls(jsonb_build_object('standing_score', score, 'standing_max_score', max_score))
from cancelled
