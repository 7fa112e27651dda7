-- Returns the submissions whose confirmed finish has left no result, each with its live attempt and whether the finish
-- was buffered.
--
-- `ids`: submission ids of the finishes
-- `were_buffered`: whether each was buffered in Redis
-- `locked`: the open submissions that the caller has locked

select distinct on (s.id)
    s.id,
    (
        select a.judge_id
        from judge_attempts a
        where a.submission_id = s.id
            and a.finished_at is null
    ),
    f.was_buffered
from unnest({ids}::uuid[], {generations}::int[], {judge_ids}::uuid[], {were_buffered}::bool[])
    as f (id, generation, judge_id, was_buffered)
join submissions s on s.id = f.id and s.generation = f.generation
where s.id = any({locked})
    and not exists (select 1 from results r where r.judge_id = f.judge_id offset 0)
    and not exists (
        select 1
        from judge_attempts a
        where a.submission_id = s.id
            -- Judge ids sort by time. A submission with a later attempt has been sent again already.
            and (a.judge_id > f.judge_id or a.judge_id = f.judge_id and a.finished_at is not null)
        offset 0
    )
order by s.id
