-- What the polls have shown of each judger: protocol::controller::roster::Evidence. It is not a part of `roster`,
-- because a replica of 0.6.0 writes that without the fields that it does not know.
alter table controller_reports add column evidence jsonb;

-- The start ids of the judgers that stopped responding while they had the job. Each counts as a crash, in addition to
-- `crashes`, until that judger responds again.
alter table crash_suspects add column silent_judgers text[] collate "C" not null default '{}';
