-- Returns the ids of matching submissions, newest first.
--
-- matching.sql describes $1 to $15.
--
-- $16: maximum number of rows to scan

select array(
    select s.id
    from (
        {matching}
    ) s
    order by s.id desc
)
