delete from grading_changes;
delete from gradings;
update chosen_submissions set is_withheld = released_generation is null;
delete from problem_scales where scope_kind <> 'all';

insert into expired_submission_times (submission_id, submitted_at)
select submission_id, submitted_at from counted_scores where submitted_at < arrived_at
union all
select submission_id, coalesce(made_at, submitted_at) from accepted_submissions
where made_at is not null or submitted_at < arrived_at
on conflict do nothing;
update counted_scores set submitted_at = arrived_at where submitted_at < arrived_at;
