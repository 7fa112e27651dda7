-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

-- The current version of a problem, for a new submission. exceeded_room is set if the source does not fit. A retry needs no room: it
-- stays the same submission when a later version has less.
create or replace function version_to_submit(tenant text, problem_id text, key text, source_bytes integer)
returns table (id uuid, case_count integer, cpu_time_ms integer, compile_time_ms integer, exceeded_room integer)
language sql stable as $$
    select v.id, v.case_count, v.cpu_time_ms, v.compile_time_ms,
           case when $4 <= v.source_room then null
                when not exists (select from @schema@.submissions s where s.tenant in ($1, '~shadow:'::text || $1) and s.idempotency_key = $3)
                then v.source_room end
    from @schema@.problem_versions v where v.tenant = $1 and v.problem_id = $2 order by v.number desc limit 1
$$;

-- Like enqueue_argument_problems(). operations::submissions::short_form has the same rules.
create or replace function enqueue_program_problems(language text, source text, options jsonb) returns jsonb language plpgsql stable as $$
begin
    return (
        select jsonb_agg(jsonb_build_object('argument', argument, 'path', '$.' || argument, 'rule', rule)) from (values
            ('language', case when language is null then 'must be given'
                              when language !~ '^[ -~]{1,64}$' or language ~ '["\\]'
                              then 'must be 1 to 64 ASCII characters without quotes or backslashes, such as cpp' end),
            ('source', case when source is null then 'must be given' end),
            ('options', case when jsonb_typeof(options) <> 'object' then 'must be an object'
                             when exists (select from jsonb_each(options) where key !~ '^[A-Za-z][A-Za-z0-9_]*$' or not (
                                 jsonb_typeof(value) in ('string', 'boolean') or value::text ~ '^-?[0-9]{1,15}([.]0+)?$'))
                             then 'must map names of letters and digits to texts, booleans or whole numbers of up to 15 digits'
                             when octet_length(@schema@.enqueue_options_text(options)) > 512
                             then 'must have at most 512 bytes as compact JSON' end)
        ) as problem (argument, rule)
        where rule is not null
    );
end
$$;

$functions$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

drop table crash_suspects;
alter table judge_attempts drop column cases_done, drop column cases_total;
alter table controller_state drop column features;
alter table problem_versions drop column details;
