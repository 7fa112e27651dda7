-- Excludes or includes judged submissions. The event has the form of a cancelled rejudge, with a generation number of
-- its own that is never judged. A consumer that does not know `change` therefore keeps the verdict and counts nothing
-- twice.

with changed as (
    update submissions s
    set
        excluded_at = case when {exclude} then clock_timestamp() end,
        exclusion_reason = case when {exclude} then {reason} end,
        last_generation = item.generation,
        last_sequence = s.last_sequence + 1,
        updated_at = clock_timestamp()
    from unnest({ids}::uuid[], {generations}::int[], {event_ids}::uuid[]) as item (id, generation, event_id)
    where s.id = any({ids}) and s.id = item.id
    returning s.*, item.event_id
)

insert into outbox_events (
    event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, superseded_at, payload
)
select
    event_id, id, last_sequence, last_generation, 'events', 'SubmissionCancelled', 'cancelled',
    case when tenant like '~shadow:%' then clock_timestamp() end,
    jsonb_build_object(
        'tenant', tenant,
        'submission_id', id,
        'external_id', external_id,
        'generation', last_generation,
        'sequence', last_sequence,
        'state', state,
        'standing_verdict', verdict,
        'standing_verdict_generation', verdict_generation,
        'change', {change},
        'excluded', {exclude},
        'user_id', user_id,
        'problem_id', problem_id,
        'contest_id', contest_id,
        'course_id', course_id
    ) || jsonb_strip_nulls(jsonb_build_object('standing_score', score, 'standing_max_score', max_score))
from changed
