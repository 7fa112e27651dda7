-- Parks open submissions, closes their live attempts, and writes a dead letter and an event for each. A submission that
-- is in another generation by now is left alone. An earlier verdict stays readable and counted. Returns the id
-- and the problem of each parked submission.
--
-- `boundaries`: the actors that gave up

with park as (
    select
        unnest({submissions}::uuid[]) as id, unnest({generations}::int[]) as generation,
        unnest({boundaries}::text[]) as boundary, unnest({cause_classes}::text[]) as cause_class,
        unnest({messages}::text[]) as message, unnest({intent_ids}::uuid[]) as intent_id,
        unnest({dead_letter_ids}::uuid[]) as letter_id, unnest({event_ids}::uuid[]) as event_id,
        unnest({summaries}::text[]) as summary
),

parked as (
    update submissions s
    set
        state = 'parked',
        updated_at = clock_timestamp(),
        last_sequence = s.last_sequence + 1
    from park
    where s.id = park.id
        and s.generation = park.generation
        and s.state in ('pending', 'judging')
    returning
        s.id, s.generation, s.last_sequence, s.tenant, s.external_id, s.verdict, s.verdict_generation,
        s.score, s.max_score,
        park.boundary, park.cause_class, park.summary, park.message, park.intent_id, park.letter_id, park.event_id
),

closed as (
    update judge_attempts a
    set
        state = 'closed',
        close_reason = 'parked',
        finished_at = clock_timestamp()
    from parked
    where a.submission_id = parked.id and a.finished_at is null
),

letters as (
    insert into dead_letters (id, boundary, cause_class, summary, message, submission_id, generation, event_id)
    select letter_id, boundary, cause_class, summary, message, id, generation, intent_id
    from parked
    where {with_dead_letters}
),

event as (
    select
        event_id, id, tenant, external_id, generation, last_sequence as sequence,
        'SubmissionParked' as event_type,
        'parked' as cause,
        jsonb_build_object('cause', cause_class, 'message', summary) || {standing_verdict} as details
    from parked
)

{write_events}
returning aggregate_id, (select problem_id from submissions where id = aggregate_id)
