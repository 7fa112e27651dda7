//! A value from the store that many requests share for a second.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

const KEPT_FOR: Duration = Duration::from_secs(1);

/// The value, and when it was read.
pub(super) struct Recent<T>(Mutex<Option<(Instant, T)>>);

impl<T: Clone> Recent<T> {
    pub(super) fn empty() -> Recent<T> {
        Recent(Mutex::new(None))
    }

    /// Awaits `read` only if the value is too old.
    pub(super) async fn get<E>(&self, read: impl Future<Output = Result<T, E>>) -> Result<T, E> {
        let known = self.0.lock().unwrap_or_else(PoisonError::into_inner).clone();
        if let Some((since, value)) = known
            && since.elapsed() < KEPT_FOR
        {
            return Ok(value);
        }
        let value = read.await?;
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some((Instant::now(), value.clone()));
        Ok(value)
    }
}
