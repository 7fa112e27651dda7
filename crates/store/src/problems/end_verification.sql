-- Ends an unfinished verification with a failure, and returns its tenant and the trials that it still waited for.
--
-- `revision`: null: whichever it has

update verifications v
set failure = {failure}, revision = revision + 1, finished_at = clock_timestamp()
where id = {id} and finished_at is null and revision = coalesce({revision}::integer, revision)
returning
    (select tenant from problem_versions where id = v.version_id) as tenant,
    array(
        select (entry ->> 'submission')::uuid
        from jsonb_path_query(v.plan, '$.entries[*]') as entry
        where entry ->> 'submission' is not null and entry ->> 'ending' is null
    ) as open_trials
