-- Deletes the suspects whose generation is no longer open, or that have no crash left. Returns the most crashes that
-- any suspect had before.

with forgotten as (
    delete from crash_suspects c
    where crashes + cardinality(silent_judgers) = 0 or not exists (
        select
        from submissions s
        where s.id = c.submission_id and s.generation = c.generation and s.state in ('pending', 'judging')
        offset 0
    )
)

select coalesce(max(crashes + cardinality(silent_judgers)), 0) from crash_suspects
