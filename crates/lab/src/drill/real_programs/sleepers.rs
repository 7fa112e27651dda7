//! Practice jobs sleep in all slots and fill the judger's queue. A contest must pass them, and a cancel must end them.

use std::time::Instant;

use serde_json::json;

use super::{BOTH_SLOTS_BUSY, Stages};
use crate::drill::client::Submission;
use crate::programs::SLEEPER;

/// They are cancelled, and so get no verdict.
const COUNT: u64 = 6;
const CASES: usize = 200;

impl Stages<'_> {
    pub(super) async fn pass_sleepers(&self) -> anyhow::Result<()> {
        let ids = self.client.submit_batch(&(0..COUNT).map(sleeper).collect::<Vec<_>>()).await?;
        self.until(BOTH_SLOTS_BUSY).await?;
        self.until("exists (select from judge_attempts where finished_at is null and cases_done > 0)").await?;
        self.record.fault("practice jobs sleep in all slots").await?;
        let seconds = self.time_to_verdict("contest").await?;
        self.record.speed_at_most("verdict of a contest submission beside sleeping jobs", seconds, 10.0, "s");

        for id in ids {
            self.client.send(&format!("/v1/admin/submissions/{id}:cancel"), None, &json!({}), 200).await?;
        }
        let seconds = self.time_to_verdict("default").await?;
        self.record.speed_at_most("verdict of a practice submission after their cancel", seconds, 5.0, "s");
        self.record.fault("the sleeping jobs are cancelled").await?;
        self.until("not exists (select from withdrawn_jobs)").await
    }

    async fn time_to_verdict(&self, lane: &str) -> anyhow::Result<f64> {
        let began = Instant::now();
        let id = self.client.submit(&self.submission(lane, 0)).await?;
        self.until(&format!("(select state = 'judged' from submissions where id = '{id}')")).await?;
        Ok(began.elapsed().as_secs_f64())
    }
}

fn sleeper(number: u64) -> Submission {
    let mut request = SLEEPER.request(CASES);
    request["test"]["policy"] = json!("all");
    let body = json!({ "problem_id": "sum", "user_id": "sleeper", "lane": "default", "request": request });
    Submission { key: format!("sleeper-{number}"), body }
}
