//! Lets the readers of the dashboard's Results page share a table, which takes a large contest seconds to compute.
//!
//! Each table is read for one reader at a time. That read also serves everyone who asked before it began. A large table
//! serves later readers too, for a few seconds and only until an operator does something.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use judge_relay_operations::reports::results::{ResultFilter, ResultTable};
use tokio::sync::Mutex as Turn;
use tokio::time::Instant;

use crate::error::ApiError;
use crate::limits::lock;

/// A table with up to this many users is cheap enough to be always current.
const SMALL_USERS_MAX: usize = 500;
const REUSED_FOR: Duration = Duration::from_secs(5);

#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct TableKey {
    pub(crate) tenant: String,
    pub(crate) filter: ResultFilter,
    pub(crate) after: String,
}

/// The last read of a table. It's locked while the next one runs.
type Slot = Arc<Turn<Option<FinishedRead>>>;

#[derive(Default)]
pub(crate) struct SharedTables(Mutex<HashMap<TableKey, Slot>>);

#[derive(Clone)]
pub(crate) struct Snapshot {
    /// The value of `latest_actions` before the table was read.
    pub(crate) actions: String,
    pub(crate) table: Arc<ResultTable>,
}

struct FinishedRead {
    began_at: Instant,
    ended_at: Instant,
    outcome: Result<Snapshot, ApiError>,
}

impl FinishedRead {
    async fn serves(
        &self,
        asked_at: Instant,
        actions: impl Future<Output = Result<String, ApiError>>,
    ) -> Result<bool, ApiError> {
        Ok(match &self.outcome {
            // If each waiting reader tried again in turn, the last would wait for minutes.
            Err(_) => asked_at < self.ended_at,
            Ok(_) if asked_at < self.began_at => true,
            Ok(last) => last.table.items.len() > SMALL_USERS_MAX && self.is_recent() && last.actions == actions.await?,
        })
    }

    fn table(&self) -> Result<Arc<ResultTable>, ApiError> {
        self.outcome.clone().map(|snapshot| snapshot.table)
    }

    fn is_recent(&self) -> bool {
        self.ended_at.elapsed() < REUSED_FOR
    }
}

impl SharedTables {
    /// Runs `read`, unless another reader's table will do. `actions` reads `latest_actions`, and only runs if the answer
    /// depends on it, so a crowd of readers needs one connection at a time.
    pub(crate) async fn get(
        &self,
        key: &TableKey,
        actions: impl Future<Output = Result<String, ApiError>>,
        read: impl Future<Output = Result<Snapshot, ApiError>>,
    ) -> Result<Arc<ResultTable>, ApiError> {
        let asked_at = Instant::now();
        let slot = self.slot(key);
        let mut last = slot.lock().await;
        if let Some(last) = last.as_ref()
            && last.serves(asked_at, actions).await?
        {
            return last.table();
        }
        let began_at = Instant::now();
        let outcome = read.await;
        last.insert(FinishedRead { began_at, ended_at: Instant::now(), outcome }).table()
    }

    /// Also forgets the tables that can't serve anyone anymore.
    fn slot(&self, key: &TableKey) -> Slot {
        let is_recent =
            |slot: &Slot| slot.try_lock().is_ok_and(|last| last.as_ref().is_some_and(FinishedRead::is_recent));
        let mut slots = lock(&self.0);
        slots.retain(|_, slot| Arc::strong_count(slot) > 1 || is_recent(slot));
        Arc::clone(slots.entry(key.clone()).or_default())
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use futures_util::future::join_all;
    use judge_relay_operations::reports::results::ResultRow;
    use tokio::time::{pause, sleep};

    use super::*;

    const SMALL: Option<usize> = Some(SMALL_USERS_MAX);
    const LARGE: Option<usize> = Some(SMALL_USERS_MAX + 1);
    const FAILING: Option<usize> = None;
    const MOMENT: Duration = Duration::from_millis(10);

    #[derive(Default)]
    struct Site {
        tables: SharedTables,
        reads: Cell<i64>,
    }

    impl Site {
        /// Returns the number of the read whose table the reader gets.
        async fn ask(&self, tenant: &str, actions: &str, users: Option<usize>) -> Option<i64> {
            let read = async {
                sleep(MOMENT).await;
                self.reads.set(self.reads.get() + 1);
                let items = (0..users.ok_or(ApiError::TooManyReports)?).map(|_| ResultRow::default()).collect();
                let table = ResultTable { problems: Vec::new(), items, next: None, late_submissions: self.reads.get() };
                Ok(Snapshot { actions: actions.to_owned(), table: Arc::new(table) })
            };
            let key = TableKey { tenant: tenant.to_owned(), ..TableKey::default() };
            let table = self.tables.get(&key, async { Ok(actions.to_owned()) }, read).await;
            table.ok().map(|table| table.late_submissions)
        }

        /// Fifty readers arrive while the first one's read is running.
        async fn crowd(&self, users: Option<usize>) -> Vec<Option<i64>> {
            let reader = async |number: u32| {
                sleep(MOMENT / 2 * number.min(1)).await;
                self.ask("a", "", users).await
            };
            let mut answers = join_all((0..=50).map(reader)).await;
            answers.dedup();
            answers
        }
    }

    #[actix::test]
    async fn a_large_table_is_reused_until_it_is_old_or_an_operator_acts() {
        pause();
        let site = Site::default();
        assert_eq!(site.crowd(LARGE).await, [Some(1)]);
        sleep(REUSED_FOR - MOMENT).await;
        assert_eq!(site.ask("a", "", LARGE).await, Some(1));
        sleep(MOMENT).await;
        assert_eq!(site.ask("a", "", LARGE).await, Some(2));
        assert_eq!(site.ask("a", "exclusion", LARGE).await, Some(3));
        assert_eq!(site.ask("b", "exclusion", LARGE).await, Some(4));
        assert_eq!(site.ask("a", "exclusion", LARGE).await, Some(3));

        sleep(REUSED_FOR).await;
        site.ask("c", "", LARGE).await;
        assert_eq!(lock(&site.tables.0).len(), 1);
    }

    #[actix::test]
    async fn a_small_table_is_never_older_than_the_request() {
        pause();
        let site = Site::default();
        assert_eq!(site.crowd(SMALL).await, [Some(1), Some(2)]);
        assert_eq!(site.ask("a", "", SMALL).await, Some(3));
    }

    #[actix::test]
    async fn a_failure_only_reaches_those_who_waited_for_it() {
        pause();
        let site = Site::default();
        assert_eq!(site.crowd(FAILING).await, [None]);
        assert_eq!(site.ask("a", "", LARGE).await, Some(2));
    }
}
