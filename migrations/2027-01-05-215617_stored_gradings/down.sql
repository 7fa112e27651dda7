drop table hand_ins;
drop table chosen_submissions;
