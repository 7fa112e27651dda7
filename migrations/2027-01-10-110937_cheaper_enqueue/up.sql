-- Spares enqueue() and enqueue_source() from planning small functions again, and from a slow regular expression.

create or replace function hashed_field(field text) returns bytea language sql stable as $$
    select case when field is null then '\x00'::bytea
                else '\x01'::bytea || int8send(octet_length(convert_to(field, 'UTF8'))) || convert_to(field, 'UTF8') end
$$;

do $migration$ begin execute pg_catalog.replace($source$
create or replace function enqueue_hash(s @schema@.submissions, request text)
returns bytea language plpgsql stable as $$
begin
    return sha256('judge-relay submission 1'::bytea || @schema@.hashed_field(s.problem_id) || @schema@.hashed_field(s.user_id)
                  || @schema@.hashed_field(s.contest_id) || @schema@.hashed_field(s.course_id) || @schema@.hashed_field(s.lane)
                  || @schema@.hashed_field(s.external_id) || @schema@.hashed_field(request));
end
$$;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;

create or replace function enqueue_options_text(options jsonb) returns text language plpgsql immutable strict as $$
begin
    return (
        select '{' || string_agg(to_json(key)::text || ':' || regexp_replace(value::text, '[.]0+$', ''), ',' order by key collate "C") || '}'
        from jsonb_each(options)
    );
end
$$;

do $migration$ begin execute pg_catalog.replace($source$
create or replace function enqueue_program_problems(language text, source text, options jsonb)
returns jsonb language plpgsql stable as $$
begin
    return (
        select jsonb_agg(jsonb_build_object('argument', argument, 'path', '$.' || argument, 'rule', rule)) from (values
            ('language', case when language is null then 'must be given'
                              -- A bounded repetition in the pattern would take ten times as long.
                              when length(language) > 64 or language !~ '^[ -~]+$' or language ~ '["\\]'
                              then 'must be 1 to 64 ASCII characters without quotes or backslashes, such as cpp' end),
            ('source', case when source is null then 'must be given'
                            when octet_length(source) > 262144 then 'must have at most 262144 bytes (256 KiB)' end),
            ('options', case when jsonb_typeof(options) <> 'object' then 'must be an object'
                             when exists (select from jsonb_each(options) where key !~ '^[A-Za-z][A-Za-z0-9_]*$' or not (
                                 jsonb_typeof(value) in ('string', 'boolean') or value::text ~ '^-?[0-9]{1,15}([.]0+)?$'))
                             then 'must map names of letters and digits to texts, booleans or whole numbers of up to 15 digits'
                             when octet_length(@schema@.enqueue_options_text(options)) > 512
                             then 'must have at most 512 bytes as compact JSON' end)
        ) as problem (argument, rule)
        where rule is not null
    );
end
$$;
$source$, '@schema@', pg_catalog.quote_ident(pg_catalog.current_schema())); end $migration$;
