-- Deletes the suspects whose generation is no longer open. Returns the most crashes that any suspect had before.

with forgotten as (
    delete from crash_suspects c
    where not exists (
        select
        from submissions s
        where s.id = c.submission_id and s.generation = c.generation and s.state in ('pending', 'judging')
        offset 0
    )
)

select coalesce(max(crashes), 0) from crash_suspects
