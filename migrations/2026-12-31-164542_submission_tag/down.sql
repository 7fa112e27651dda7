alter table submissions add column if not exists fair_tag bigint not null default 0;

create function judge_relay_drop_column(owner regclass, column_name text) returns void language plpgsql as $$
declare
    place constant integer := (select attnum from pg_attribute where attrelid = owner and attname = column_name);
    dependents text;
begin
    -- With the lock, no dependent object can appear between the check and the drop.
    execute format('lock table %s', owner);
    select string_agg(distinct coalesce(
               (select pg_describe_object('pg_class'::regclass, ev_class, 0) from pg_rewrite
                where d.classid = 'pg_rewrite'::regclass and oid = d.objid and rulename = '_RETURN'),
               pg_describe_object(d.classid, d.objid, d.objsubid)), ', ')
    into dependents
    from pg_depend d
    where (d.refclassid, d.refobjid, d.refobjsubid) = ('pg_class'::regclass, owner, place)
        -- Its own default and its `not null`.
        and (d.classid, d.objid) not in (
            select tableoid, oid from pg_attrdef where adrelid = owner and adnum = place
            union all
            select tableoid, oid from pg_constraint where conrelid = owner and contype = 'n');
    if dependents is null then
        execute format('alter table %s drop column %I', owner, column_name);
    else
        perform set_config('judge_relay.warnings', concat(current_setting('judge_relay.warnings', true), format(
            E'%s is obsolete. It stays, because this depends on it: %s\n',
            pg_describe_object('pg_class'::regclass, owner, place), dependents)), true);
    end if;
end
$$;
