-- Deletes the blanked outbox rows of erased submissions, once they no longer need to be resent if Redis loses them. They
-- aren't archived.

with expired as (
    delete from erased_submissions
    where submission_id = any(array(
        select e.submission_id
        from erased_submissions e
        where e.due_at is null
            and e.erased_at < (select clock_timestamp() - {days} * interval '1 day')
            and not exists (
                select
                from outbox_events o
                where o.aggregate_id = e.submission_id
                    and coalesce(o.published_at, o.superseded_at, 'infinity')
                        > clock_timestamp() - {days} * interval '1 day'
                offset 0
            )
        limit {limit}
    ))
    returning submission_id
),

deleted as (
    delete from outbox_events
    where aggregate_id = any(array(select submission_id from expired))
        and (select set_config('judge_relay.skip_archive', 'on', true)) is not null
)

select from expired
