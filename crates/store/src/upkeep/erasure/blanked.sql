-- An event's `payload` without the user's ID, verdict, score and measurements. Fields that consumers can rely on keep
-- their types. A blanked verdict is marked as excluded, so that no consumer counts it.

(payload - array['score', 'max_score', 'groups', 'standing_score', 'standing_max_score'])
    || jsonb_build_object('erased', true)
    || case when payload ? 'verdict' then jsonb_build_object('excluded', true) else jsonb_build_object() end
    || (
        select coalesce(jsonb_object_agg(field, blank), jsonb_build_object())
        from (
            values ('user_id', ''), ('verdict', ''), ('time_max_ms', null), ('time_total_ms', null),
                ('memory_max_bytes', null), ('standing_verdict', null), ('standing_verdict_generation', null)
        ) as blanks (field, blank)
        where payload ? field
    )
