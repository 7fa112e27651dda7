-- Lists the live submissions that the rollback cancelled or that are open in the old pipeline, as JSON for `Listed`.
--
-- $1: tenant
-- $2: keys that are open in the old pipeline
-- $3: external ids that are open there

with open_there as materialized (
    select id from submissions where tenant = $1 and idempotency_key = any($2)
    union
    select id from submissions where tenant = $1 and external_id = any($3)
)

select to_json(listed)::text
from (
    select
        id, idempotency_key, external_id, user_id, problem_id, created_at, state, verdict,
        id in (select id from open_there) as is_open_there
    from submissions s
    where tenant = $1
        -- Imported verdicts are the old pipeline's own.
        and not exists (select from imported_submissions i where i.submission_id = s.id)
        and case
            when state <> 'cancelled' then id in (select id from open_there)
            -- A caller that has cancelled the key has handed the submission over itself.
            else updated_at >= (select rolled_back_at from cutover_rules where tenant = $1)
                and (select cancelled_at from submission_keys where tenant = $1 and idempotency_key = s.idempotency_key) is null
                -- Its verdict from the old pipeline has been imported since.
                and not exists (select from imported_submissions i where i.tenant = $1 and i.external_id = s.external_id)
        end
) listed
order by id
