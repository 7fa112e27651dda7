-- Adds what only 0.13.0 could store. One user in five is disqualified, and some of those changes were interrupted.

insert into disqualifications (id, tenant, user_id, contest_id, course_id, created_by)
select gen_random_uuid(), 'judge', 'user' || n, case when n % 2 = 0 then 'busy' else '' end, '', 'ann'
from generate_series(0, $size / 10, 5) n;

set session_replication_role = replica;
update submissions set excluded_at = judged_at, is_disqualified = true where user_id ~ '[01]$';
reset session_replication_role;

update hand_ins set details = '{"gap":{"Skipped":"notes.pdf"}}', written_grades = '{30000000}';

analyze;
