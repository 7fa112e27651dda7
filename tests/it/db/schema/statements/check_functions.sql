-- The errors in the PL/pgSQL functions. A trigger's function is checked with each table that fires it.
select distinct format('%s, line %s: %s', f.proname, problem.lineno, problem.message)
from pg_proc f
join pg_language l on l.oid = f.prolang
left join pg_trigger t on t.tgfoid = f.oid
cross join lateral checker.plpgsql_check_function_tb(
    f.oid::regprocedure, relid => coalesce(t.tgrelid, 0), oldtable => t.tgoldtable, newtable => t.tgnewtable,
    fatal_errors => false, other_warnings => false, extra_warnings => false
) problem
where f.pronamespace = 'public'::regnamespace and l.lanname = 'plpgsql' and problem.level = 'error'
