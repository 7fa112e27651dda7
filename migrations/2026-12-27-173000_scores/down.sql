drop function require_scoring_replica, record_score cascade;
drop view best_scores_now;
drop table counted_scores;
alter table rejudge_items drop column score_before, drop column score_after, drop column earlier_scores;
alter table submissions drop column score, drop column max_score, drop column group_scores;
alter table problem_versions drop column is_scored;
