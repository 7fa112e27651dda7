-- Updates the rows that early releases stored differently, so that the service only has to know one form of each.

-- The first release only stored `body_hash`, which covers the request as the caller wrote it. A rejudge may have changed
-- the lane since, so the hash has to show which lane it was. If the request has expired or is invalid, that hash stays,
-- and it still matches an exact retry. Imports, runs and shadows have no content hash, because no backend sent them.
update submissions s
set content_hash = coalesce(
    (
        select enqueue_hash(original.submission, stored.canonical)
        from (
            select submission, r.body
            from judge_requests r, lanes, jsonb_populate_record(s, jsonb_build_object('lane', lanes.name)) submission
            where r.submission_id = s.id and r.generation = 1 and enqueue_hash(submission, r.body) = s.body_hash
            limit 1
        ) original, enqueue_read_request(original.body) stored
        where stored.canonical is not null
    ),
    s.body_hash
)
where content_hash is null and tenant not like '~shadow:%' and body_hash <> decode(repeat('00', 32), 'hex');

-- 0.2.0 didn't record the options of an upload, so they're inferred from the definition. Only an option could add a
-- program with heng's convention. Its path is unknown, and the placeholder makes the next upload ask for it instead of
-- dropping the program.
update problem_versions
set details = coalesce(details, '{}') || jsonb_build_object('options', (
    select jsonb_strip_nulls(jsonb_build_object(
        'time_limit_ms', definition #> '{limits,time_ms}',
        'memory_limit_mib', definition #> '{limits,memory_mib}',
        'output_limit_mib', definition #> '{limits,output_mib}',
        'time_factors', (
            select string_agg(key || '=' || trim_scale(value::numeric / 100), ',' order by key collate "C")
            from jsonb_each_text(definition -> 'time_percent')
        ),
        'policy', definition -> 'policy',
        'comparison', case when judging = '"heng_comparison"' then 'heng' when judging ? 'icpc_comparison' then 'icpc' end,
        'arguments', (
            select string_agg(argument, ' ' order by place)
            from jsonb_array_elements_text(jsonb_path_query_first(judging, '$.*.arguments'))
                with ordinality as listed (argument, place)
        ),
        'checker', case when judging #>> '{checker,convention}' = 'heng' then '(not recorded)' end,
        'interactor', case when judging #>> '{interactor,convention}' = 'heng' then '(not recorded)' end,
        'convention', jsonb_path_query_first(judging, '$.*.convention ? (@ == "heng")')
    ))
    from jsonb_extract_path(definition, 'judging') judging
))
where details ->> 'options' is null;

-- A row leaves the quarantine when it's published or superseded.
update outbox_events
set quarantined_at = null
where quarantined_at is not null and coalesce(published_at, superseded_at) is not null;

-- A run that fails is canceled instead of parked.
with cancelled as (
    update submissions
    set state = 'cancelled', updated_at = clock_timestamp()
    where tenant like '~shadow:~shadow:%' and state = 'parked'
    returning id
)
update dead_letters
set resolved_at = clock_timestamp(), resolved_by = 'migration', resolution = 'cancelled'
where resolved_at is null and submission_id in (table cancelled);
