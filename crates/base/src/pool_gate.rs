//! Decides which caller of a pool gets a connection next, and how many hold one at once.
//!
//! Callers are served in order. With bb8 alone, one that returns a connection and asks again overtakes all others.
//!
//! Periodic actors wake at the same moments, so even without work they would keep all their connections in use. While
//! they have little to do, the gate is therefore narrow: they take turns on one connection, and the others time out.

use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout};

/// A caller that has waited this long widens the gate.
const WIDEN_AFTER: Duration = Duration::from_millis(50);
/// The gate is wide while the work would keep one connection busy for more than this share of the time.
const BUSY_SHARE: f64 = 0.25;

pub struct Gate {
    size: u32,
    permits: Arc<Semaphore>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// All permits but one, while the gate is narrow.
    withheld: Option<OwnedSemaphorePermit>,
    /// The sum of the turns that have ended since the last adjustment.
    busy: Duration,
}

/// The right to hold one connection.
pub struct Turn {
    gate: Arc<Gate>,
    began: Instant,
    _permit: OwnedSemaphorePermit,
}

impl Gate {
    /// A wide gate.
    pub fn new(size: u32) -> Arc<Gate> {
        Arc::new(Gate { size, permits: Arc::new(Semaphore::new(size as usize)), state: Mutex::default() })
    }

    pub async fn enter(self: &Arc<Gate>) -> Option<Turn> {
        let mut waiting = pin!(Arc::clone(&self.permits).acquire_owned());
        let permit = match timeout(WIDEN_AFTER, &mut waiting).await {
            Ok(permit) => permit,
            Err(_) => {
                self.state().withheld = None;
                waiting.await
            }
        };
        Some(Turn { gate: Arc::clone(self), began: Instant::now(), _permit: permit.ok()? })
    }

    /// Whether nobody has a turn.
    pub fn is_unused(&self) -> bool {
        let state = self.state();
        let withheld = state.withheld.as_ref().map_or(0, OwnedSemaphorePermit::num_permits);
        self.permits.available_permits() + withheld == self.size as usize
    }

    /// Widens or narrows the gate. `period` is the time since the last call.
    pub fn adjust(&self, period: Duration) {
        let mut state = self.state();
        if std::mem::take(&mut state.busy) > period.mul_f64(BUSY_SHARE) {
            state.withheld = None;
        } else if let Ok(mut all) = Arc::clone(&self.permits).try_acquire_many_owned(self.size) {
            state.withheld = all.split(self.size as usize - 1);
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        self.gate.state().busy += self.began.elapsed();
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use tokio::time::advance;

    use super::*;

    const PERIOD: Duration = Duration::from_secs(1);

    fn width(gate: &Arc<Gate>) -> usize {
        let turns: Vec<Turn> = std::iter::from_fn(|| gate.enter().now_or_never()?).collect();
        turns.len()
    }

    #[tokio::test(start_paused = true)]
    async fn the_width_follows_the_work() {
        let gate = Gate::new(3);
        for (busy_ms, expected) in [(250, 1), (0, 1), (251, 3), (0, 1)] {
            let turn = gate.enter().await;
            assert!(!gate.is_unused());
            advance(Duration::from_millis(busy_ms)).await;
            drop(turn);
            gate.adjust(PERIOD);
            assert_eq!(width(&gate), expected, "{busy_ms} ms");
            assert!(gate.is_unused());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_long_statement_delays_others_only_once() {
        let gate = Gate::new(3);
        gate.adjust(PERIOD);
        let long = gate.enter().await.unwrap();
        timeout(PERIOD, gate.enter()).await.unwrap();
        assert_eq!(long.began.elapsed(), WIDEN_AFTER);
        gate.adjust(PERIOD);
        assert_eq!(width(&gate), 2);
    }
}
