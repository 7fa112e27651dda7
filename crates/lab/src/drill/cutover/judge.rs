//! A back end with two pipelines, as docs/guides/cutover.md describes it. It counts every verdict that either gives it, so only the
//! service's answers keep a submission from being counted twice.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context, ensure};
use serde_json::{Value, json};

use crate::drill::client::Client;
use crate::drill::run::DrillParameters;
use crate::drill::scenarios::body;
use crate::drill::waiting::eventually;

pub(super) const CONTEST: &str = "spring";

/// A row of the judge's own table.
#[derive(Clone, Default)]
pub(super) struct Row {
    /// The mode of the answer; none if the judge did not wait for one.
    pub(super) mode: Option<String>,
    pub(super) is_key_cancelled: bool,
    is_queued_in_old_pipeline: bool,
    pub(super) old_verdict: Option<&'static str>,
    /// The ids of their events.
    pub(super) live_verdicts: BTreeSet<String>,
}

pub(super) struct Judge<'a> {
    parameters: &'a DrillParameters<'a>,
    pub(super) client: Client,
    pub(super) rows: RefCell<BTreeMap<usize, Row>>,
    cursor: RefCell<String>,
}

/// The verdict that the source asks for.
pub(super) fn verdict(number: usize) -> &'static str {
    ["accepted", "wrong_answer", "runtime_error"][number % 3]
}

pub(super) fn problem(number: usize) -> String {
    format!("p{}", number % 5)
}

fn submission(number: usize) -> Value {
    let is_of_contest = number.is_multiple_of(4);
    let lane = if is_of_contest { "contest" } else { "default" };
    let mut body = body(&problem(number), lane, verdict(number));
    body["user_id"] = json!(format!("u{}", number % 97));
    body["external_id"] = json!(number.to_string());
    body["scope"] = if is_of_contest { json!({ "contest": CONTEST }) } else { Value::Null };
    body
}

impl<'a> Judge<'a> {
    pub(super) fn new(parameters: &'a DrillParameters<'a>, replicas: Vec<String>) -> Judge<'a> {
        Judge { parameters, client: Client::new(replicas), rows: RefCell::default(), cursor: RefCell::default() }
    }

    fn change(&self, number: usize, change: impl FnOnce(&mut Row)) {
        change(self.rows.borrow_mut().entry(number).or_default());
    }

    pub(super) fn numbers(&self, matches: impl Fn(usize, &Row) -> bool) -> BTreeSet<usize> {
        self.rows.borrow().iter().filter(|(number, row)| matches(**number, row)).map(|(number, _)| *number).collect()
    }

    /// Submits one, and gives it to the old pipeline if the service says so. Every seventh request times out.
    pub(super) async fn submit(&self, number: usize) -> anyhow::Result<()> {
        if number % 7 == 6 {
            return self.time_out(number).await;
        }
        let mode = self.ask(number).await?;
        if mode == "shadow" {
            self.queue_in_old_pipeline(number);
        }
        self.change(number, |row| row.mode = Some(mode));
        Ok(())
    }

    /// Sends a submission until it is answered, and returns its mode.
    pub(super) async fn ask(&self, number: usize) -> anyhow::Result<String> {
        let answer = self.client.send("/v1/submissions", Some(&format!("s{number}")), &submission(number), 202).await?;
        Ok(answer["mode"].as_str().context("an answer has no mode")?.to_owned())
    }

    /// Cancels the key before, while or after the request arrives, and ignores the request's answer.
    async fn time_out(&self, number: usize) -> anyhow::Result<()> {
        let key = format!("s{number}");
        let (request_ms, cancel_ms) = [(100, 0), (0, 0), (0, 20), (0, 1_000)][number / 7 % 4];
        let request = async {
            tokio::time::sleep(Duration::from_millis(request_ms)).await;
            self.client.send_once("/v1/submissions", Some(&key), &submission(number)).await
        };
        let cancel = eventually(self.parameters, async || {
            tokio::time::sleep(Duration::from_millis(cancel_ms)).await;
            let (status, answer) =
                self.client.send_once("/v1/keys:cancel", None, &json!({ "idempotency_key": key })).await?;
            ensure!(matches!(status, 200 | 409), "the cancel of {key} was answered {status}: {answer}");
            Ok(status == 200)
        });
        let is_cancelled = tokio::join!(request, cancel).1?;
        self.change(number, |row| row.is_key_cancelled = is_cancelled);
        if is_cancelled {
            self.queue_in_old_pipeline(number);
        }
        Ok(())
    }

    pub(super) fn queue_in_old_pipeline(&self, number: usize) {
        self.change(number, |row| row.is_queued_in_old_pipeline = true);
    }

    pub(super) fn open_in_old_pipeline(&self) -> BTreeSet<usize> {
        self.numbers(|_, row| row.is_queued_in_old_pipeline && row.old_verdict.is_none())
    }

    /// The old pipeline disagrees about every eleventh submission, which the comparison must find.
    pub(super) fn apply_old_verdict(&self, number: usize) {
        let verdict = if number.is_multiple_of(11) { "time_limit_exceeded" } else { verdict(number) };
        self.change(number, |row| row.old_verdict = Some(verdict));
    }

    /// Applies the new verdicts of the feed.
    pub(super) async fn read_feed(&self) -> anyhow::Result<()> {
        loop {
            let path = format!("/v1/events?limit=500&after={}", self.cursor.borrow());
            let page = self.client.get(&path).await?;
            let events = page["items"].as_array().with_context(|| format!("the feed answered {page}"))?;
            for event in events.iter().filter(|event| event["type"] == "SubmissionJudged") {
                let number =
                    event["data"]["external_id"].as_str().with_context(|| format!("{event} has no external id"))?;
                self.change(number.parse()?, |row| _ = row.live_verdicts.insert(event["id"].to_string()));
            }
            self.cursor.replace(page["next"].as_str().unwrap_or_default().to_owned());
            if page["has_more"] != true {
                return Ok(());
            }
        }
    }
}
