-- Locks endpoint $1 for one step. $2: seconds after which a replica without a heartbeat is dead.
-- The commit does not wait for the disk: a lost step only repeats requests.
select to_jsonb(e) || jsonb_build_object(
           'now', clock_timestamp(),
           'live_replicas', array(select instance_id from instances where heartbeat_at > clock_timestamp() - $2 * interval '1 second'),
           'synchronous_commit', set_config('synchronous_commit', 'off', true))
from webhook_endpoints e
where id = $1 and deleted_at is null
for no key update skip locked
