-- Records the verdicts of judged shadows that have runs left. Returns each shadow and its generation.
--
-- `repeat`: number of runs

with judged as (
    select i.submission_id as id, s.generation, s.verdict, s.score
    from rejudge_items i
    cross join lateral (select * from submissions where id = i.shadow_id offset 0) s
    where i.batch_id = {batch} and i.state = 'begun' and cardinality(i.earlier_verdicts) + 1 < {repeat}
        and s.state = 'judged'
    limit {limit}
)

update rejudge_items i
set
    earlier_verdicts = i.earlier_verdicts || m.verdict,
    earlier_scores = array_remove(i.earlier_scores || m.score, null),
    updated_at = clock_timestamp()
from judged m
where {is_item}
returning i.shadow_id, m.generation
