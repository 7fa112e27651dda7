-- Locks and returns the submissions that still depend on these intents. One that started an attempt meanwhile is no
-- longer `pending`.
--
-- `last_sequences`: `last_sequence` of each submission as the caller read it

select s.id
from unnest({event_ids}::uuid[], {last_sequences}::bigint[]) as seen (event_id, last_sequence)
join outbox_events o using (event_id)
join submissions s on s.id = o.aggregate_id
where s.generation = o.generation
    and s.state = 'pending'
    and s.last_sequence = seen.last_sequence
    and not exists (
        select 1
        from judge_attempts a
        where a.submission_id = s.id
            and a.finished_at is null
    )
order by s.id
for update of s
