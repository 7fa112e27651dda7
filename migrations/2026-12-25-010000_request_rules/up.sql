-- The rules of a judge request in SQL, so that enqueue() accepts and refuses what the HTTP API does. They mirror
-- src/protocol/heng/json/canonical.rs and src/protocol/heng/request; tests/it/enqueue/parity.rs compares the two.
--
-- enqueue() calls these functions with only pg_catalog in its search path. @schema@ stands for the schema that is being migrated.
do $migration$ begin execute pg_catalog.replace($functions$

-- PostgreSQL's JSON functions fail on U+0000 and on lone surrogates. This rewrites them in valid JSON as U+0001 and a letter:
-- "a" for U+0000, "b" for U+0001 itself, "s" and three hex digits for a lone surrogate. Valid strings keep their sort order.
create function enqueue_mask(document text) returns text language plpgsql immutable as $$
begin
    if strpos(document, E'\\u') = 0 then
        return document;
    end if;
    -- After this, every backslash starts an escape.
    document := replace(document, E'\\\\', E'\\u005c');
    document := replace(replace(document, E'\\u0001', E'\\u0001b'), E'\\u0000', E'\\u0001a');
    document := regexp_replace(document, E'\\\\u([dD][89abAB]..)\\\\u([dD][c-fC-F]..)', E'\\\\U\\1\\\\U\\2', 'g');
    document := regexp_replace(document, E'\\\\u[dD]([89a-fA-F]..)', E'\\\\u0001s\\1', 'g');
    return replace(document, E'\\U', E'\\u');
end
$$;

-- Undoes enqueue_mask in JSON that PostgreSQL printed. A lone surrogate becomes U+FFFD.
create function enqueue_unmask(document text) returns text language plpgsql immutable as $$
begin
    if strpos(document, E'\\u0001') = 0 then
        return document;
    end if;
    document := regexp_replace(replace(document, E'\\\\', chr(2)), E'\\\\u0001s...', chr(65533), 'g');
    document := replace(replace(document, E'\\u0001a', E'\\u0000'), E'\\u0001b', E'\\u0001');
    return replace(document, chr(2), E'\\\\');
end
$$;

-- The step of a JSON path that leads to a field: .name, or ["any text"].
create function enqueue_path_step(name text) returns text language sql stable as $$
    select case when name ~ '^[A-Za-z_][A-Za-z0-9_]*$' then '.' || name
                else '[' || @schema@.enqueue_unmask(to_json(name)::text) || ']' end
$$;

-- A masked document as compact JSON with sorted fields and plain integers, and the problems of its notation, if any.
create function enqueue_canonical(document json, out canonical text, out problems jsonb) language plpgsql stable as $$
declare
    is_too_deep boolean;
    is_too_large boolean;
begin
    -- A node's place lists its rank among its siblings at each level, so sorting by place gives the order of the text.
    with recursive node (place, path, name, occurrence, kind, value) as (
        select '{}'::bigint[], '$.request', null::text, 1::bigint, json_typeof(document), document
        union all
        select node.place || child.rank, node.path || child.step, child.name, child.occurrence, json_typeof(child.value), child.value
        from node cross join lateral (
            select row_number() over (order by key collate "C"),
                   @schema@.enqueue_path_step(case when length(key) > 64 then left(key, 64) || chr(8230) else key end),
                   key, row_number() over (partition by key collate "C"), value
            from json_each(case when node.kind = 'object' then node.value end)
            union all
            select rank, '[' || rank - 1 || ']', null, 1, value
            from json_array_elements(case when node.kind = 'array' then node.value end) with ordinality as item (value, rank)
        ) as child (rank, step, name, occurrence, value)
        where node.kind in ('object', 'array') and cardinality(node.place) < 512
    ), decoded as (
        select place, path, name, occurrence, kind,
               case when kind not in ('object', 'array') then value #>> '{}' end as scalar,
               case when kind = 'number' and length(value::text) <= 400 and value::text !~ '[eE][+-]?[0-9]{4}'
                    then value::text::numeric end as number
        from node limit 60001
    ), token (place, text) as (
        select place, concat(
            case when place[cardinality(place)] > 1 then ',' end,
            to_json(name)::text || ':',
            case kind when 'object' then '{' when 'array' then '[' when 'string' then to_json(scalar)::text
                      when 'number' then trunc(number)::text when 'null' then 'null' else scalar end)
        from decoded
        union all
        -- Null sorts after every child.
        select array_append(place, null), case kind when 'object' then '}' else ']' end from decoded where kind in ('object', 'array')
    ), problem as (
        select place, path, rule from decoded cross join unnest(array_remove(array[
            case when occurrence = 2 then 'must appear only once in its object; remove the other members of this name' end,
            case when name !~ '^(0|[1-9][0-9]{0,9})$' then null when name::bigint < 4294967295
                 then 'must not be named like an array index, because JavaScript would move it to the front; rename it' end,
            case when strpos(concat(name, scalar), chr(1) || 's') > 0
                 then 'must not hold half of a surrogate pair; send the whole character or leave it out' end,
            case when kind <> 'number' then null
                 when number <> trunc(number) then 'must be a whole number; send a fraction as a text instead'
                 when number is null or abs(number) > 9007199254740991
                 then 'must lie within ±9007199254740991, because JavaScript would change it; send it as a text instead' end
        ], null)) as rule
    )
    select (select string_agg(text, '' order by place) from token),
           (select jsonb_agg(jsonb_build_object('path', path, 'rule', rule) order by place) from problem),
           exists (select from decoded where cardinality(place) = 512 and kind in ('object', 'array')),
           (select count(*) > 60000 from decoded)
    into canonical, problems, is_too_deep, is_too_large;
    if is_too_deep then
        problems := '[{"path": "$.request", "rule": "must be JSON: More than 512 lists and objects inside each other"}]';
    elsif is_too_large then
        problems := '[{"path": "$.request", "rule": "must be JSON: Too large for a judge request: more than 60000 values"}]';
    end if;
end
$$;

-- Does the controller accept this (masked) URL?
create function enqueue_is_url(masked text) returns boolean language plpgsql immutable as $$
declare
    octet constant text := '(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])';
    ipv4 constant text := format('(%1$s[.]){3}%1$s', octet);
    -- The controller counts UTF-16 units: a character beyond U+FFFF becomes two that follow the same rules.
    url text collate "C" := regexp_replace(regexp_replace(masked, chr(1) || '.', chr(1), 'g'),
                                           E'[\\U00010000-\\U0010ffff]', repeat(chr(57344), 2), 'g');
    bracketed text[];
    host text collate "C";
    port text;
    groups integer;
begin
    if url is null or length(url) >= 2083 or url like 'mailto:%'
       or url ~ E'[\\t-\\r <>\\u00a0\\u1680\\u2000-\\u200a\\u2028\\u2029\\u202f\\u205f\\u3000\\ufeff]' then
        return false;
    end if;
    url := split_part(split_part(url, '#', 1), '?', 1);
    if url like '%://%' and url !~* '^(https?|ftp)://' then
        return false;
    end if;
    host := split_part(regexp_replace(url, '^[A-Za-z]+://', ''), '/', 1);
    if host ~ '^(:?|[^@]*:[^@]*:[^@]*)@' then
        return false;
    end if;
    host := regexp_replace(host, '^[^@]*@', '');
    bracketed := regexp_match(host, '^[[]([^]]+)[]](?::([0-9]+))?$');
    port := case when bracketed is null then nullif(substring(host from ':(.*)$'), '') else bracketed[2] end;
    if (case when port !~ '^[0-9]+$' then true else port::numeric not between 1 and 65535 end) then
        return false;
    end if;
    if bracketed is not null then
        host := regexp_replace(regexp_replace(bracketed[1], '%[A-Za-z0-9.:-]+$', ''), ':' || ipv4 || '$', ':0:0');
        host := regexp_replace(host, '[0-9A-Fa-f]{1,4}', '0', 'g');
        groups := length(replace(host, ':', ''));
        return host = '0:0:0:0:0:0:0:0' or (groups < 8 and host ~ '^(0(:0)*)?::(0(:0)*)?$');
    end if;
    host := split_part(host, ':', 1);
    return host ~ ('^' || ipv4 || '$') or (
        host ~ E'[.]([A-Za-z\\u00a1-\\u00a8\\u00aa-\\ud7ff\\uf900-\\ufdcf\\ufdf0-\\uffef]{2,}|[Xx][Nn][A-Za-z0-9-]{2,})$'
        and host !~ E'[^A-Za-z0-9.\\u00a1-\\uff00\\uff5f-\\uffff-]|(^|[.])[.-]|-([.]|$)|[^.]{64}');
end
$$;

-- The problems of the fields of a masked request, or null.
create function enqueue_field_problems(request jsonb) returns jsonb language plpgsql stable as $$
declare
    -- The fields of each shape. "if": the field is checked only when it is "given", "never", or when "type" has this value.
    shapes constant jsonb := '{
        "request": {"data": {"shape": "file", "if": "given"}, "dynamicFiles": {"shape": "dynamicFile", "if": "given"},
                    "judge": {"shape": "judge"}, "test": {"shape": "test"}},
        "file": {"hashsum": {"is": "string", "if": "given"}, "type": {"in": ["url", "direct"]},
                 "url": {"is": "url", "if": "url"}, "content": {"is": "string", "if": "direct"}},
        "dynamicFile": {"type": {"in": ["remote", "builtin"]}, "file": {"shape": "file", "if": "remote"}, "name": {"is": "name"}},
        "judge": {"type": {"in": ["normal", "special", "interactive"]}, "user": {"shape": "executable"},
                  "spj": {"shape": "executable", "if": "special"}, "interactor": {"shape": "executable", "if": "interactive"}},
        "executable": {"source": {"shape": "file"}, "environment": {"shape": "environment"}, "limit": {"shape": "limit"}},
        "environment": {"language": {"is": "name"}, "system": {"in": ["Windows", "Linux", "Darwin"]},
                        "arch": {"in": ["x64", "arm", "risc-v", "powerpc", "mips"]}, "options": {"if": "never"}},
        "limit": {"runtime": {"shape": "runtime"}, "compiler": {"shape": "compiler"}},
        "runtime": {"memory": {"min": 4194304, "max": 2147483648}, "cpuTime": {"min": 200, "max": 60000},
                    "output": {"min": 4194304, "max": 134217728}},
        "compiler": {"memory": {"min": 4194304, "max": 2147483648}, "cpuTime": {"min": 200, "max": 60000},
                     "output": {"min": 4194304, "max": 134217728}, "message": {"min": 128, "max": 102400}},
        "test": {"cases": {"shape": "case"}, "policy": {"in": ["all", "fuse"]}},
        "case": {"input": {"is": "name"}, "output": {"is": "name"}}
    }';
begin
    return (
        with recursive node (path, spec, value, must_be_filled) as (
            select '$.request', '{"shape": "request"}'::jsonb, request, false
            union all
            select child.* from node cross join lateral (
                select node.path || '.' || name, field, node.value -> name,
                       field ->> 'is' = 'name' or (field ? 'shape' and not (node.path = '$.request' and node.value ? name))
                from jsonb_each(shapes -> (node.spec ->> 'shape')) as fields (name, field)
                where jsonb_typeof(node.value) = 'object'
                  and case coalesce(field ->> 'if', 'always') when 'always' then true when 'never' then false
                           when 'given' then node.value -> name <> 'null' else node.value -> 'type' = field -> 'if' end
                union all
                select node.path || '[' || rank - 1 || ']', node.spec, item, false
                from jsonb_array_elements(case when jsonb_typeof(node.value) = 'array' then node.value end)
                     with ordinality as items (item, rank)
            ) child
            where node.spec ? 'shape'
        ), list (path, value) as (
            values ('$.request.test.cases', request #> '{test,cases}'), ('$.request.dynamicFiles', request -> 'dynamicFiles')
        ), item (path, value) as (
            select path || '[' || rank - 1 || ']', item
            from list, jsonb_array_elements(case when jsonb_typeof(value) = 'array' then value end) with ordinality as items (item, rank)
        ), object (path, value) as (
            select * from item
            union all
            select path || '.file', value -> 'file' from item where path like '$.request.dynamicFiles%'
            union all
            select '$.request.' || name, request -> name from unnest('{data,judge,test}'::text[]) as name
            union all
            select '$.request.' || program || part, request #> string_to_array(program || part, '.')
            from unnest('{judge.user,judge.spj,judge.interactor}'::text[]) as program,
                 unnest('{"",.source,.environment,.limit,.limit.runtime,.limit.compiler}'::text[]) as part
        ), problem (path, rule) as (
            select path, rule
            from (select *, coalesce(jsonb_typeof(value), 'missing') as kind from node) node cross join unnest(array_remove(array[
                case when spec ? 'shape' and kind not in ('object', 'array', 'missing') then 'must be either object or array' end,
                case when must_be_filled and (kind in ('missing', 'null') or value = '""') then 'should not be empty' end,
                case when spec ->> 'is' in ('string', 'name') and kind <> 'string' then 'must be a string' end,
                case when spec ->> 'is' = 'url' and not (kind = 'string' and @schema@.enqueue_is_url(value #>> '{}'))
                     then 'must be an URL address' end,
                case when spec ? 'in' and not (kind = 'string' and spec -> 'in' @> value)
                     then 'must be one of the following values: ' || translate(spec ->> 'in', '[]"', '') end,
                case when kind <> 'number' or value > spec -> 'max' then 'must not be greater than ' || (spec ->> 'max') end,
                case when kind <> 'number' or value < spec -> 'min' then 'must not be less than ' || (spec ->> 'min') end,
                case when kind <> 'number' and spec ? 'min' then 'must be an integer number' end
            ], null)) as rule
            union all
            select path || @schema@.enqueue_path_step(name),
                   case when (path, name) = ('$.request', 'callbackUrls') then 'must be left out: judge-relay adds it'
                        else 'should not exist' end
            from node, jsonb_object_keys(case when jsonb_typeof(value) = 'object' then value end) as name
            where spec ? 'shape' and not shapes -> (spec ->> 'shape') ? name
            union all
            select path, 'must be a list: the controller accepts anything else here, and the judger fails on it'
            from list where jsonb_typeof(value) = 'object'
            union all
            select path, 'must be an object: the controller accepts anything else here, and the judger fails on it'
            from object where jsonb_typeof(value) = 'array'
        )
        select jsonb_agg(jsonb_build_object('path', path, 'rule', rule) order by path collate "C", rule collate "C") from problem
    );
end
$$;

-- The canonical text of a request, or its problems as a list of {path, rule}. The other of the two is null.
create function enqueue_read_request(request text, out canonical text, out problems jsonb) language plpgsql stable
-- The planner overestimates the recursive queries: compiling or replanning them would take far longer than running them.
set jit = off set plan_cache_mode = force_generic_plan as $$
declare
    advice constant text := 'give large sources and data as files of type "url"';
    rule text;
begin
    if starts_with(request, chr(65279)) then
        rule := 'must not begin with a byte order mark';
    elsif request is null or request = 'null' then
        rule := 'must be given';
    elsif octet_length(request) > 1048576 then
        rule := format('must have at most 1048576 bytes as it is written (it has %s); %s', octet_length(request), advice);
    else
        begin
            perform request::json;
        exception when data_exception or program_limit_exceeded then
            rule := 'must be JSON: ' || sqlerrm;
        end;
    end if;
    if rule is null then
        select * into canonical, problems from @schema@.enqueue_canonical(@schema@.enqueue_mask(request)::json);
        if problems is null and not starts_with(canonical, '{') then
            rule := 'must be an object';
        elsif problems is null then
            problems := @schema@.enqueue_field_problems(canonical::jsonb);
            canonical := @schema@.enqueue_unmask(canonical);
            if octet_length(canonical) > 101376 then
                rule := format('must have at most 101376 bytes as compact JSON (it has %s); %s', octet_length(canonical), advice);
            end if;
        end if;
    end if;
    if rule is not null then
        problems := coalesce(problems, '[]') || jsonb_build_object('path', '$.request', 'rule', rule);
    end if;
    if problems is not null then
        canonical := null;
    end if;
end
$$;

$functions$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;
