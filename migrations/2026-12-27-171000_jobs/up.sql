-- protocol::problem::Details. Null in versions that were stored without them.
alter table problem_versions add column details jsonb;

-- What the judge can do beyond heng's request; null until a replica has reached it. It is no part of the model,
-- because older replicas drop the fields of that which they do not know.
alter table controller_state add column features text[] collate "C";

-- From the job's last update. Null for short jobs, and with judges that do not count.
alter table judge_attempts add column cases_done integer, add column cases_total integer;

-- Open submissions whose job may have been running when the judger's process ended.
create table crash_suspects (
    submission_id uuid not null,
    generation integer not null,
    crashes integer not null,
    -- When it got its turn to be judged without other suspects. Null until then, and after each crash.
    released_at timestamptz,
    primary key (submission_id, generation)
);

-- @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

-- The current version of a problem, for a new submission. exceeded_room is set if the source does not fit. A retry needs no room: it
-- stays the same submission when a later version has less. Nor does a typed job.
create or replace function version_to_submit(tenant text, problem_id text, key text, source_bytes integer)
returns table (id uuid, case_count integer, cpu_time_ms integer, compile_time_ms integer, exceeded_room integer)
language sql stable as $$
    select v.id, v.case_count, v.cpu_time_ms, v.compile_time_ms,
           case when $4 <= v.source_room then null
                when (select 'jobs' = any(features) from @schema@.controller_state) then null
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
            ('source', case when source is null then 'must be given'
                            when octet_length(source) > 262144 then 'must have at most 262144 bytes (256 KiB)' end),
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
