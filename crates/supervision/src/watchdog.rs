//! A thread outside every runtime that sees when an arbiter's thread is stuck in synchronous code.
//!
//! It restarts nothing, because nothing can: it says which thread is stuck, and in production the process ends.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;

use actix::ArbiterHandle;

use super::cell::lock;

/// Checks per timeout; a thread without a beat for this many checks is stuck. Counting checks instead of time keeps a
/// suspended machine from ending the process when it resumes.
const LOOKS_PER_LIMIT: u32 = 4;

/// Watches the threads of arbiters. Dropping it ends the watching.
#[derive(Debug)]
pub struct Watchdog {
    limit: Duration,
    watched: Arc<Mutex<Vec<Watched>>>,
    stop: Option<Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

#[derive(Debug)]
struct Watched {
    pulse: Arc<Pulse>,
    seen: u64,
    missed: u32,
}

#[derive(Debug)]
struct Pulse {
    name: String,
    beats: AtomicU64,
    /// The arbiter ended normally, or the watchdog is gone.
    over: AtomicBool,
}

/// Tells the watchdog that the beating ended because its runtime did.
struct Beating(Arc<Pulse>);

impl Beating {
    /// Returns whether the thread is still watched.
    fn beat(&self) -> bool {
        self.0.beats.fetch_add(1, Ordering::Relaxed);
        !self.0.over.load(Ordering::Relaxed)
    }
}

impl Drop for Beating {
    fn drop(&mut self) {
        self.0.over.store(true, Ordering::Relaxed);
    }
}

impl Watchdog {
    /// Starts the thread. `on_stuck` is called there, once per stuck thread, with the name given to
    /// [`watch`](Self::watch); in production it is [`exit_stuck_process`](super::exit_stuck_process). Errors: the
    /// thread cannot be spawned.
    pub fn start(limit: Duration, on_stuck: impl FnMut(&str) + Send + 'static) -> std::io::Result<Self> {
        let watched = Arc::new(Mutex::new(Vec::new()));
        let (stop, stopped) = channel();
        let list = watched.clone();
        let thread = std::thread::Builder::new()
            .name("watchdog".to_owned())
            .spawn(move || look_around(limit / LOOKS_PER_LIMIT, &list, &stopped, on_stuck))?;
        Ok(Self { limit, watched, stop: Some(stop), thread: Some(thread) })
    }

    /// Watches one arbiter's thread from now on, until the arbiter stops.
    pub fn watch(&self, name: impl Into<String>, arbiter: &ArbiterHandle) {
        let beats = beat(self.register(name.into()), self.beat_period());
        // A task of the arbiter waits behind all others that are ready, which can take a minute with thousands of
        // connections and little processor time. A task of its runtime waits only for a few dozen of them.
        #[expect(clippy::disallowed_methods, reason = "a timer that cannot panic and ends with its thread")]
        arbiter.spawn_fn(move || drop(tokio::spawn(beats)));
    }

    /// Watches standard error under the name `log`. If its reader stalls, every thread that logs is stuck, also those
    /// that are not watched. Errors: no thread can be spawned.
    pub fn watch_log(&self) -> std::io::Result<()> {
        let beating = self.register("log".to_owned());
        let period = self.beat_period();
        let probe = move || {
            while beating.beat() {
                // A blocked write holds this lock.
                drop(std::io::stderr().lock());
                std::thread::sleep(period);
            }
        };
        std::thread::Builder::new().name("log probe".to_owned()).spawn(probe).map(drop)
    }

    fn register(&self, name: String) -> Beating {
        let pulse = Arc::new(Pulse { name, beats: AtomicU64::new(0), over: AtomicBool::new(false) });
        lock(&self.watched).push(Watched { pulse: pulse.clone(), seen: 0, missed: 0 });
        Beating(pulse)
    }

    fn beat_period(&self) -> Duration {
        (self.limit / (2 * LOOKS_PER_LIMIT)).min(Duration::from_secs(1))
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        for watched in lock(&self.watched).iter() {
            watched.pulse.over.store(true, Ordering::Relaxed);
        }
        drop(self.stop.take());
        if let Some(thread) = self.thread.take()
            && thread.join().is_err()
        {
            log::error!("the watchdog's thread panicked");
        }
    }
}

async fn beat(beating: Beating, period: Duration) {
    while beating.beat() {
        tokio::time::sleep(period).await;
    }
}

fn look_around(period: Duration, list: &Mutex<Vec<Watched>>, stopped: &Receiver<()>, mut on_stuck: impl FnMut(&str)) {
    while stopped.recv_timeout(period) == Err(RecvTimeoutError::Timeout) {
        let stuck = find_stuck(&mut lock(list));
        // Outside the lock, as in production this call does not return.
        stuck.iter().for_each(|name| on_stuck(name));
    }
}

/// Checks every thread and returns those that are newly stuck.
fn find_stuck(list: &mut Vec<Watched>) -> Vec<String> {
    list.retain(|watched| !watched.pulse.over.load(Ordering::Relaxed));
    let missed = list.iter_mut().filter_map(|watched| {
        let beats = watched.pulse.beats.load(Ordering::Relaxed);
        watched.missed = if beats == watched.seen { watched.missed.saturating_add(1) } else { 0 };
        watched.seen = beats;
        (watched.missed == LOOKS_PER_LIMIT).then(|| watched.pulse.name.clone())
    });
    missed.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn watched(name: &str) -> Watched {
        let pulse = Pulse { name: name.to_owned(), beats: AtomicU64::new(0), over: AtomicBool::new(false) };
        Watched { pulse: Arc::new(pulse), seen: 0, missed: 0 }
    }

    #[test]
    fn a_thread_without_beats_is_reported_once_after_all_checks_and_a_beating_one_never() {
        let mut list = vec![watched("stuck"), watched("alive")];
        let mut reports = Vec::new();
        for look in 1..=3 * LOOKS_PER_LIMIT {
            list[1].pulse.beats.fetch_add(1, Ordering::Relaxed);
            reports.extend(find_stuck(&mut list).into_iter().map(|name| (look, name)));
        }
        assert_eq!(reports, [(LOOKS_PER_LIMIT, "stuck".to_owned())]);
    }

    #[test]
    fn a_busy_thread_beats_between_its_tasks() {
        let watchdog = Watchdog::start(Duration::from_millis(8), |_: &str| {}).unwrap();
        let seen = actix::System::new().block_on(async {
            watchdog.watch("busy", &actix::Arbiter::current());
            let pulse = Arc::clone(&lock(&watchdog.watched)[0].pulse);
            let mut tasks = tokio::task::JoinSet::new();
            while pulse.beats.load(Ordering::Relaxed) == 0 {
                tokio::task::yield_now().await;
            }
            for _ in 0..500 {
                let pulse = Arc::clone(&pulse);
                tasks.spawn_local(async move {
                    // This stands for work that keeps the thread busy.
                    std::thread::sleep(Duration::from_micros(200));
                    pulse.beats.load(Ordering::Relaxed)
                });
            }
            tasks.join_all().await
        });
        assert!(seen.iter().min() < seen.iter().max(), "the beat has waited for all tasks");
    }

    #[test]
    fn a_thread_that_ended_normally_is_forgotten() {
        let mut list = vec![watched("ended")];
        drop(Beating(list[0].pulse.clone()));
        assert!((0..9).all(|_| find_stuck(&mut list).is_empty()));
        assert!(list.is_empty());
    }
}
