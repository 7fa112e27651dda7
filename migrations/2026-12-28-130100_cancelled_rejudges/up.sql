-- The status looks up the rejudges that clients have cancelled.
create index operator_actions_cancelled_rejudges on operator_actions (tenant)
where action = 'submission.cancel' and outcome = 'done' and details ->> 'generation' <> '1';
