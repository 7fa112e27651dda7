-- Returns whether a generation is still open and has no live attempt, except one that this same entry left in
-- `sending`.
--
-- $1: submission id
-- $2: generation
-- $3: stream entry id

select exists (
    select 1
    from submissions s
    where s.id = $1
        and s.generation = $2
        and s.state in ('pending', 'judging')
        and not exists (
            select 1
            from judge_attempts a
            where a.submission_id = s.id
                and a.purpose = 'live'
                and (
                    a.state in ('accepted', 'ambiguous')
                    or a.state = 'sending' and a.stream_id is distinct from $3
                )
        )
)
