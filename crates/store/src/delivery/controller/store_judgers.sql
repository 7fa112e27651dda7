-- Stores the roster of judgers with its evidence, and the active one's report.
--
-- `report`: null if the active judger has not answered; the poll then does not count as one
-- `languages`: the `SiteLanguages` of the report. Jobs and filters need them, and the report may be large.

update controller_reports
set
    roster = {roster},
    evidence = {evidence},
    report = coalesce({report}::jsonb, report),
    languages = coalesce({languages}, languages),
    polled_at = case when {report} is null then polled_at else clock_timestamp() end,
    error = case when {report} is null then error end
