-- A right of its own for the controls that all tenants share, tokens that expire, and dead letters without foreign text.

-- Has no other tenant a submission or a token that is not revoked? It reads one index entry per tenant.
create function is_only_tenant(candidate text) returns boolean language sql stable as $$
select not exists (
    with recursive submitted (tenant) as (
        select min(tenant) from submissions
        union all
        select (select min(s.tenant) from submissions s where s.tenant > t.tenant) from submitted t where t.tenant is not null
    )
    select from (select tenant from submitted union all select tenant from api_tokens where revoked_at is null) known
    where tenant <> candidate and not starts_with(tenant, '~shadow:')
)
$$;

alter table api_tokens
    -- May it change, pause and resume lanes, and restart or crash actors?
    add column shared_controls boolean,
    add column expires_at timestamptz;
update api_tokens set shared_controls = revoked_at is null and role in ('operator', 'admin') and is_only_tenant(tenant);
alter table api_tokens alter column shared_controls set not null;

-- A trigger, so that it also applies to tokens that the previous version creates or rotates during a rolling update.
create function fill_token_defaults() returns trigger language plpgsql as $$
begin
    if new.place = 2 then
        select shared_controls, expires_at into new.shared_controls, new.expires_at
        from api_tokens where name = new.name and tenant = new.tenant and place = 1 and revoked_at is null;
    end if;
    new.shared_controls := coalesce(new.shared_controls, new.role in ('operator', 'admin') and is_only_tenant(new.tenant));
    return new;
end
$$;
create trigger api_tokens_defaults before insert on api_tokens
    for each row when (new.shared_controls is null) execute function fill_token_defaults();

do $$
begin
    execute format('alter function fill_token_defaults() set search_path = %I, pg_temp', current_schema());
end
$$;

-- Our own sentence. `message` may quote the controller, a judger or a store.
alter table dead_letters add column summary text collate "C" not null default 'it could not be processed';
