-- Makes open submissions pending and writes the next intent of each.
--
-- `tag_offsets`: what to add to each user's tag: 0, or `FairTag::BEHIND`; the tag of a deferred job replaces it

with pending as (
    update submissions s
    set
        state = 'pending',
        updated_at = clock_timestamp(),
        last_sequence = s.last_sequence + 1,
        attempts_used = case r.budget
            when 'keep' then s.attempts_used
            when 'reset' then 0
            else greatest(s.attempts_used - 1, 0)
        end,
        rescues_used = case r.budget
            when 'rescue' then s.rescues_used + 1
            when 'reset' then 0
            else s.rescues_used
        end
    from unnest(
        {submissions}::uuid[], {intent_ids}::uuid[], {causes}::text[], {budget_changes}::text[], {delay_ms}::int[],
        {tag_offsets}::bigint[]
    ) as r (id, event_id, cause, budget, delay_ms, tag_offset)
    where s.id = any({submissions})
        and s.id = r.id
        and s.state in ('pending', 'judging', 'parked')
    returning
        s.id, s.generation, s.lane, s.last_sequence, r.event_id, r.cause, r.delay_ms,
        r.tag_offset + case when r.tag_offset < {first_deferred_tag} then user_tag(s.tenant, s.user_id) else 0 end
            as fair_tag
)

insert into outbox_events (
    event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause, fair_tag, available_at,
    claim_fence
)
select
    p.event_id, p.id, p.last_sequence, p.generation, 'judge:' || p.lane, 'JudgeRequested', p.cause, p.fair_tag,
    clock_timestamp() + p.delay_ms * interval '1 ms',
    case
        when p.cause <> 'redrive' then 0
        else coalesce((select max(o.claim_fence) from outbox_events o where o.aggregate_id = p.id), 0) + 1
    end
from pending p
