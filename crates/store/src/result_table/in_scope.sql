-- Condition of all statements of the table: a submission, or a record of one, is in the requested scope.
--
-- $1: tenant
-- $2: contest id, or null
-- $3: course id, or null
-- $4: user id, or null
-- $5: only users after this one

tenant = $1
and ($2::text is null or contest_id = $2)
and ($3::text is null or course_id = $3)
and ($4::text is null or user_id = $4)
and user_id > $5
