-- Returns a plan whose first line has the planner's estimate of the number of matches.
--
-- `with_cancelled`: whether to include cancelled submissions
-- `is_accepted`: whether the previewed command would change the submission `s`

explain
select 1
from (
    {matching}
) s
where ({with_cancelled} or s.state <> 'cancelled') and {is_accepted}
