-- Expression: the id of the imported submission that the submission `s` has yet to replace, or null. It usually costs
-- one index lookup, and none without an external id.

(
    select record.submission_id
    from imported_submissions record
    where record.tenant = s.tenant
        and record.external_id = s.external_id
        and record.submission_id <> s.id
        and not record.is_replaced
        and (
            select imported.user_id = s.user_id and imported.problem_id = s.problem_id
            from submissions imported
            where imported.id = record.submission_id
        )
)
