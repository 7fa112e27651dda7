-- The part of the deleted submissions that were runs. Unless retention has deleted a verdict, all so far count as runs.
insert into sweeps (kind, removed)
select 'runs', case when verdicts.removed = 0 then submissions.removed else 0 end
from sweeps submissions, sweeps verdicts
where submissions.kind = 'submissions' and verdicts.kind = 'verdicts';
