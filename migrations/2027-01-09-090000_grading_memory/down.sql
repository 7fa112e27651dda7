alter table hand_ins
    add column written_grades bigint[] not null default '{}',
    add column earlier_scores jsonb not null default '[]';

update hand_ins
set
    written_grades = array(select (grade::numeric * 1e6)::bigint from jsonb_array_elements(memory -> 'cell' -> 'written') grade),
    earlier_scores = coalesce(memory -> 'earlier_scores', '[]');

alter table hand_ins drop column memory;
alter table gradings drop column maximum, drop column unscaled_points;
