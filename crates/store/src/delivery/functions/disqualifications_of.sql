-- The disqualifications that cover a user's submission in this contest and course. PostgreSQL inlines it, so it costs
-- one index lookup. The rules in add_submissions.sql for calling functions and operators apply here too.

create or replace function disqualifications_of(tenant text, user_id text, contest_id text, course_id text)
returns table (in_contest text, in_course text) language sql stable as $$
    select d.contest_id, d.course_id
    from @schema@.disqualifications d
    where d.tenant = disqualifications_of.tenant
        and d.user_id = disqualifications_of.user_id
        and (d.contest_id = ''::text or d.contest_id = disqualifications_of.contest_id)
        and (d.course_id = ''::text or d.course_id = disqualifications_of.course_id)
$$;
