-- Counts matching submissions by state and verdict, largest group first.
--
-- `with_cancelled`: whether to include cancelled submissions
-- `is_accepted`: whether the previewed command would change the submission `s`

select state, verdict, count(*)
from (
    select s.state, s.verdict
    from (
        {matching}
    ) s
    where ({with_cancelled} or s.state <> 'cancelled') and {is_accepted}
    limit {counted_max}
) counted
group by 1, 2
order by 3 desc, 1, 2
