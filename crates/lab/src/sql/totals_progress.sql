-- Returns the progress of a run, as JSON for `Progress`.

select json_build_object(
    'submitted', count(*),
    'judged', count(*) filter (where state = 'judged'),
    'parked', count(*) filter (where state = 'parked'),
    'attempts', (select count(*) from judge_attempts),
    'unpublished', (
        select count(*)
        from outbox_events
        where published_at is null and superseded_at is null
    )
)::text
from submissions
