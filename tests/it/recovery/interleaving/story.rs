//! One seeded run: which task advances how far, where it is cut, and what callers, operators, the controller and time do meanwhile.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Instant;

use actix_web::test::TestRequest;
use judge_relay::actors::delivery::{
    callback_verifier, controller_monitor, judge_dispatcher, outbox_poller, result_applier, stream_publisher,
};
use judge_relay::actors::events::event_log_writer;
use judge_relay::actors::operator::{gauge_collector, rejudge_runner, steward};
use judge_relay::actors::recovery::{heartbeat, pel_reaper, reconciler};
use judge_relay::actors::upkeep::{counter_keeper, retention_sweeper};
use judge_relay_base::jitter;
use judge_relay_fake_controller::Random;

use super::callers::Known;
use super::cuts::Cuts;
use super::replica::Replica;
use super::scheduler::{Scheduler, Turn};
use super::wire::awake;
use super::world::{PROCESSES, Simulation};
use crate::harness::seed::{CASES, finish_body};

/// Draws of one story.
const STEPS: usize = 100;
/// Submissions of one story.
pub const SUBMISSIONS: usize = 4;
/// The prefix of log lines for requests to a store or the controller. They precede the line that says how far the task got.
pub const ASKS: &str = "    ";
/// Rounds of ordinary passes after which everything must be at its end, however quick the machine is.
const ROUNDS: usize = 20;

/// Everything that can be cut, as cuts are counted, and how many steps it may take. Beside the actors: a submitting
/// client, an operator, and a callback.
pub const PLACES: [(&str, usize); 18] = [
    (outbox_poller::NAME, 4),
    (stream_publisher::NAME, 2),
    (judge_dispatcher::NAME, 8),
    (result_applier::NAME, 10),
    (callback_verifier::NAME, 5),
    (controller_monitor::NAME, 2),
    (pel_reaper::NAME, 8),
    (reconciler::NAME, 40),
    (rejudge_runner::NAME, 12),
    (counter_keeper::NAME, 1),
    (event_log_writer::NAME, 1),
    (retention_sweeper::NAME, 16),
    (heartbeat::NAME, 1),
    (gauge_collector::NAME, 16),
    (steward::NAME, 2),
    ("submit", 1),
    ("operator", 6),
    ("callback", 1),
];

/// The place that a seed cuts on purpose: one after the other, all places have their turn.
fn aim(seed: u64) -> (&'static str, usize) {
    let places = PLACES.iter().flat_map(|(kind, steps)| (1..=*steps).map(|step| (*kind, step)));
    let count = places.clone().count();
    places.cycle().nth(usize::try_from(seed).unwrap_or(0) % count).expect("there are places")
}

/// Does this story begin with events that wait, and cut an actor that publishes them? `Story::tell` draws the same first number.
pub fn cuts_publishing_of_events(seed: u64) -> bool {
    [outbox_poller::NAME, stream_publisher::NAME].contains(&aim(seed).0) && Random::new(seed).below(4) == 3
}

/// Whose pauses end, and how often beside the others'.
const LOOPS: [(&str, u64); 14] = [
    (outbox_poller::NAME, 12),
    (judge_dispatcher::NAME, 12),
    (result_applier::NAME, 4),
    (callback_verifier::NAME, 2),
    (controller_monitor::NAME, 2),
    (pel_reaper::NAME, 8),
    (reconciler::NAME, 6),
    (rejudge_runner::NAME, 6),
    (counter_keeper::NAME, 4),
    (event_log_writer::NAME, 4),
    (retention_sweeper::NAME, 2),
    (heartbeat::NAME, 2),
    (gauge_collector::NAME, 1),
    (steward::NAME, 2),
];

/// A story in progress.
pub struct Story<'a> {
    pub(super) world: &'a mut Simulation,
    pub(super) fate: Random,
    pub(super) scheduler: Scheduler,
    pub(super) replicas: Vec<Replica>,
    /// What the world outside remembers.
    pub(super) known: Rc<RefCell<Known>>,
    /// The first job of this story.
    pub(super) first_job: usize,
    /// What happened, for people.
    pub(super) log: Vec<String>,
    /// The task that is cut on purpose, and after how many steps. All other cuts are random.
    victim: Option<(&'static str, usize)>,
    cuts: &'a mut Cuts,
}

impl<'a> Story<'a> {
    /// Runs a seed to its end. Returns the log and the final violations.
    pub async fn tell(seed: u64, world: &'a mut Simulation, cuts: &'a mut Cuts) -> (Vec<String>, Vec<String>) {
        tokio::time::pause();
        jitter::seed(seed);
        let mut story = Story::new(seed, world, cuts).await;
        let already = story.fate.below(4);
        story.begins(already).await;
        if aim(seed).0 == steward::NAME {
            story.commands_the_steward().await;
        }
        for _ in 0..STEPS {
            story.step().await;
        }
        let wrong = story.end().await;
        tokio::time::resume();
        (story.log, wrong)
    }

    async fn new(seed: u64, world: &'a mut Simulation, cuts: &'a mut Cuts) -> Story<'a> {
        world.begin().await;
        let first_job = world.fake.with_journal(|journal| journal.jobs().len());
        let mut story = Story {
            world,
            fate: Random::new(seed),
            scheduler: Scheduler::new(),
            replicas: Vec::new(),
            known: Rc::default(),
            first_job,
            log: Vec::new(),
            victim: Some(aim(seed)),
            cuts,
        };
        for place in 0..PROCESSES {
            let replica = story.born(place).await;
            story.replicas.push(replica);
        }
        story
    }

    /// Faults start at a random stage of the first submissions: at once, with their intents in the streams, with their
    /// jobs at the controller, or with their verdicts applied but not published.
    async fn begins(&mut self, already: u64) {
        for _ in 0..SUBMISSIONS / 2 {
            self.submits();
        }
        self.note(format!("{already} steps of the way are behind them"));
        for name in [outbox_poller::NAME, judge_dispatcher::NAME].into_iter().take(already as usize) {
            self.calms_down().await;
            self.wake(0, name);
        }
        if already > 0 {
            self.calms_down().await;
        }
        if already == 3 {
            self.all_end();
            self.calms_down().await;
        }
    }

    /// The Steward is seldom woken, and reaches its last cut point only with a command.
    async fn commands_the_steward(&mut self) {
        self.calms_down().await;
        self.note("an operator has a command for process 0".to_owned());
        let command = format!(
            "insert into actor_orders (id, instance_id, actor, what)
             values (gen_random_uuid(), '{}', 'NoSuchActor', 'restart')",
            self.replicas[0].engine.instance
        );
        awake(self.world.database.execute(&command)).await;
        self.wake(0, steward::NAME);
    }

    /// The controller has a finish for every job that it has not ended.
    fn all_end(&mut self) {
        for (job, path) in Known::unfinished(&self.known, &self.world.fake, self.first_job) {
            let kind = ["Accepted", "WrongAnswer"][(job % 2) as usize];
            self.callback(0, job, path, finish_body(&[kind; CASES]));
        }
    }

    pub(super) fn note(&mut self, what: String) {
        self.log.push(what);
    }

    async fn born(&mut self, place: usize) -> Replica {
        let engine = self.world.engine(place);
        self.world.has_lived(&engine).await;
        Replica::start(&mut self.scheduler, place, engine, &self.world.controller).await
    }

    /// Advances a runnable task, or draws an external event.
    async fn step(&mut self) {
        self.world.tick().await;
        let ready = self.scheduler.ready();
        if ready.is_empty() || self.fate.happens(0.45) {
            return self.happens().await;
        }
        let at = ready[self.fate.below(ready.len() as u64) as usize];
        // Half of them continue to their end, the others are left standing somewhere.
        let steps = if self.fate.happens(0.5) { usize::MAX } else { 1 + self.fate.below(6) as usize };
        self.go_on(at, steps).await;
    }

    /// A task continues for this many steps, unless it ends, waits for somebody else or is cut.
    async fn go_on(&mut self, at: usize, steps: usize) {
        let name = self.name(at);
        let kind = self.scheduler.tasks[at].kind;
        for step in 0..steps {
            let turn = self.turn(at).await;
            if turn != Turn::Waits {
                return self.note(format!("{name} goes on to its end"));
            }
            let reached = self.scheduler.tasks[at].steps;
            let is_victim = self.victim == Some((kind, reached));
            if is_victim || self.fate.happens(0.03) {
                self.victim = self.victim.filter(|_| !is_victim);
                return self.cut(at).await;
            }
            self.cuts.passed(kind, reached);
            if !self.scheduler.ready().contains(&at) {
                return self.note(format!("{name} goes on for {} steps and waits", step + 1));
            }
        }
        self.note(format!("{name} goes on for {steps} steps"));
    }

    async fn turn(&mut self, at: usize) -> Turn {
        let (turn, asked) = self.scheduler.turn(at, &mut self.world.wire).await;
        self.log.extend(asked.into_iter().map(|what| format!("{ASKS}{what}")));
        turn
    }

    fn name(&self, at: usize) -> String {
        let task = &self.scheduler.tasks[at];
        task.process.map_or_else(|| task.kind.to_owned(), |process| format!("{process} {}", task.kind))
    }

    /// A panic, a caller that hangs up, or the death of the process.
    async fn cut(&mut self, at: usize) {
        let (name, steps) = (self.name(at), self.scheduler.tasks[at].steps);
        let task = &self.scheduler.tasks[at];
        self.cuts.cut(task.kind, steps);
        match task.process {
            Some(process) if self.fate.happens(0.4) => {
                self.note(format!("{name} is cut after {steps} steps, with its process"));
                self.dies(process).await;
            }
            _ => {
                self.note(format!("{name} is cut after {steps} steps"));
                self.scheduler.crash(at);
                self.world.wire.settle().await;
            }
        }
    }

    /// Kills a process and starts its replacement.
    pub(super) async fn dies(&mut self, process: usize) {
        self.scheduler.kill(process);
        self.world.wire.settle().await;
        self.replicas[process] = self.born(process).await;
    }

    /// The pause of some actor's loop is over.
    pub(super) fn wakes(&mut self) {
        let all: u64 = LOOPS.iter().map(|(_, weight)| weight).sum();
        let mut drawn = self.fate.below(all);
        for (name, weight) in LOOPS {
            if drawn < weight {
                let process = self.fate.below(PROCESSES as u64) as usize;
                return self.wake(process, name);
            }
            drawn -= weight;
        }
    }

    fn wake(&self, process: usize, name: &str) {
        self.replicas[process].wake(name);
        self.scheduler.rouse(name, process);
    }

    /// Stops the faults, and runs one process until all work is finished. Violations that remain then are permanent.
    async fn end(&mut self) -> Vec<String> {
        self.note("all is calm from here on".to_owned());
        self.world.calm();
        if self.fate.happens(0.5) {
            // Whatever is in progress comes to its end first.
            self.calms_down().await;
        }
        for process in 1..PROCESSES {
            self.scheduler.kill(process);
        }
        self.replicas.truncate(1);
        let begun = Instant::now();
        let mut rounds = 0;
        loop {
            self.round().await;
            rounds += 1;
            let mut wrong = self.world.unfinished().await;
            if wrong.is_empty() {
                let jobs = self.known.borrow().jobs(&self.world.fake, self.first_job);
                let answered = self.known.borrow().answered.clone();
                wrong = self.world.judged(&answered, jobs).await;
            }
            // On a busy machine requests time out, and are made again in the next round.
            if wrong.is_empty() || (rounds >= ROUNDS && begun.elapsed() >= self.world.patience) {
                return wrong;
            }
        }
    }

    /// All that waits is due; then a pass of everybody, and what callers and controller still have to say.
    async fn round(&mut self) {
        self.calms_down().await;
        self.world.pass(200, &[self.replicas[0].engine.instance]).await;
        self.world.age_pending_entries(200).await;
        let calm = "update lanes set paused = false";
        awake(self.world.database.execute(calm)).await;
        self.resubmit();
        // The reaper first: a process that has not beaten for three seconds takes nobody for dead.
        self.world.has_lived(&self.replicas[0].engine).await;
        let all = [
            pel_reaper::NAME,
            controller_monitor::NAME,
            reconciler::NAME,
            rejudge_runner::NAME,
            outbox_poller::NAME,
            judge_dispatcher::NAME,
            result_applier::NAME,
        ];
        for name in all {
            self.wake(0, name);
            self.calms_down().await;
        }
        self.all_end();
        self.calms_down().await;
        self.wake(0, outbox_poller::NAME);
        self.calms_down().await;
    }

    /// Advances all tasks in turn until none is runnable.
    async fn calms_down(&mut self) {
        let mut turn = 0;
        for _ in 0..1_000 {
            let ready = self.scheduler.ready();
            if ready.is_empty() {
                if self.scheduler.is_quiet() {
                    return;
                }
                // A task is sleeping on its own timer.
                self.world.tick().await;
                continue;
            }
            self.turn(ready[turn % ready.len()]).await;
            turn += 1;
        }
    }

    /// A callback is brought to a process.
    pub(super) fn callback(&mut self, process: usize, job: u64, path: String, body: Vec<u8>) {
        let answer = (self.replicas[process].endpoint)(TestRequest::post().uri(&path).set_payload(body.clone()));
        let work = Known::said(Rc::clone(&self.known), job, &path, body, answer);
        self.scheduler.add("callback", Some(process), true, work);
    }
}
