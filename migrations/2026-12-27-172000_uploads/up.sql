-- False in the rows of replicas that send only heng's request. They cannot read a problem with points, named files or
-- the convention testlib.
alter table instances add column supports_jobs boolean not null default false;

-- Stored ICPC packages get their samples. The layout was not stored, so all signs of a package must agree: when in
-- doubt, a case stays secret.
update problem_versions
set details = jsonb_build_object('samples', array(
    select position - 1
    from jsonb_array_elements_text(definition -> 'cases') with ordinality as cases (name, position)
    where name like 'sample/%'
))
where details is null
    and definition ->> 'policy' = 'fuse'
    and (definition @? '$.judging.icpc_comparison' or definition @? '$.judging.*.convention ? (@ == "icpc")')
    and not definition @? '$.cases[*] ? (!(@ starts with "sample/" || @ starts with "secret/"))';
