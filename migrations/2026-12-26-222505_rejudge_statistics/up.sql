-- The part of `passed` that was no live work: the copies that comparisons submit, and verdicts of rejudges. Earlier versions leave it 0.
alter table journey_statistics add column rejudged bigint not null default 0;

-- For the past, only the lane tells.
update journey_statistics set rejudged = passed where lane = 'rejudge' and stage in ('submit', 'verdict');
