-- Condition: submission `s` is in the language. A null language matches all.

({language}::text is null or coalesce(
    -- Outside the subquery, comparing a missing row with an empty array would give false instead of null.
    (select language = any({spellings}) from submission_search where tenant = {tenant} and submission_id = s.id),
    -- This is slower, but the index may have a backlog.
    submission_language({tenant}, s.id) = (select language_of({language}))
))
