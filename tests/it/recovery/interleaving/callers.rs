//! External events during a run: submissions, callbacks, operator commands, controller faults, time, and data loss in
//! Redis. Callers that get no answer retry, as real ones do.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use actix_web::web::Bytes;
use judge_relay_fake_controller::{FakeController, JobRecord, LoseAnswer, StatusAnswer, When};
use judge_relay_lab::drill::oracle::{Job, whose};
use judge_relay_protocol::{Generation, JudgeId, SubmissionId};
use judge_relay_store::delivery::lanes;
use judge_relay_store::delivery::submissions::{self, NewSubmission, Submitted};
use judge_relay_store::delivery::transitions::{RejudgeItem, RejudgeOrder};
use judge_relay_store::events::event_replays;
use judge_relay_store::operator::{cancel, redrive, rejudge, rejudge_batches};
use judge_relay_store::reports::selection;
use judge_relay_store::{Pool, StoreError, StoreResult};
use judge_relay_stream::BufferedFinish;
use uuid::Uuid;

use super::scheduler::Once;
use super::story::{SUBMISSIONS, Story};
use super::world::PROCESSES;
use crate::harness::seed::{CASES, TENANT, finish_body, new_submission};

/// What the world outside remembers.
#[derive(Default)]
pub struct Known {
    /// What was submitted; none has been answered yet unless it is among the answered.
    submitted: Vec<NewSubmission>,
    /// Id and key of what was answered.
    pub answered: Vec<(String, String)>,
    /// By job: what was said of it, and whether a finish was taken.
    said: BTreeMap<u64, (Vec<Arc<str>>, bool)>,
}

impl Known {
    /// A callback on its way.
    pub fn said(
        known: Rc<RefCell<Known>>,
        job: u64,
        path: &str,
        body: Vec<u8>,
        answer: impl Future<Output = u16> + 'static,
    ) -> Once {
        let is_finish = path.contains("/heng/finish/");
        if is_finish {
            let body = String::from_utf8(body).expect("text");
            known.borrow_mut().said.entry(job).or_default().0.push(body.into());
        }
        Once(Box::pin(async move {
            let status = answer.await;
            assert!([200, 503].contains(&status), "an authentic callback was answered {status}");
            if status == 200 && is_finish {
                known.borrow_mut().said.entry(job).or_default().1 = true;
            }
        }))
    }

    /// Every job of a story, as the oracle wants to know it.
    pub fn jobs(&self, fake: &FakeController, first: usize) -> Vec<Job> {
        let job = |given: Given| {
            let (submission, judge_id) = whose(&given.finish).expect("one of our addresses");
            let said = self.said.get(&given.number);
            Job { submission, judge_id, finishes: said.map_or_else(Vec::new, |said| said.0.clone()) }
        };
        jobs(fake, first).into_iter().map(job).collect()
    }

    /// The jobs whose finish nobody has taken, and where it goes.
    pub fn unfinished(known: &Rc<RefCell<Known>>, fake: &FakeController, first: usize) -> Vec<(u64, String)> {
        let known = known.borrow();
        let is_open = |job: &Given| !known.said.get(&job.number).is_some_and(|said| said.1);
        jobs(fake, first).into_iter().filter(is_open).map(|job| (job.number, path(&job.finish))).collect()
    }
}

/// A job that the controller has, by its place in the story, and its callbacks' addresses.
#[derive(Clone)]
struct Given {
    number: u64,
    update: String,
    finish: String,
}

/// Every job from this one on.
fn jobs(fake: &FakeController, first: usize) -> Vec<Given> {
    fake.with_journal(|journal| {
        let new = journal.jobs().skip(first).zip(1..);
        let given = |(job, number): (&JobRecord, u64)| Given {
            number,
            update: job.update_url.clone(),
            finish: job.finish_url.clone(),
        };
        new.map(given).collect()
    })
}

fn path(url: &str) -> String {
    let url = url::Url::parse(url).expect("an address");
    url[url::Position::BeforePath..].to_owned()
}

impl Story<'_> {
    /// Draws an external event.
    pub(super) async fn happens(&mut self) {
        match self.fate.below(100) {
            0..4 => self.submits(),
            4..60 => self.wakes(),
            60..78 => self.controller_calls(),
            78..80 => self.buffered(),
            80..86 => self.operates(),
            86..94 => self.time_passes().await,
            94..97 => self.controller_fails(),
            97..99 => {
                let process = self.fate.below(PROCESSES as u64) as usize;
                self.note(format!("process {process} dies"));
                self.dies(process).await;
            }
            _ => {
                self.note("Redis loses everything".to_owned());
                self.world.forget().await;
            }
        }
    }

    /// A new submission, or one again whose caller got no answer.
    pub(super) fn submits(&mut self) {
        let count = self.known.borrow().submitted.len();
        if count == SUBMISSIONS {
            return self.resubmit();
        }
        let mut item = new_submission(&format!("key {count}"));
        item.user_id = format!("user {}", self.fate.below(2));
        item.problem_id = format!("problem {}", self.fate.below(2));
        if self.fate.happens(0.5) {
            (item.lane, item.contest_id) = ("contest".to_owned(), Some("contest".to_owned()));
        }
        self.note(format!("submission {count} is made"));
        self.known.borrow_mut().submitted.push(item.clone());
        self.submit(item);
    }

    /// Everybody without an answer submits again, with the key of then.
    pub(super) fn resubmit(&mut self) {
        let known = Rc::clone(&self.known);
        let is_answered =
            |item: &NewSubmission| known.borrow().answered.iter().any(|(_, key)| *key == item.idempotency_key);
        let again: Vec<NewSubmission> =
            known.borrow().submitted.iter().filter(|item| !is_answered(item)).cloned().collect();
        for item in again {
            self.submit(NewSubmission { id: SubmissionId(Uuid::now_v7()), ..item });
        }
    }

    fn submit(&mut self, item: NewSubmission) {
        let (known, pool) = (Rc::clone(&self.known), self.pool());
        let work = async move {
            let Ok(submitted) = submissions::submit(&pool, TENANT, std::slice::from_ref(&item)).await else { return };
            let id = match submitted[0] {
                Submitted::New => item.id,
                Submitted::Known(id) => id,
                ref other => panic!("{other:?}"),
            };
            known.borrow_mut().answered.push((id.to_string(), item.idempotency_key));
        };
        self.scheduler.add("submit", None, true, Once(Box::pin(work)));
    }

    fn pool(&self) -> Pool {
        self.replicas[0].engine.pool.clone()
    }

    /// The controller sends a callback for one of its jobs, possibly a repeated one.
    fn controller_calls(&mut self) {
        let Some(given) = self.some_job() else { return };
        let job = given.number;
        let process = self.fate.below(PROCESSES as u64) as usize;
        if self.fate.happens(0.2) {
            self.note(format!("job {job} is being judged, which process {process} is told"));
            return self.callback(process, job, path(&given.update), br#"{"state":"judging"}"#.to_vec());
        }
        let kind = self.finding();
        self.note(format!("job {job} ends as {kind}, which process {process} is told"));
        self.callback(process, job, path(&given.finish), finish_body(&[kind; CASES]));
    }

    fn some_job(&mut self) -> Option<Given> {
        let jobs = jobs(&self.world.fake, self.first_job);
        jobs.get(self.fate.below(jobs.len() as u64) as usize).cloned()
    }

    fn finding(&mut self) -> &'static str {
        const FINDINGS: [&str; 5] = ["Accepted", "Accepted", "WrongAnswer", "CompileError", "SystemError"];
        FINDINGS[self.fate.below(FINDINGS.len() as u64) as usize]
    }

    /// A finish arrived while PostgreSQL was unavailable. It was buffered in Redis and acknowledged.
    fn buffered(&mut self) {
        let Some(Given { number: job, finish: url, .. }) = self.some_job() else { return };
        let kind = self.finding();
        self.note(format!("job {job} ends as {kind}, which waits in Redis"));
        let body = finish_body(&[kind; CASES]);
        let (submission, judge_id) = whose(&url).expect("one of our addresses");
        let generation =
            url.split("g=").nth(1).and_then(|rest| rest.split('&').next()?.parse().ok()).expect("a number");
        let finish = BufferedFinish {
            submission: SubmissionId(submission.parse().expect("an id")),
            generation: Generation(generation),
            judge_id: JudgeId(judge_id.parse().expect("an id")),
            body: Bytes::from(body.clone()),
        };
        let engine = Arc::clone(&self.replicas[0].engine);
        let answer = async move { if engine.streams.buffer_finish(&finish, 1_000).await.is_ok() { 200 } else { 503 } };
        let work = Known::said(Rc::clone(&self.known), job, &path(&url), body, answer);
        self.scheduler.add("callback", None, true, work);
    }

    /// Time passes. A process that is stalled meanwhile sends no heartbeat.
    async fn time_passes(&mut self) {
        let seconds = [3, 11, 30, 70, 700][self.fate.below(5) as usize];
        let mut beating = Vec::new();
        for replica in &self.replicas {
            if self.fate.happens(0.8) {
                beating.push(replica.engine.instance);
            }
        }
        if self.world.pass(seconds, &beating).await {
            self.note(format!("{seconds} seconds pass, {} processes beat", beating.len()));
        }
    }

    fn controller_fails(&mut self) {
        let fault = self.fate.below(4);
        self.note(format!("the controller's next answer has fault {fault}"));
        self.world.fake.set(|switches| match fault {
            0 => switches.create_lose_answer = When::Next(1).with(LoseAnswer::Close),
            1 => switches.create_500_created = When::Next(1).into(),
            2 => switches.create_500_not_created = When::Next(1).into(),
            _ => switches.create_status = When::Next(1).with(StatusAnswer { status: 429, ..StatusAnswer::default() }),
        });
    }

    /// An operator command.
    fn operates(&mut self) {
        let known = self.known.borrow().answered.clone();
        let Some((id, key)) = known.get(self.fate.below(known.len() as u64) as usize) else { return };
        let id = SubmissionId(id.parse().expect("an id"));
        let command = self.fate.below(7);
        let name = ["cancel", "redrive", "rejudge", "batch", "replay", "pause", "resume"][command as usize];
        self.note(format!("somebody asks for: {name} ({key})"));
        let pool = self.pool();
        let work = async move {
            // Without an answer, the operator may or may not retry.
            let done = operate(&pool, command, id).await;
            assert!(!matches!(done, Err(StoreError::Refused(_))), "{name}: {done:?}");
        };
        self.scheduler.add("operator", None, true, Once(Box::pin(work)));
    }
}

async fn operate(pool: &Pool, command: u64, id: SubmissionId) -> StoreResult<()> {
    match command {
        0 => drop(cancel::cancel(pool, TENANT, id, "ann").await?),
        1 => {
            let command =
                redrive::RedriveOrder { tenant: TENANT, by: "ann", action: "submission.redrive", target: "it" };
            drop(redrive::redrive(pool, &[id], &command).await?);
        }
        2 => {
            let Some((from, _)) = rejudge::request(pool, TENANT, id).await? else { return Ok(()) };
            let command = RejudgeOrder { tenant: TENANT, lane: rejudge::LANE, by: "ann", patch: None, reason: None };
            drop(rejudge::rejudge(pool, RejudgeItem { submission: id, from, request: None }, &command).await?);
        }
        3 => {
            let selection = selection::Selection { problem_id: Some("problem 0".to_owned()), ..Default::default() };
            let batch = rejudge_batches::NewBatch {
                id: Uuid::now_v7(),
                tenant: TENANT.to_owned(),
                reason: None,
                created_by: "ann".to_owned(),
                selection,
                patch: None,
                lane: rejudge::LANE.to_owned(),
                open_max: 2,
                is_shadow: false,
                repeat: 1,
                include_queued: None,
                idempotency_key: None,
            };
            rejudge_batches::create(pool, &batch).await?;
        }
        4 => {
            let selection = event_replays::Selection { problem_id: Some("problem 1".to_owned()), ..Default::default() };
            let replay = event_replays::NewReplay {
                id: Uuid::now_v7(),
                tenant: TENANT.to_owned(),
                reason: None,
                created_by: "ann".to_owned(),
                selection,
                idempotency_key: None,
            };
            event_replays::create(pool, &replay).await?;
        }
        _ => drop(lanes::change(pool, "default", lanes::LaneChange::paused(command == 5), "ann").await?),
    }
    Ok(())
}
