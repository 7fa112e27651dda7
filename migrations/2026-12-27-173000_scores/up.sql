-- Scores: those of each submission, the best ones of each user, and those that a rejudge batch compares.

-- Replicas lock these tables in any order. Give way to them instead of running into a deadlock.
do $$
begin
    loop
        begin
            perform set_config('lock_timeout', '300ms', true);
            lock table submissions, rejudge_items, problem_versions in access exclusive mode;
            exit;
        exception when lock_not_available or deadlock_detected then
            perform pg_sleep(0.5);
        end;
    end loop;
end
$$;

-- A column, so that applying a verdict need not unpack the definition.
alter table problem_versions add column is_scored boolean not null generated always as (definition ? 'groups') stored;

-- These belong to the current verdict. All are null for a pass-fail problem.
alter table submissions
    add column score numeric,
    add column max_score numeric,
    -- A list of protocol::problem::scoring::GroupScore.
    add column group_scores jsonb;

-- These accompany verdict_before, verdict_after and earlier_verdicts.
alter table rejudge_items
    add column score_before numeric,
    add column score_after numeric,
    add column earlier_scores numeric[] not null default '{}';

-- Every score that counts. Like the counters, a row outlives its submission.
create table counted_scores (
    tenant text collate "C" not null,
    problem_id text collate "C" not null,
    user_id text collate "C" not null,
    submission_id uuid not null,
    submitted_at timestamptz not null,
    contest_id text collate "C",
    course_id text collate "C",
    score numeric not null,
    max_score numeric not null,
    primary key (tenant, problem_id, user_id, submission_id)
);

create function record_score() returns trigger language plpgsql as $$
begin
    delete from counted_scores
    where (tenant, problem_id, user_id, submission_id) = (old.tenant, old.problem_id, old.user_id, old.id);
    if new.score is not null and new.excluded_at is null then
        insert into counted_scores (
            tenant, problem_id, user_id, submission_id, submitted_at, contest_id, course_id, score, max_score
        ) values (
            new.tenant, new.problem_id, new.user_id, new.id, new.created_at, new.contest_id, new.course_id,
            new.score, new.max_score
        );
    end if;
    return null;
end
$$;

create trigger submissions_scored after update of score, excluded_at, created_at on submissions for each row
    when (coalesce(old.score, new.score) is not null and new.tenant not like '~shadow:%')
    execute function record_score();

create view best_scores_now as
select distinct on (tenant, scope_kind, scope_id, problem_id, user_id)
    tenant, scope_kind, scope_id, problem_id, user_id, score, max_score, submission_id, submitted_at
from counted_scores
cross join lateral (
    values ('all' collate "C", ''), ('contest', contest_id), ('course', course_id)
) scope (scope_kind, scope_id)
where scope_id is not null
order by tenant, scope_kind, scope_id, problem_id, user_id, score desc, submitted_at, submission_id;

-- A replica of 0.2.0 would write a verdict without its score, keep the score of the verdict before, or compare only
-- verdicts. The error undoes its step, and a replica whose connections set judge_relay.knows_scores takes it.
create function require_scoring_replica() returns trigger language plpgsql as $$
declare
    -- The trigger's argument names the column with the submission's id.
    submission constant uuid := to_jsonb(new) ->> tg_argv[0];
begin
    if exists (
        select from submissions s
        where s.id = submission and (s.score is not null or exists (
            select from problem_versions v
            where v.tenant = regexp_replace(s.tenant, '^~shadow:', '') and v.problem_id = s.problem_id and v.is_scored
        ))
    ) then
        raise exception using errcode = 'object_not_in_prerequisite_state',
            message = format('submission %s waits for a replica that knows scores; finish the upgrade', submission);
    end if;
    return null;
end
$$;

create trigger submissions_need_scores after update of verdict_judge_id on submissions for each row
    when (current_setting('judge_relay.knows_scores', true) is null)
    execute function require_scoring_replica('id');

create trigger rejudge_items_need_scores after insert or update on rejudge_items for each row
    when (current_setting('judge_relay.knows_scores', true) is null)
    execute function require_scoring_replica('submission_id');
