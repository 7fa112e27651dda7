//! A class submits correct programs: first by itself, then beside three users who keep making mistakes in its lane.

use std::time::Duration;

use anyhow::ensure;
use serde_json::json;

use super::Stages;
use crate::drill::client::Submission;
use crate::programs::{MISTAKES, ONE_LINE, Program, TRIVIAL};

const PUPILS: usize = 30;
/// The time between two of their submissions.
const INTERVAL: Duration = Duration::from_millis(150);
const CARELESS_USERS: usize = 3;
/// Of each careless user. They last far longer than the class needs.
const MISTAKES_EACH: usize = 10;
/// The wall limit of a case, and the check of the sandbox that follows.
const CASE_SECONDS: f64 = 3.0;
const PERCENTILES: [(&str, f64); 2] = [("median", 0.5), ("95th percentile", 0.95)];
const OPEN: &str = "from submissions where state in ('pending', 'judging')";

impl Stages<'_> {
    pub(super) async fn judge_class(&self) -> anyhow::Result<()> {
        let alone = self.waits_of_class("alone").await?;

        let mistake = |number: usize| {
            let user = format!("careless-{}", number % CARELESS_USERS);
            submission(&format!("mistake-{number}"), &user, &MISTAKES[number % MISTAKES.len()], 10)
        };
        self.client.submit_batch(&(0..CARELESS_USERS * MISTAKES_EACH).map(mistake).collect::<Vec<_>>()).await?;
        self.until("exists (select from judge_attempts where finished_at is null and cases_done > 0)").await?;
        self.record.fault("three users keep making mistakes").await?;
        let beside = self.waits_of_class("beside").await?;

        for (((name, _), alone), beside) in PERCENTILES.into_iter().zip(alone).zip(beside) {
            self.record.figure(&format!("wait of a class by itself, {name}"), alone, "s");
            self.record.speed_at_most(
                &format!("wait of a class beside mistakes, {name}"),
                beside,
                2.0 * alone + CASE_SECONDS,
                "s",
            );
        }
        self.cancel_mistakes().await
    }

    /// Returns the [`PERCENTILES`] of the times to a verdict, in seconds.
    async fn waits_of_class(&self, round: &str) -> anyhow::Result<Vec<f64>> {
        for (pupil, program) in (0..PUPILS).zip([TRIVIAL, ONE_LINE].iter().cycle()) {
            self.client.submit(&submission(&format!("{round}-{pupil}"), &format!("pupil-{pupil}"), program, 3)).await?;
            tokio::time::sleep(INTERVAL).await;
        }
        let of_round = format!("idempotency_key like '{round}-%'");
        self.until(&format!("not exists (select {OPEN} and {of_round})")).await?;
        let mut waits = Vec::new();
        for (_, fraction) in PERCENTILES {
            let wait = format!("percentile_cont({fraction}) within group (order by judged_at - created_at)");
            let sql = format!("select extract(epoch from {wait}) from submissions where {of_round}");
            waits.push(self.number(&sql).await?);
        }
        Ok(waits)
    }

    async fn cancel_mistakes(&self) -> anyhow::Result<()> {
        let open = self.environment.database.ask(&format!("select id {OPEN} order by id desc")).await?;
        ensure!(!open.is_empty(), "the class has waited for all mistakes");
        for id in open {
            let path = format!("/v1/admin/submissions/{id}:cancel");
            let (status, answer) = self.client.send_once(&path, None, &json!({})).await?;
            // It may have got its verdict meanwhile.
            ensure!(matches!(status, 200 | 409), "a cancel was answered with {status}: {answer}");
        }
        self.until("not exists (select from withdrawn_jobs)").await
    }
}

fn submission(key: &str, user: &str, program: &Program, cases: usize) -> Submission {
    let mut request = program.request(cases);
    request["test"]["policy"] = json!("all");
    let body = json!({ "problem_id": "sum", "user_id": user, "lane": "default", "request": request });
    Submission { key: key.to_owned(), body }
}
