-- Excludes or includes judged submissions. The event has the form of a cancelled rejudge, with a generation number of
-- its own that is never judged. A consumer that does not know `change` therefore keeps the verdict and counts nothing
-- twice.
--
-- $1: submission ids
-- $2: the generation numbers for the events
-- $3: ids for the events
-- $4: true to exclude
-- $5: reason, or null
-- $6: the value of `change`

with changed as (
    update submissions s
    set
        excluded_at = case when $4 then clock_timestamp() end,
        exclusion_reason = case when $4 then $5 end,
        last_generation = item.generation,
        last_sequence = s.last_sequence + 1,
        updated_at = clock_timestamp()
    from unnest($1::uuid[], $2::int[], $3::uuid[]) as item (id, generation, event_id)
    where s.id = any($1) and s.id = item.id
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
        'change', $6,
        'excluded', $4,
        'user_id', user_id,
        'problem_id', problem_id,
        'contest_id', contest_id,
        'course_id', course_id
    ) || jsonb_strip_nulls(jsonb_build_object('standing_score', score, 'standing_max_score', max_score))
from changed
