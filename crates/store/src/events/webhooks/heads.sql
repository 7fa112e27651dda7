-- Up to `limit` heads of an endpoint, the oldest of each priority first. `is_probe`: also those that are not due yet.
-- An aggregate with one of the `leases` is left out.
select to_jsonb(d) - 'history' from webhook_deliveries d
where endpoint_id = {endpoint} and due_at is not null and ({is_probe} or due_at <= clock_timestamp())
  and not {leases} @> jsonb_build_array(
      jsonb_build_object('head', jsonb_build_object('aggregate_type', aggregate_type, 'aggregate_id', aggregate_id))
  )
order by is_low_priority, position limit {limit}
