//! Waiting for a condition, in drills that follow a script.

use std::time::{Duration, Instant};

use super::run::Course;

/// The longest wait for one condition, beyond the duration of the load.
pub(super) const PATIENCE: Duration = Duration::from_secs(180);

/// Retries `check` until it succeeds. Returns its last error when time is up.
pub(super) async fn eventually<T>(
    course: &Course<'_>,
    check: impl AsyncFn() -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let deadline = Instant::now() + PATIENCE + Duration::from_secs_f64(course.size.seconds);
    loop {
        match check().await {
            Err(_) if Instant::now() < deadline => tokio::time::sleep(Duration::from_millis(200)).await,
            result => return result,
        }
    }
}
