//! The drill as a back end: it submits at a steady rate, follows the event feed, and at the end reads what the service has stored.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use anyhow::{Context, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};
use hyper::Method;
use judge_relay_base::visible;
use judge_relay_cli::err;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, timeout};

use super::client::{Client, Failure, Page, Request};
use super::programs::Language;
use super::{NAME, Settings, programs};

/// The load pauses while the submissions of this many seconds are open, so that it builds no backlog at a slow judge.
const OPEN_SECONDS: usize = 30;
const LOOK_EVERY: Duration = Duration::from_millis(50);
/// Submissions that one request reads.
const READ_AT_ONCE: usize = 40;

/// One idempotency key, which is also the external id, and all that is known of it.
pub(super) struct Submission {
    pub(super) expected: &'static str,
    pub(super) began: Instant,
    /// From the answer to its POST.
    pub(super) id: Option<String>,
    /// The data of its verdict events, by event id: the feed may repeat an event.
    pub(super) verdict_events: HashMap<String, Value>,
    /// When the first event said that it is judged, parked or cancelled.
    pub(super) ended: Option<Instant>,
    /// The service's submissions with this external id; `None` until they are read.
    pub(super) stored: Option<Vec<Value>>,
}

#[derive(Deserialize)]
struct EventPage {
    items: Vec<Event>,
    next: String,
    has_more: bool,
}

#[derive(Deserialize)]
struct Event {
    id: String,
    #[serde(rename = "type")]
    kind: String,
    data: Value,
}

pub(super) struct Load<'a> {
    settings: &'a Settings,
    /// Begins every key.
    prefix: String,
    /// By key.
    pub(super) submissions: RefCell<BTreeMap<String, Submission>>,
    /// The failed POSTs of submissions, by kind.
    pub(super) errors: RefCell<BTreeMap<String, usize>>,
    /// The submissions that have not ended.
    open: Cell<usize>,
    cursor: RefCell<String>,
    is_over: Cell<bool>,
}

impl<'a> Load<'a> {
    pub(super) fn new(settings: &'a Settings, prefix: String) -> Load<'a> {
        let (submissions, errors, cursor) = (RefCell::default(), RefCell::default(), RefCell::new("now".to_owned()));
        Load { settings, prefix, submissions, errors, open: Cell::new(0), cursor, is_over: Cell::new(false) }
    }

    /// Submits until `disturb` returns or [`Load::end`] is called, waits for the verdicts, and reads the submissions.
    pub(super) async fn run_beside(
        &self,
        client: &Client,
        language: Language,
        disturb: impl Future<Output = anyhow::Result<()>>,
    ) -> anyhow::Result<()> {
        self.read_events(client, 0).await?;
        let disturb = async {
            let disturbed = tokio::select! {
                disturbed = disturb => disturbed,
                () = until(|| self.is_over.get()) => Ok(()),
            };
            self.end();
            anyhow::Ok(disturbed)
        };
        let work = async {
            let ((), disturbed) = tokio::try_join!(self.submit_all(client, language), disturb)?;
            if self.has_verdict() {
                err!("the load has ended; {} submissions have no verdict yet", self.open.get());
                // The report names those that stay open.
                timeout(client.wait, until(|| self.open.get() == 0)).await.ok();
            }
            anyhow::Ok(disturbed)
        };
        let follow = async {
            loop {
                if let Err(error) = self.read_events(client, 10).await {
                    return error;
                }
            }
        };
        let disturbed = tokio::select! {
            disturbed = work => disturbed?,
            error = follow => return Err(error),
        };
        self.read_stored(client).await.context("the submissions cannot be read")?;
        // A second event for a submission would be in the log within about a second.
        while self.read_events(client, 2).await? {}
        disturbed
    }

    /// Begins no further submission.
    pub(super) fn end(&self) {
        self.is_over.set(true);
    }

    pub(super) fn has_verdict(&self) -> bool {
        self.submissions.borrow().values().any(|submission| !submission.verdict_events.is_empty())
    }

    pub(super) async fn until_first_verdict(&self) -> anyhow::Result<()> {
        let wait = self.settings.wait;
        let has_ended = || self.submissions.borrow().values().any(|submission| submission.ended.is_some());
        let ended = timeout(Duration::from_secs(wait), until(has_ended)).await;
        ensure!(ended.is_ok(), "no verdict arrived within {wait} s; `judge-relay status` says why");
        ensure!(self.has_verdict(), "the first submission ended without a verdict; check the judge and --language");
        Ok(())
    }

    /// The ids of the accepted submissions that have no verdict event.
    pub(super) fn without_verdict(&self) -> Vec<String> {
        let submissions = self.submissions.borrow();
        submissions.values().filter(|one| one.verdict_events.is_empty()).filter_map(|one| one.id.clone()).collect()
    }

    /// The first submission goes alone. After it, one that is being repeated does not hold up the next.
    async fn submit_all(&self, client: &Client, language: Language) -> anyhow::Result<()> {
        let rate = self.settings.rate;
        let has_room = || self.has_verdict() && self.open.get() < OPEN_SECONDS * rate as usize;
        let numbers = stream::iter(0..).then(async |number: usize| {
            sleep(Duration::from_secs(1) / rate).await;
            until(|| number == 0 || has_room() || self.is_over.get()).await;
            Ok(number)
        });
        let numbers = numbers.take_while(|_| std::future::ready(!self.is_over.get()));
        numbers.try_for_each_concurrent(None, |number| self.submit(client, language, number)).await
    }

    async fn submit(&self, client: &Client, language: Language, number: usize) -> anyhow::Result<()> {
        let key = format!("{}-{number}", self.prefix);
        let (request, expected) = programs::request(language, number);
        let (began, verdict_events) = (Instant::now(), HashMap::new());
        let submission = Submission { expected, began, id: None, verdict_events, ended: None, stored: None };
        self.submissions.borrow_mut().insert(key.clone(), submission);
        self.open.update(|open| open + 1);
        let lane = &self.settings.lane;
        let body =
            json!({ "problem_id": "a-plus-b", "user_id": NAME, "external_id": key, "lane": lane, "request": request });
        let request = Request::new(Method::POST, "/v1/submissions").idempotency_key(&key).body(body);
        let count = |failure: &Failure| *self.errors.borrow_mut().entry(failure.kind()).or_default() += 1;
        let answer: Value = client.call_observed(&request, count).await.context("a submission was not accepted")?;
        let id = answer["id"].as_str().map(str::to_owned);
        self.submissions.borrow_mut().entry(key).and_modify(|submission| submission.id = id);
        Ok(())
    }

    /// Reads one page of the feed, and returns whether more is waiting.
    async fn read_events(&self, client: &Client, wait_seconds: u32) -> anyhow::Result<bool> {
        let request = Request::new(Method::GET, "/v1/events").query("after", &self.cursor.borrow());
        let page = client.call(&request.query("wait", &wait_seconds.to_string())).await;
        let page: EventPage = page.context("the event feed cannot be read")?;
        let mut submissions = self.submissions.borrow_mut();
        for Event { id, kind, data } in page.items {
            // Other drills may use the same tenant.
            let Some(submission) = data["external_id"].as_str().and_then(|key| submissions.get_mut(key)) else {
                continue;
            };
            if submission.ended.is_none() {
                submission.ended = Some(Instant::now());
                self.open.update(|open| open - 1);
            }
            if kind == "SubmissionJudged" {
                submission.verdict_events.insert(id, data);
            } else {
                err!("{}", visible::line(&format!("{kind}: {data}")));
            }
        }
        self.cursor.replace(page.next);
        Ok(page.has_more)
    }

    async fn read_stored(&self, client: &Client) -> Result<(), Failure> {
        let keys: Vec<String> = self.submissions.borrow().keys().cloned().collect();
        for keys in keys.chunks(READ_AT_ONCE) {
            let list = Request::new(Method::GET, "/v1/submissions").query("limit", "200");
            let page: Page<Value> =
                client.call(&keys.iter().fold(list, |list, key| list.query("external_id", key))).await?;
            for key in keys {
                let stored = page.items.iter().filter(|item| item["external_id"] == *key).cloned().collect();
                self.submissions.borrow_mut().entry(key.clone()).and_modify(|one| one.stored = Some(stored));
            }
        }
        Ok(())
    }
}

async fn until(condition: impl Fn() -> bool) {
    while !condition() {
        sleep(LOOK_EVERY).await;
    }
}
