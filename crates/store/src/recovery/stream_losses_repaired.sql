-- Adds the requeued rows to a loss. It closes the loss if that is old enough and was not detected again meanwhile.
--
-- $1: loss id
-- $2: number of requeued rows
-- $3: `found_at` as the caller read it
-- $4: minimum age in ms

update stream_losses
set
    due_again = coalesce(due_again, 0) + $2,
    recovered_at = case
        when found_at = $3 and found_at <= clock_timestamp() - $4 * interval '1 ms' then clock_timestamp()
    end
where id = $1 and recovered_at is null
