-- Returns whether a generation is still open and has no live attempt, except one that this same entry left in
-- `sending`.

select exists (
    select 1
    from submissions s
    where s.id = {submission}
        and s.generation = {generation}
        and s.state in ('pending', 'judging')
        and not exists (
            select 1
            from judge_attempts a
            where a.submission_id = s.id
                and (
                    a.state in ('accepted', 'ambiguous')
                    or a.state = 'sending' and a.stream_id is distinct from {stream_id}
                )
        )
)
