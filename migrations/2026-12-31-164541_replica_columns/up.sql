-- This migration and the next drop the columns that only 0.5.0 used. `submissions` has one of its own: running replicas
-- lock it and `rejudge_batches` in either order, so under load one transaction would never get both.

do $$
declare
    replicas constant text := (
        select string_agg(distinct format('%s (version %s)', hostname, version), ', ')
        from instances
        where version ~ '^0[.][0-5][.]' and abs(extract(epoch from clock_timestamp() - heartbeat_at)) < 6);
begin
    if replicas is not null then
        raise exception using errcode = 'object_not_in_prerequisite_state', message = format(
            'it stays pending while a replica older than 0.6.0 runs. Stop the replica on %s, or update it to 0.6.0',
            replicas);
    end if;
end
$$;

-- Drops a column, unless an object of the user's depends on it. Then the log gets a warning. Trying to drop it would
-- not tell: PostgreSQL silently drops indexes and constraints with their column.
-- The next migration drops this function.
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

select judge_relay_drop_column('rejudge_batches', 'format_version');
select judge_relay_drop_column('instances', 'supports_problems');
select judge_relay_drop_column('instances', 'supports_jobs');
