-- Records those of the given submissions that the database lacks, and confirms their loss. An entry with a tenant
-- replaces one without.

with noted as (
    insert into missing_submissions as m (submission_id, loss_id, found_in, tenant, external_id)
    select distinct on (id) id, {loss}, found_in, tenant, external_id
    from unnest({submission_ids}::uuid[], {found_in}::text[], {tenants}::text[], {external_ids}::text[])
        as named (id, found_in, tenant, external_id)
    where not exists (select 1 from submissions s where s.id = named.id offset 0)
    order by id
    on conflict (submission_id) do update
    set
        found_in = excluded.found_in,
        tenant = excluded.tenant,
        external_id = excluded.external_id
    where m.tenant is null and excluded.tenant is not null
    returning loss_id
)

update data_losses
set is_confirmed = true
where id in (select loss_id from noted) and not is_confirmed
