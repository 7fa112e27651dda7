-- Adds the requeued rows to a loss. It closes the loss if that is old enough and was not detected again meanwhile.
--
-- `found_at`: `found_at` as the caller read it
-- `age_ms`: minimum age in ms

update stream_losses
set
    due_again = coalesce(due_again, 0) + {requeued},
    recovered_at = case
        when found_at = {found_at} and found_at <= clock_timestamp() - {age_ms} * interval '1 ms' then clock_timestamp()
    end
where id = {id} and recovered_at is null
