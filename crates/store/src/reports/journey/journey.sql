-- Returns a submission with its outbox rows, attempts, results, dead letters and report, as JSON for `Journey`.
--
-- One statement reads all parts from one snapshot, so a submission that changes state cannot seem to be in no stage.
-- Each list uses an index and has a limit.
--
-- `tenant`: tenant; its shadows are found too

select json_build_object(
    'now', clock_timestamp(),
    'imported_at', (select imported_at from imported_submissions where submission_id = {id}),
    'has_request', exists (select from judge_requests where submission_id = {id}),
    'long_request', (
        select body
        from judge_requests
        where submission_id = {id} and generation = s.generation and problem_version is null
    ),
    'problem', (
        select json_build_object(
            'id', v.id,
            'number', v.number,
            'cases', v.definition -> 'cases',
            'newer_number', (
                select max(number) from problem_versions
                where (tenant, problem_id) = (s.tenant, s.problem_id) and number > v.number
                    and is_outdated(v.id, s.tenant, s.problem_id)
            )
        )
        from problem_versions v
        where v.id = (
            select problem_version
            from judge_requests
            where submission_id = {id} and generation = coalesce(s.verdict_generation, s.generation)
        )
    ),
    'lane_paused', (select paused from lanes where name = s.lane),
    -- Why a live replica cannot send to the controller. `hindrance` is the stored name of that field.
    'blocked_by', (
        select actor ->> 'hindrance'
        from instances i
        join instance_actors t using (instance_id), jsonb_array_elements(t.actors) actor
        where i.heartbeat_at > clock_timestamp() - interval '6 seconds'
            and actor ->> 'hindrance' is not null
        limit 1
    ),
    'is_shadow', {is_hidden},
    -- Only what a back end has submitted has a content hash. A row in submission_keys would prove nothing, because a
    -- client can add one for any key.
    'is_internal', {is_hidden} and s.content_hash is null,
    'submission', (
        select row_to_json(named)
        from (
            select
                s.*,
                submission_language(s.tenant, s.id) as language,
                (select name from display_names n where (n.tenant, n.kind, n.id) = (owner, 'user', s.user_id)) as user_name,
                (select name from display_names n where (n.tenant, n.kind, n.id) = (owner, 'problem', s.problem_id)) as problem_name,
                (select name from display_names n where (n.tenant, n.kind, n.id) = (owner, 'contest', s.contest_id)) as contest_name
            from {owner} as owner
        ) named
    ),
    'intents', coalesce(
        (
            select json_agg(o order by o.aggregate_sequence, o.replay)
            from (
                select
                    e.aggregate_sequence, e.replay, e.generation, e.destination, e.event_type, e.cause,
                    e.occurred_at,
                    e.payload ->> 'change' as change,
                    e.available_at,
                    i.hostname as claimed_host,
                    e.claimed_by, e.claimed_at, e.claim_until, e.published_at, e.stream_id, e.superseded_at,
                    e.quarantined_at, e.attempt_count, e.last_error, e.fair_tag
                from outbox_events e
                left join instances i on i.instance_id = e.claimed_by
                where e.aggregate_id = {id}
                order by e.aggregate_sequence desc, e.replay desc
                limit 100
            ) o
        ),
        '[]'
    ),
    'attempts', coalesce(
        (
            select json_agg(a order by a.started_at)
            from (
                select
                    t.judge_id, t.generation, t.state, t.close_reason, t.is_rescue,
                    i.hostname as host,
                    t.http_status, t.answer, t.started_at, t.answered_at, t.answer_ms, t.progress, t.progress_at,
                    t.finished_at, t.deadline_at, t.duplicate_count, t.conflict_count, t.cases_done, t.cases_total
                from judge_attempts t
                left join instances i on i.instance_id = t.instance_id
                where t.submission_id = {id}
                order by t.started_at desc
                limit 100
            ) a
        ),
        '[]'
    ),
    'results', coalesce(
        (
            select json_agg(r order by r.received_at)
            from (
                select judge_id, generation, disposition, reason, via, received_at, applied_at
                from results
                where submission_id = {id}
                order by received_at desc
                limit 100
            ) r
        ),
        '[]'
    ),
    'dead_letters', coalesce(
        (
            select json_agg(d order by d.created_at)
            from (
                select boundary, cause_class, summary, message, created_at, resolved_at, resolved_by, resolution
                from dead_letters
                where submission_id = {id}
                order by created_at desc
                limit 100
            ) d
        ),
        '[]'
    ),
    'checker_failure', (
        select report -> 'checker_failure'
        from results
        where s.state <> 'judged'
            and submission_id = {id}
            and generation = s.generation
            and disposition = 'system_error'
        order by received_at desc
        limit 1
    ),
    -- A large report is read separately.
    'report', (
        select json_build_object(
            'id', id,
            'verdict_order', verdict_order,
            'bytes', octet_length(body),
            'content', case when octet_length(body) <= 32768 then ({with_secrets}) end
        )
        from results r
        where judge_id = s.verdict_judge_id
            and submission_id = {id}
            and disposition = 'applied'
        order by applied_at desc
        limit 1
    )
)::text
from submissions s
where s.id = {id} and s.tenant in ({tenant}, {shadows_tenant})
