-- Returns `Storage` as JSON. Samples that no replica renews are ignored.
--
-- $1: names of this service's tables

with samples as (
    select * from storage_samples where sampled_at > clock_timestamp() - interval '5 minutes'
),

slots as (
    select s.*, samples.growth
    from (
        {slots}
    ) s
    left join samples on samples.slot = s.name
),

tables as (
    select name, pg_stat_get_live_tuples(id) as live_rows, pg_stat_get_dead_tuples(id) as dead_rows
    from unnest($1::text[]) as name, to_regclass(name) as id
    where id is not null
)

select json_build_object(
    'slots', array(select to_json(slots) from slots order by name),
    'disk', (select to_json(samples) from samples where slot = ''),
    'tables', array(select to_json(tables) from tables)
)::text
