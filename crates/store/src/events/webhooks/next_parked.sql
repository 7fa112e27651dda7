-- The parked delivery of an endpoint that is due first. An aggregate with one of the `leases` is left out.
select to_jsonb(d) - 'history' from webhook_deliveries d
where endpoint_id = {endpoint} and parked_until is not null
  and not {leases} @> jsonb_build_array(
      jsonb_build_object('head', jsonb_build_object('aggregate_type', aggregate_type, 'aggregate_id', aggregate_id))
  )
order by parked_until limit 1
