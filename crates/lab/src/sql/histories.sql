-- Returns a page of submissions with their outbox rows, attempts and results, as JSON for `History`.
--
-- `after`: id after which the page starts

select json_build_object(
    'id', s.id,
    'state', s.state,
    'generation', s.generation,
    'verdict_generation', s.verdict_generation,
    'outbox', coalesce(
        (
            select json_agg(
                json_build_object(
                    'event_id', o.event_id,
                    'sequence', o.aggregate_sequence,
                    'generation', o.generation,
                    'cause', o.cause,
                    'letter', case when o.cause = 'parked' then o.payload ->> 'cause' end,
                    'occurred', (extract(epoch from o.occurred_at) * 1000000)::bigint,
                    'published', (extract(epoch from o.published_at) * 1000000)::bigint,
                    'is_superseded', o.superseded_at is not null,
                    'replay', o.replay
                ) order by o.aggregate_sequence
            )
            from outbox_events o
            where o.aggregate_id = s.id
        ),
        '[]'
    ),
    'attempts', coalesce(
        (
            select json_agg(
                json_build_object(
                    'judge_id', a.judge_id,
                    'generation', a.generation,
                    'event_id', a.event_id,
                    'stream_id', a.stream_id,
                    'is_rescue', a.is_rescue,
                    'state', a.state,
                    'close_reason', a.close_reason,
                    'started', (extract(epoch from a.started_at) * 1000000)::bigint,
                    'refunded', (extract(epoch from a.refunded_at) * 1000000)::bigint,
                    'answered', (extract(epoch from a.answered_at) * 1000000)::bigint
                ) order by a.started_at
            )
            from judge_attempts a
            where a.submission_id = s.id
        ),
        '[]'
    ),
    'results', coalesce(
        (
            select json_agg(
                json_build_object(
                    'judge_id', r.judge_id,
                    'generation', r.generation,
                    'disposition', r.disposition,
                    'applied', (extract(epoch from r.applied_at) * 1000000)::bigint
                ) order by r.applied_at
            )
            from results r
            where r.submission_id = s.id
        ),
        '[]'
    )
)::text
from submissions s
where s.id > {after}
order by s.id
limit {limit}
