-- Returns the ids of matching submissions, newest first.
--
-- matching.sql describes $1 to $21.
--
-- $22: maximum number of rows to scan

select array(
    select s.id
    from (
        {matching}
    ) s
    order by s.id desc
)
