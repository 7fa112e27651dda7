-- Condition: a live submission has replaced the submission `s`.

(
    s.excluded_at is not null
    and exists (select from imported_submissions record where record.submission_id = s.id and record.is_replaced offset 0)
)
