-- Expression: the reason of a batch, or else what it selects, or else the end of its id.

coalesce(
    {reason},
    (
        select string_agg(value, ' · ' order by key)
        from jsonb_each_text({selection})
        where key in ('contest_id', 'course_id', 'external_id', 'problem_id', 'user_id')
    ),
    '…' || right({id}::text, 12)
)
