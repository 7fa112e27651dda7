//! Judge: a submission gets its verdict, and the consumers get an event.

use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::Verdict;
use uuid::Uuid;

use crate::StoreResult;
use crate::results::{Incoming, SubmissionForVerdict};
use crate::sql::{column, sql_file};

/// A finish that is its submission's verdict.
pub struct Judge<'a> {
    pub finish: &'a Incoming,
    pub verdict: Verdict,
    /// The submission, as read under its lock.
    pub row: &'a SubmissionForVerdict,
}

impl Judge<'_> {
    fn payload(&self) -> serde_json::Value {
        let Judge { finish, verdict, row } = self;
        let mut payload = serde_json::json!({
            "tenant": row.tenant,
            "submission_id": finish.submission,
            "external_id": row.external_id,
            "user_id": row.user_id,
            "problem_id": row.problem_id,
            "contest_id": row.contest_id,
            "course_id": row.course_id,
            "generation": finish.generation,
            "sequence": row.last_sequence + 1,
            "verdict": verdict.as_str(),
            "excluded": row.is_excluded,
            "time_max_ms": finish.report.time_max_ms,
            "time_total_ms": finish.report.time_total_ms,
            "memory_max_bytes": finish.report.memory_max_bytes,
        });
        if let Some(score) = finish.report.score.as_ref().filter(|_| row.is_scored) {
            payload["score"] = serde_json::json!(score.score);
            payload["max_score"] = serde_json::json!(score.max_score);
            payload["groups"] = serde_json::json!(score.groups);
        }
        payload
    }
}

/// Stores the verdicts in one statement, which can be pipelined. Name a submission once at most.
pub async fn judge(connection: &AsyncPgConnection, all: &[Judge<'_>]) -> StoreResult<()> {
    if all.is_empty() {
        return Ok(());
    }
    let finishes = || all.iter().map(|one| one.finish);
    let statement = sql_file!(
        "judge.sql",
        submissions = finishes().map(|one| one.submission.0).collect::<Vec<_>>(),
        generations = finishes().map(|one| one.generation.0).collect::<Vec<_>>(),
        verdicts = column(all, |one| one.verdict.as_str()),
        judge_ids = finishes().map(|one| one.judge_id.0).collect::<Vec<_>>(),
        time_max_ms = finishes().map(|one| one.report.time_max_ms).collect::<Vec<_>>(),
        time_total_ms = finishes().map(|one| one.report.time_total_ms).collect::<Vec<_>>(),
        memory_max_bytes = finishes().map(|one| one.report.memory_max_bytes).collect::<Vec<_>>(),
        event_ids = column(all, |_| Uuid::now_v7()),
        payloads = column(all, Judge::payload)
    );
    statement.execute(&mut &*connection).await?;
    Ok(())
}

/// Ends what these submissions' verdicts have overtaken. The verdict of a live attempt leaves nothing open, and can do without.
pub async fn end_overtaken_work(connection: &mut AsyncPgConnection, ids: &[Uuid]) -> StoreResult<()> {
    super::end(connection, ids, "overtaken", "judge-relay", "a late verdict came").await
}
