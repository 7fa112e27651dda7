-- Condition: a grading's decision about a row of `result_entries` holds in this table. It doesn't if the hand-in misses
-- the deadline, or if the table goes by arrival and the entry arrived after the grading.

(
    (chosen_submitted_at >= {deadline}::timestamptz) is not true
    and ({trust_submitted_at} or (arrived_at > chosen_at) is not true)
)
