-- A disqualification, reinstatement or erasure has a row from its first transaction to its last step, so that
-- UserChangeFinisher can finish it if the caller doesn't.

create table unfinished_user_changes (
    -- Each request sets a new one, so whoever works for an earlier request can't mark this one as finished.
    id uuid primary key,
    kind text collate "C" not null check (kind in ('disqualify', 'reinstate', 'erase')),
    tenant text collate "C" not null,
    user_id text collate "C" not null,
    -- Empty if it isn't limited to one.
    contest_id text collate "C" not null,
    course_id text collate "C" not null,
    created_by text collate "C" not null,
    created_at timestamptz not null default clock_timestamp(),
    lease_until timestamptz not null default clock_timestamp(),
    -- This submission and the newer ones already agree with the disqualifications.
    done_from uuid
);

-- Disqualifying and reinstating take the same steps, so the later one replaces the earlier one.
create unique index unfinished_user_changes_subject
    on unfinished_user_changes (tenant, user_id, contest_id, course_id, (kind = 'erase'));

-- Earlier releases left no record of an interruption, so look for submissions that disagree with the disqualifications.
insert into unfinished_user_changes (id, kind, tenant, user_id, contest_id, course_id, created_by)
select gen_random_uuid(), 'disqualify', tenant, user_id, contest_id, course_id, created_by
from disqualifications d
where exists (
    select from submissions s
    where (s.tenant, s.user_id) = (d.tenant, d.user_id) and s.excluded_at is null
        and d.contest_id in ('', s.contest_id) and d.course_id in ('', s.course_id)
    offset 0
);

insert into unfinished_user_changes (id, kind, tenant, user_id, contest_id, course_id, created_by)
select gen_random_uuid(), 'reinstate', tenant, user_id, '', '', 'judge-relay'
from submissions s
where is_disqualified and not exists (select from disqualifications_of(s.tenant, s.user_id, s.contest_id, s.course_id))
group by tenant, user_id
on conflict do nothing;
