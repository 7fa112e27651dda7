-- Records that the judger has tried a version's own programs and found no fault. Later versions with the same programs
-- take this over, so it outlasts the verification that found it out.

alter table problem_versions add column is_tried boolean not null default false;
