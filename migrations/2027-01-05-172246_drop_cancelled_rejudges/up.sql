-- A client can't cancel a rejudge anymore, so nothing looks these actions up.
drop index concurrently if exists operator_actions_cancelled_rejudges;
