alter table problem_versions drop column is_tried;
