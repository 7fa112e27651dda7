-- Expression for the state of the outbox row `o`, as the claim sees it. outbox/claim.sql explains the times in the
-- future.

case
    when o.published_at is not null then 'published'
    when o.superseded_at is not null then 'superseded'
    when o.quarantined_at is not null then 'quarantined'
    when o.claim_until > clock_timestamp()
        and (o.claimed_at > clock_timestamp()) is not true
        and o.claim_until <= clock_timestamp() + interval '1 hour' then 'leased'
    when o.fair_tag >= {first_deferred_tag} then 'later'
    when o.available_at <= clock_timestamp()
        or greatest(o.occurred_at, o.claimed_at) > clock_timestamp()
        or o.available_at > clock_timestamp() + interval '1 day' then 'due'
    when o.cause = 'streak' then 'held'
    else 'later'
end
