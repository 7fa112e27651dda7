create index operator_actions_cancelled_rejudges on operator_actions (tenant)
where action = 'submission.cancel' and outcome = 'done' and details ->> 'generation' <> '1';
