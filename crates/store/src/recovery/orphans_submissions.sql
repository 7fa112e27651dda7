-- Scans a page of submissions for open ones without a live attempt, an unpublished intent or a stream entry. Every
-- transaction of the service leaves one of these; a manual change may not.
--
-- Each row starts with the page's last id and its size. Without orphans there is one row, whose other columns are null.
--
-- `after`: id after which the page starts
-- `age_ms`: minimum time since the last change in ms

with page as materialized (
    select id, state, generation, last_sequence, updated_at
    from submissions
    where id > {after}
    order by id
    limit {limit}
)

select
    (select id from page order by id desc limit 1),
    (select count(*) from page), s.id, s.last_sequence, s.updated_at
from (select 1) one
left join (
    select s.id, s.last_sequence, s.updated_at
    from page s
    where s.state in ('pending', 'judging')
        and s.updated_at < clock_timestamp() - {age_ms} * interval '1 ms'
        and not exists (
            select 1
            from judge_attempts a
            where a.submission_id = s.id
                and a.finished_at is null
        )
        and not exists (
            select 1
            from outbox_events o
            left join stream_marks m using (destination)
            where o.aggregate_id = s.id
                and o.generation = s.generation
                and o.destination <> 'events'
                and o.superseded_at is null
                and (
                    o.published_at is null
                    or s.state = 'pending' and o.published_at >= coalesce(m.settled_until, '-infinity')
                    or exists (
                        select 1
                        from dead_letters d
                        where substring(d.stream from 'judge:[a-z0-9_-]+$') = o.destination
                            and d.stream_id = o.stream_id
                            and d.resolved_at is null
                    )
                )
        )
) s
    on true
