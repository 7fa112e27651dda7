-- Expression: how submission `s` stands to the current version of its problem, as an `Age`. `r` is the request behind
-- its verdict, or else the one that awaits a verdict.

select
    case
        when s.state = 'cancelled' or (r.problem_version <> newest.id) is not true then 'current'
        when {is_kept} then 'kept'
        else 'outdated'
    end
from (select) as one_row
left join (
    select id
    from problem_versions
    where tenant = {tenant} and problem_id = s.problem_id
    order by number desc
    limit 1
) newest on true
