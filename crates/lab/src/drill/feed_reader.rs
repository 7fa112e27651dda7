//! A back end that follows the feed with one cursor through all faults, from one replica after another.

use std::cell::{Cell, RefCell};
use std::time::{Duration, Instant};

use super::client::Client;
use super::oracle::event_log::feed_violations;
use super::waiting::PATIENCE;

/// Between two requests, unless more events wait.
const PAUSE: Duration = Duration::from_millis(250);

pub(super) struct FeedReader {
    replicas: Vec<Client>,
    requests: Cell<usize>,
    cursor: RefCell<String>,
    received: RefCell<Vec<String>>,
}

impl FeedReader {
    pub(super) fn new(urls: &[String]) -> FeedReader {
        let (requests, cursor, received) = Default::default();
        FeedReader {
            replicas: urls.iter().map(|url| Client::new(vec![url.clone()])).collect(),
            requests,
            cursor,
            received,
        }
    }

    /// Reads while `work` runs.
    pub(super) async fn during<T>(&self, work: impl Future<Output = T>) -> T {
        let mut work = Box::pin(work);
        loop {
            tokio::select! {
                outcome = &mut work => return outcome,
                () = self.catch_up(1) => {}
            }
        }
    }

    /// Reads the rest, and returns what the oracle finds wrong with all that has arrived.
    pub(super) async fn violations(&self, database_url: &str) -> anyhow::Result<Vec<String>> {
        let began = Instant::now();
        loop {
            self.catch_up(0).await;
            let received = self.received.borrow().clone();
            let violations = feed_violations(database_url, &received).await?;
            if violations.is_empty() || began.elapsed() > PATIENCE {
                return Ok(violations);
            }
        }
    }

    async fn catch_up(&self, wait: u8) {
        while self.read_page(wait).await == Some(true) {}
        tokio::time::sleep(PAUSE).await;
    }

    /// Whether more events wait; none if the request has failed.
    async fn read_page(&self, wait: u8) -> Option<bool> {
        let replica = &self.replicas[self.requests.replace(self.requests.get() + 1) % self.replicas.len()];
        let path = format!("/v1/events?reader=drill&judging=true&limit=500&wait={wait}&after={}", self.cursor.borrow());
        let page = replica.get(&path).await.ok()?;
        let ids = page["items"].as_array()?.iter().filter_map(|event| event["id"].as_str().map(str::to_owned));
        self.received.borrow_mut().extend(ids);
        self.cursor.replace(page["next"].as_str()?.to_owned());
        page["has_more"].as_bool()
    }
}
