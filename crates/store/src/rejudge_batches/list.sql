-- Lists rejudge batches as JSON for `BatchRow`, newest first, without their changes and failures.
--
-- $1: tenant
-- $2: only batches with a lower id
-- $3: page size

select json_build_object(
    {fields},
    'changes', '[]'::json,
    'failures', '[]'::json
)::text
from rejudge_batches b
where b.tenant = $1 and b.id < $2
order by b.id desc
limit $3
