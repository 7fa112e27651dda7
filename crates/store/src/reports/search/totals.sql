-- Returns the number of a tenant's submissions by state and verdict.
--
-- `contest_id`: contest id, or null for all
-- `from`: first day, or null
-- `to`: end of the last day, or null

select state, nullif(verdict, '') as verdict, sum(total)::bigint as count
from (
    select day, contest_id, state, verdict, total from submission_counts where tenant = {tenant}
    union all
    select day, contest_id, state, verdict, delta from submission_changes where tenant = {tenant}
) counts
where ({contest_id}::text is null or contest_id = {contest_id}) and day >= coalesce({from}::timestamptz, '-infinity')
    and day < coalesce({to}::timestamptz, 'infinity')
group by 1, 2
having sum(total) <> 0
