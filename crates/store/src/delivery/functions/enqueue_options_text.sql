-- A short form's options as compact JSON with sorted fields, and with 1 for 1.0. Null if there are none.

create or replace function enqueue_options_text(options jsonb) returns text language plpgsql immutable strict as $$
begin
    return (
        select '{' || string_agg(to_json(key)::text || ':' || regexp_replace(value::text, '[.]0+$', ''), ',' order by key collate "C") || '}'
        from jsonb_each(options)
    );
end
$$;
