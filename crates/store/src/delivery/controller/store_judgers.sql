-- Stores the roster of judgers, and the active one's report.
--
-- `report`: null if the active judger has not answered; the poll then does not count as one

update controller_reports
set
    roster = {roster},
    report = coalesce({report}, report),
    polled_at = case when {report} is null then polled_at else clock_timestamp() end,
    error = case when {report} is null then error end
where (select set_config('synchronous_commit', 'off', true)) is not null
