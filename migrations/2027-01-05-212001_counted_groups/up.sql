-- Copies the groups of the stored submissions, so that they outlive them. Those of expired submissions are lost.

update counted_scores c
set group_scores = s.group_scores
from submissions s
where s.id = c.submission_id and s.group_scores -> 1 is not null;
