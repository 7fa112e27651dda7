-- Subquery of the lanes' report and the reconciliation counts: the intents of `lane` that are in the outbox or may be in
-- its stream. Those published before the lane's mark have started their attempt or are obsolete.
--
-- `is_new` marks the first intent of a judging that was never claimed, so that no attempt can have begun.
--
-- `due_at` is when the submission began to wait. A retry waits only from the end of its delay, and a deferred
-- job from the repair.
--
-- The order and the limits keep the planner on the indexes. It would otherwise expect many rows and scan the table.

(
    select
        destination, aggregate_id, generation,
        cause in ('submit', 'rejudge') and claimed_at is null as is_new,
        case
            when cause in ('submit', 'rejudge') then occurred_at
            when fair_tag >= {first_deferred_tag} then clock_timestamp() + interval '1 minute'
            else available_at
        end as due_at
    from outbox_events
    where destination = lane.destination
        and published_at is null
        and superseded_at is null
        and quarantined_at is null
    limit 100000
)
union all
(
    select
        destination, aggregate_id, generation, false,
        case when cause in ('submit', 'rejudge') then occurred_at else available_at end
    from outbox_events
    where destination = lane.destination and published_at >= lane.settled_until
    order by published_at desc
    limit 100000
)
