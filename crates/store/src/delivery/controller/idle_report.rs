//! Spares the write of an idle judger's report, which would be most of an idle installation's write-ahead log.

use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::controller::Time;
use judge_relay_protocol::controller::roster::Poll;

use super::{Choice, ReportRow, report_of, roster_of};
use crate::StoreResult;
use crate::db::sql::sql;

/// The stored choice, if the stored row already says all that this poll does. That is never so while a job is in
/// flight, because the report's times prove its loss.
pub(super) async fn unchanged_choice(
    connection: &mut AsyncPgConnection,
    poll: &Poll,
    at: Time,
) -> StoreResult<Option<Choice>> {
    let statement = sql!(
        "select report::text, roster, evidence, clock_timestamp() as now from controller_reports
         where error is null
             and not exists (select from judge_attempts where finished_at is null)
             and not exists (select from withdrawn_jobs)"
    );
    let mut rows: Vec<ReportRow> = statement.load(connection).await?;
    let Some(row) = rows.pop() else { return Ok(None) };
    let report = report_of(row.report).unwrap_or_default();
    let roster = roster_of(row.roster, row.evidence);
    let mut next_roster = roster.clone();
    let next_report = report.clone().with_poll(&mut next_roster, poll, at, row.now);
    let is_same = next_report.is_some_and(|next| report.can_stand_for(&next)) && roster.can_stand_for(&next_roster);
    Ok(is_same.then(|| Choice { active: roster.active().map(str::to_owned), is_new: false }))
}
