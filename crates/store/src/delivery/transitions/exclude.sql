-- Excludes or includes submissions. The event has the form of a cancelled rejudge, so a consumer that does not know
-- `change` keeps the verdict and counts nothing twice.
--
-- The event of a finished submission takes a generation number that is never judged. That of an open one takes none,
-- or the coming verdict would look older than the event. A submission that is on its way to its first verdict gets no
-- event: nothing counts yet, and the verdict will say whether it's excluded.
--
-- The event is a `SubmissionCancelled`, because existing consumers might reject a new event type, and they might count
-- a resent verdict twice.

with item as (
    select
        given.*,
        s.state in ('judged', 'cancelled') as is_finished,
        s.verdict is not null or s.state not in ('pending', 'judging') as has_event
    from unnest(
        {ids}::uuid[], {unused_generations}::int[], {event_ids}::uuid[], {are_excluded}::bool[],
        {are_disqualified}::bool[]
    ) as given (id, generation, event_id, is_excluded, is_disqualified)
    cross join lateral (select state, verdict from submissions where id = given.id offset 0) s
),

changed as (
    update submissions s
    set
        excluded_at = case when item.is_excluded then coalesce(s.excluded_at, clock_timestamp()) end,
        exclusion_reason = case when item.is_excluded then {reason}::text end,
        is_disqualified = item.is_disqualified,
        last_generation = case when item.is_finished then item.generation else s.last_generation end,
        last_sequence = s.last_sequence + item.has_event::int,
        updated_at = clock_timestamp()
    from item
    where s.id = any({ids}) and s.id = item.id
    returning s.*, item.event_id, item.is_excluded, item.is_finished, item.has_event
),

event as (
    select
        event_id, id, tenant, external_id, last_sequence as sequence,
        case when is_finished then last_generation else coalesce(verdict_generation, generation) end as generation,
        'SubmissionCancelled' as event_type,
        'cancelled' as cause,
        jsonb_build_object(
            'state', state,
            'change', case when is_excluded then 'excluded' else 'included' end,
            'excluded', is_excluded,
            'user_id', user_id,
            'problem_id', problem_id,
            'contest_id', contest_id,
            'course_id', course_id
        ) || {standing_verdict} as details
    from changed
    where has_event
)

{write_events}
