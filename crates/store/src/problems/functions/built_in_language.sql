-- One name for all names of a built-in language, and any other name as it is. The name must be in lower case.
-- `canonical_language` in crates/judging has the same aliases.

create or replace function built_in_language(name text) returns text language sql immutable as $$
    select case
        when name in ('cxx', 'c++') then 'cpp'
        when name in ('py', 'py3', 'python3') then 'python'
        when name = 'pypy3' then 'pypy'
        when name in ('js', 'node', 'nodejs') then 'javascript'
        when name = 'golang' then 'go'
        else name
    end
$$;
