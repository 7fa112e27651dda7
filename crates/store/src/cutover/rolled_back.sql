-- Lists the live submissions that the rollback cancelled or that are open in the old pipeline, as JSON for `Listed`.
--
-- `keys`: keys that are open in the old pipeline
-- `external_ids`: external ids that are open there

with open_there as materialized (
    select id from submissions where tenant = {tenant} and idempotency_key = any({keys})
    union
    select id from submissions where tenant = {tenant} and external_id = any({external_ids})
)

select to_json(listed)::text
from (
    select
        id, idempotency_key, external_id, user_id, problem_id, created_at, state, verdict,
        id in (select id from open_there) as is_open_there
    from submissions s
    where tenant = {tenant}
        -- Imported verdicts are the old pipeline's own.
        and not exists (select from imported_submissions i where i.submission_id = s.id)
        and case
            when state <> 'cancelled' then id in (select id from open_there)
            -- A caller that has cancelled the key has handed the submission over itself.
            else updated_at >= (select rolled_back_at from cutover_rules where tenant = {tenant})
                and (
                    select cancelled_at
                    from submission_keys
                    where tenant = {tenant} and idempotency_key = s.idempotency_key
                ) is null
                -- Its verdict from the old pipeline has been imported since.
                and not exists (
                    select from imported_submissions i where i.tenant = {tenant} and i.external_id = s.external_id
                )
        end
) listed
order by id
