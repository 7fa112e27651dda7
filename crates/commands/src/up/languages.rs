//! Waits for the judger's self-tests, so that an installation lists its languages as soon as it's announced.

use std::time::{Duration, Instant};

use judge_relay_store::StoreResult;
use judge_relay_store::db::pool;
use judge_relay_store::delivery::controller;
use tokio::time::sleep;

const LOOK_EVERY: Duration = Duration::from_millis(100);
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// Waits until each language has passed or failed its test, and returns whether any of them works. A sandbox that is
/// down doesn't delay this. Reports from before `started` are those of an earlier judger.
pub(super) async fn until_tested(database_url: &str, started: Instant) -> bool {
    loop {
        match watch_reports(database_url, started).await {
            Ok(has_language) => return has_language,
            Err(error) => log::warn!("cannot read the judger's languages: {error}; trying again"),
        }
        sleep(RETRY_AFTER).await;
    }
}

/// Reads the stored report instead of asking the judger, because that is where the API gets its list.
async fn watch_reports(database_url: &str, started: Instant) -> StoreResult<bool> {
    let mut session = pool::single(database_url).await?;
    loop {
        let report = controller::report_within(&mut session, started.elapsed()).await?;
        if let Some(report) = report.filter(|report| !report.is_testing_languages()) {
            return Ok(report.working_languages().next().is_some());
        }
        sleep(LOOK_EVERY).await;
    }
}
