-- Expression: how submission `s` stands to the current version of its problem, as an `Age`. `r` is the request behind
-- its verdict, or else the one that awaits a verdict.

case
    when s.state = 'cancelled' or is_outdated(r.problem_version, {tenant}, s.problem_id) is not true then 'current'
    when {is_kept} then 'kept'
    else 'outdated'
end
