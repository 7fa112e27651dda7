-- Returns whether the erasure has anything to delete.
--
-- `scope_kind`, `scope_id`: the contest or course, or null for the whole tenant

select
    exists (select from submissions where {is_erased})
    or exists ({only_logged})
    or exists (select from chosen_submissions where {of_user} and {in_scope})
    or exists (select from hand_ins where {of_user} and {in_scope})
    or exists (select from disqualifications where {of_user} and {in_scope})
    or {scope_kind}::text is null and (
        exists (select from user_stats_now where {of_user})
        or exists (select from names where (tenant, kind, id) = ({tenant}, 'user', {user_id}))
    )
    -- The counters of a contest or course leave out compile errors, which can have a score.
    or exists (select from user_stats_now where {of_user}) and (
        exists (select from scope_user_stats_now where {of_user} and (scope_kind, scope_id) = ({scope_kind}, {scope_id}))
        or exists (select from counted_scores where {of_user} and {in_scope})
    )
