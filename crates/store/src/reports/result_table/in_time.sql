-- Condition: a row of `submissions` meets the deadline.
--
-- `deadline`: deadline (exclusive), or null
-- `trust_submitted_at`: false to go by the time of arrival

({deadline}::timestamptz is null or coalesce(case when {trust_submitted_at} then backdated_to end, created_at) < {deadline})
