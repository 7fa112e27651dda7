-- Counts a crash of the judger against the submissions of these attempts, and returns the total of each.

insert into crash_suspects (submission_id, generation, crashes)
select submission_id, generation, 1
from judge_attempts
-- A job can end the process before its first update has left.
where judge_id = any({judge_ids}) and progress is distinct from 'pending'
on conflict (submission_id, generation) do update set crashes = crash_suspects.crashes + 1, released_at = null
returning submission_id, crashes
