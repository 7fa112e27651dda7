//! The callback queue: workers, failures and the retry timer. `callback_client` does the sending.

use std::sync::Arc;
use std::time::SystemTime;

use judge_relay_protocol::CallbackKind;
use tokio::time::Instant;

use super::callback_client::{CallbackClient, Orders};
use super::clock::seconds;
use super::config::Timing;
use super::journal::{CallbackOutcome, CallbackRecord};
use super::world::{Job, Shared, World};

/// One callback, waiting or in progress.
#[derive(Clone)]
pub(super) struct Callback {
    job: Arc<Job>,
    kind: CallbackKind,
    body: Arc<str>,
    /// How many attempts there were.
    tried: u32,
    /// Sent even when the job is finished: another process had read the URL before.
    forced: bool,
    /// The body of a second finish, sent when this one was acknowledged.
    pub(super) second: Option<Arc<str>>,
}

impl Callback {
    pub(super) fn new(job: Arc<Job>, kind: CallbackKind, body: Arc<str>) -> Self {
        Self { job, kind, body, tried: 0, forced: false, second: None }
    }

    fn forced(job: Arc<Job>, kind: CallbackKind, body: Arc<str>) -> Self {
        Self { forced: true, ..Self::new(job, kind, body) }
    }

    fn url(&self) -> &str {
        match self.kind {
            CallbackKind::Update => &self.job.update_url,
            CallbackKind::Finish => &self.job.finish_url,
        }
    }
}

/// A callback that left the queue and is not known to be delivered.
pub(super) struct Backup {
    /// When its worker began to wait for it; its age counts from there.
    began: Instant,
    callback: Callback,
    /// Its worker still waits for the answer.
    is_in_flight: bool,
}

impl Backup {
    /// When the callback is queued again.
    fn due_at(&self, timing: &Timing) -> Instant {
        let due_on = |timing: &Timing| self.began + timing.retry_expire + timing.retry_block;
        // A fast clock does not make the receiver answer sooner.
        if self.is_in_flight { due_on(timing).max(due_on(&Timing::real())) } else { due_on(timing) }
    }
}

/// What a worker does next.
enum Next {
    Retire,
    Wait,
    Send { backup: u64, callback: Callback, orders: Orders },
}

/// Brings the number of workers to what the switches say; too many retire by themselves.
pub(super) fn start_workers(shared: &Arc<Shared>) {
    let missing: Vec<usize> = shared.with(|world| {
        let wanted = 0..world.switches.cb_workers.max(1);
        wanted.filter(|index| world.workers.insert(*index)).collect()
    });
    for index in missing {
        shared.work.start(work(shared.clone(), index));
    }
}

/// One worker, as one controller process has it: one callback at a time.
async fn work(shared: Arc<Shared>, index: usize) {
    let mut callback_client = CallbackClient::new(shared.config.timing.idle_close);
    let mut began = Instant::now();
    loop {
        match shared.with(|world| world.next_callback(index, began)) {
            Next::Retire => {
                // The call that woke this worker may have been meant for one that stays.
                shared.callbacks_ready.notify_one();
                return;
            }
            Next::Wait => tokio::select! {
                () = shared.callbacks_ready.notified() => {}
                () = tokio::time::sleep_until(began + shared.config.timing.retry_block) => began = Instant::now(),
            },
            Next::Send { backup, callback, orders } => {
                let outcome = callback_client.deliver(callback.url(), &callback.body, orders).await;
                shared.change(|world| world.settle(backup, callback, outcome));
                began = Instant::now();
            }
        }
    }
}

/// The retry clock: looks for failed callbacks, first at a random moment, then regularly.
pub(super) async fn retry(shared: Arc<Shared>) {
    let scan = shared.config.timing.retry_scan;
    tokio::time::sleep(shared.with(|world| world.random.within(scan))).await;
    loop {
        shared.change(World::requeue_due);
        tokio::time::sleep(scan).await;
    }
}

impl World {
    /// Puts a callback at the tail of the queue.
    pub(super) fn push_callback(&mut self, callback: Callback) {
        self.callbacks.push_back(callback);
        self.callbacks_ready.notify_one();
    }

    fn next_callback(&mut self, index: usize, began: Instant) -> Next {
        if index >= self.switches.cb_workers.max(1) {
            self.workers.remove(&index);
            return Next::Retire;
        }
        while let Some(mut callback) = self.callbacks.pop_front() {
            callback.tried += 1;
            if !callback.forced && !self.jobs.contains_key(&callback.job.number) {
                self.record(&callback, CallbackOutcome::Dropped);
                continue;
            }
            let backup = self.number();
            self.backups.insert(backup, Backup { began, callback: callback.clone(), is_in_flight: true });
            return Next::Send { backup, callback, orders: self.orders() };
        }
        Next::Wait
    }

    fn orders(&mut self) -> Orders {
        let limit = self.switches.cb_timeout.map_or(self.config.timing.callback_timeout, seconds);
        Orders {
            limit: (!limit.is_zero()).then_some(limit),
            follow_redirects: self.switches.cb_follow_redirects,
            abort_after_send: self.switches.cb_abort_after_send.take(&mut self.random).is_some(),
        }
    }

    fn record(&mut self, callback: &Callback, outcome: CallbackOutcome) {
        self.journal.tried(CallbackRecord {
            job: callback.job.number,
            kind: callback.kind,
            body: callback.body.clone(),
            attempt: callback.tried,
            ended_at: SystemTime::now(),
            outcome,
        });
    }

    /// A restart has ended the workers. Their callbacks may have arrived, so the journal must have them.
    pub(super) fn break_callbacks(&mut self) {
        let take = |backup: &mut Backup| std::mem::take(&mut backup.is_in_flight).then(|| backup.callback.clone());
        for callback in self.backups.values_mut().filter_map(take).collect::<Vec<_>>() {
            self.record(&callback, CallbackOutcome::Broken);
        }
    }

    /// An attempt has ended.
    fn settle(&mut self, backup: u64, callback: Callback, outcome: CallbackOutcome) {
        self.record(&callback, outcome);
        self.backups.entry(backup).and_modify(|backup| backup.is_in_flight = false);
        callback.job.tried.notify_one();
        let is_finish = callback.kind == CallbackKind::Finish;
        if outcome.is_delivered() {
            if is_finish {
                self.jobs.remove(&callback.job.number);
            }
            self.backups.remove(&backup);
        } else if !self.switches.cb_retry {
            self.backups.remove(&backup);
        }
        if is_finish && !callback.forced {
            self.follow_up(callback, outcome);
        }
    }

    /// What other processes still send about a job whose finish was tried.
    fn follow_up(&mut self, callback: Callback, outcome: CallbackOutcome) {
        let job = callback.job;
        if callback.tried == 1 && job.faults.late_update {
            let body = "{\"state\":\"judging\"}".into();
            self.push_callback(Callback::forced(job.clone(), CallbackKind::Update, body));
        }
        if let Some(second) = callback.second
            && outcome.is_delivered()
        {
            self.push_callback(Callback::forced(job, CallbackKind::Finish, second));
        }
    }

    /// Moves every undelivered callback that is old enough back to the tail of the queue, in arbitrary order.
    fn requeue_due(&mut self) {
        let now = Instant::now();
        let due = self.backups.extract_if(|_, backup| backup.due_at(&self.config.timing) <= now);
        let mut due: Vec<(u64, Backup)> = due.collect();
        // Randomness must come from the seed alone, not from the order of a hash map.
        due.sort_by_key(|(number, _)| *number);
        self.random.shuffle(&mut due);
        for (_, backup) in due {
            self.push_callback(backup.callback);
        }
    }
}
