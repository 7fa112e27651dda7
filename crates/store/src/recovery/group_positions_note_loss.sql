-- Gives each group of `events` the period from its position to `until`, including what's left of an earlier period.
-- A group that has acknowledged everything before `until` gets none.

update consumer_groups
set
    lost_from = nullif(
        least(lost_from, coalesce(acknowledged_until, clock_timestamp() - {unknown_age_ms} * interval '1 ms'), {until}),
        {until}
    ),
    lost_until = {until},
    lacks_room = false
where stream = 'events' and lost_until is distinct from {until}
