-- Among the newest heads of an endpoint, the one with the fewest requests. `untried_only`: it must have none.
-- An aggregate with one of the `leases` is left out.
select to_jsonb(d) - 'history' from (
    select * from webhook_deliveries
    where endpoint_id = {endpoint} and due_at is not null
    order by position desc limit 1000
) d
where (not {untried_only} or requests = 0)
  and not {leases} @> jsonb_build_array(
      jsonb_build_object('head', jsonb_build_object('aggregate_type', aggregate_type, 'aggregate_id', aggregate_id))
  )
order by requests, position desc limit 1
