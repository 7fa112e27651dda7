//! Judge: a submission gets its verdict, and the consumers get an event.

use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_judging::problem::scoring::{GroupScore, Points};
use judge_relay_protocol::Verdict;
use judge_relay_protocol::submission::operator::Exclusion;
use serde::Serialize;
use serde_json::json;
use utoipa::ToSchema;
use uuid::Uuid;

use crate::StoreResult;
use crate::db::sql::{column, sql_file};
use crate::delivery::judge_results::{Incoming, SubmissionForVerdict};

/// A finish that is its submission's verdict.
pub struct Judge<'a> {
    pub finish: &'a Incoming,
    pub verdict: Verdict,
    /// The submission, as read under its lock.
    pub row: &'a SubmissionForVerdict,
}

/// The submission has a verdict, which replaces any earlier one.
#[derive(Serialize, ToSchema)]
pub struct JudgedData<'a> {
    /// The value that was sent with the submission.
    user_id: &'a str,
    /// The value that was sent with the submission.
    problem_id: &'a str,
    /// The value that was sent with the submission.
    contest_id: Option<&'a str>,
    /// The value that was sent with the submission.
    course_id: Option<&'a str>,
    /// The verdict.
    #[schema(example = "wrong_answer")]
    verdict: &'a str,
    /// True if the submission is excluded, which means that the verdict doesn't count.
    excluded: bool,
    /// The time taken by the slowest case.
    time_max_ms: Option<i64>,
    /// The total time taken by all cases.
    time_total_ms: Option<i64>,
    /// The peak memory use of any case.
    memory_max_bytes: Option<i64>,
    /// The score. For a pass-fail problem, `score`, `max_score` and `groups` are left out.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<f64>)]
    score: Option<Points>,
    /// The problem's maximum score.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<f64>)]
    max_score: Option<Points>,
    /// The points earned in each group of cases.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<GroupScore>>)]
    groups: Option<&'a [GroupScore]>,
}

impl Judge<'_> {
    fn details(&self) -> JudgedData<'_> {
        let Judge { finish, verdict, row } = self;
        let score = finish.report.score.as_ref().filter(|_| row.is_scored);
        JudgedData {
            user_id: &row.user_id,
            problem_id: &row.problem_id,
            contest_id: row.contest_id.as_deref(),
            course_id: row.course_id.as_deref(),
            verdict: verdict.as_str(),
            excluded: row.exclusion != Exclusion::None,
            time_max_ms: finish.report.time_max_ms,
            time_total_ms: finish.report.time_total_ms,
            memory_max_bytes: finish.report.memory_max_bytes,
            score: score.map(|score| score.score),
            max_score: score.map(|score| score.max_score),
            groups: score.map(|score| score.groups.as_slice()),
        }
    }
}

/// Stores the verdicts in one statement, which can be pipelined. Name a submission once at most.
pub async fn judge(connection: &AsyncPgConnection, all: &[Judge<'_>]) -> StoreResult<()> {
    if all.is_empty() {
        return Ok(());
    }
    let statement = sql_file!(
        "judge.sql",
        submissions = column(all, |one| one.finish.submission.0),
        generations = column(all, |one| one.finish.generation.0),
        verdicts = column(all, |one| one.verdict.as_str()),
        judge_ids = column(all, |one| one.finish.judge_id.0),
        time_max_ms = column(all, |one| one.finish.report.time_max_ms),
        time_total_ms = column(all, |one| one.finish.report.time_total_ms),
        memory_max_bytes = column(all, |one| one.finish.report.memory_max_bytes),
        event_ids = column(all, |_| Uuid::now_v7()),
        tenants = column(all, |one| one.row.tenant.as_str()),
        external_ids = column(all, |one| one.row.external_id.as_deref()),
        sequences = column(all, |one| one.row.last_sequence + 1),
        are_disqualified = column(all, |one| one.row.exclusion == Exclusion::ByDisqualification),
        details = column(all, |one| json!(one.details())),
        write_events = super::write_events()
    );
    statement.execute(&mut &*connection).await?;
    Ok(())
}

/// Ends what these submissions' verdicts have overtaken. The verdict of a live attempt leaves nothing open, and can do without.
pub async fn end_overtaken_work(connection: &mut AsyncPgConnection, ids: &[Uuid]) -> StoreResult<()> {
    super::end(connection, ids, "overtaken", "judge-relay", "a late verdict came").await
}
