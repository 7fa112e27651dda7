alter table instances drop column supports_problems;
drop table problem_version_files, problem_file_chunks, problem_files, problem_versions;
