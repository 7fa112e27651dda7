-- The language of a submission, by its main name. Null if it was imported without a program.

create or replace function submission_language(of_tenant text, submission uuid)
returns text language plpgsql stable strict as $$
begin
    return @schema@.language_of(coalesce(
        (select language from @schema@.submission_search where tenant = of_tenant and submission_id = submission),
        -- The index may have a backlog.
        (
            select @schema@.request_language(body)
            from @schema@.judge_requests
            where submission_id = submission
            order by generation
            limit 1
        )
    ));
end
$$;
