//! The model for the checker: initial state, invariants, and the mechanisms that can be removed.

use std::collections::HashSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Mutex;

use judge_relay_lab::model::{Answer, DeadLetter, Fate, ModelRules, OutboxRow};
use judge_relay_protocol::OutboxCause;
use judge_relay_protocol::submission::{Budget, State};
use stateright::{Model, Property};

use super::actions::{Action, verdict_of};
use super::world::{Left, Process, World};

/// Safeguards in the processes. They are removed one by one to show that each is needed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Care {
    /// Submission and first intent are one transaction.
    SubmitWhole,
    /// A row is marked as published when it is.
    MarkAfterAppend,
    /// Nobody but the Reconciler creates a stream.
    StreamsByReconcilerOnly,
    /// What an entry begins is decided under the lock under which it is written.
    DecideUnderLock,
    /// An entry is acked when the POST's outcome is recorded.
    AckAfterRecord,
    /// A finish is answered when it is committed.
    AnswerAfterCommit,
    /// A verdict and its event are one transaction.
    EventWithVerdict,
    /// Entries are taken over from the dead only.
    DeadCheck,
    /// Entries of the dead are taken over.
    Reaper,
    /// Reconciler looks for lost work.
    Reconciler,
    /// A redrive stays in its generation.
    GenerationByRejudgeOnly,
}

/// Small, so that it can be spent.
const BUDGET: Budget = Budget { attempts_max: 2, rescues_max: 1 };

/// An upper bound on the fault-free steps from any state to its end.
const QUIET_MAX: usize = 200;

pub struct Protocol {
    pub rules: ModelRules,
    pub left: Left,
    pub without: &'static [Care],
    /// A finish of what is over has no effect; only without the look at the submission's state it has.
    pub heeds_state: bool,
    /// States from which everything comes to its end, by their hash.
    settling: Mutex<HashSet<u64>>,
}

impl Protocol {
    pub fn new(left: Left) -> Protocol {
        Protocol {
            rules: ModelRules::production(BUDGET),
            left,
            without: &[],
            heeds_state: true,
            settling: Mutex::default(),
        }
    }

    pub fn lacks(&self, care: Care) -> bool {
        self.without.contains(&care)
    }

    /// Which step is taken when nothing goes wrong any more; the lowest first. None: it is something going wrong, or says nothing new.
    fn order(world: &World, action: Action) -> Option<u8> {
        match action {
            Action::Record(_) | Action::Ack(_) | Action::Mark(_) | Action::Begin(_) | Action::TellOfSubmit(_) => {
                Some(0)
            }
            Action::Append(_, true) | Action::Post(_, true, Answer::Accepted) => Some(0),
            Action::Restore | Action::CompareEvents => Some(1),
            Action::ApplyBuffered(_, true) => Some(2),
            Action::Claim(..) | Action::Read(..) | Action::TakeOver(..) => Some(3),
            Action::Deliver(attempt, says) => {
                let is_awaited = world.rows.live().any(|live| live == attempt) && !world.jobs[attempt].is_answered;
                (is_awaited && says == verdict_of(attempt)).then_some(4)
            }
            Action::FindLost(_) | Action::FindOrphaned(_) => Some(5),
            Action::Overdue(_) => Some(6),
            _ => None,
        }
    }

    fn next_quiet(&self, world: &World) -> Option<World> {
        let mut actions = Vec::new();
        world.actions(self, &mut actions);
        let mut quiet: Vec<(u8, Action)> =
            actions.into_iter().filter_map(|action| Some((Protocol::order(world, action)?, action))).collect();
        quiet.sort_by_key(|(order, _)| *order);
        quiet.into_iter().map(|(_, action)| world.after(action, self)).find(|next| next != world)
    }

    /// Whether this state settles without further faults. One such path from every state is enough: only an unfair
    /// schedule could avoid it for ever.
    fn settles(&self, world: &World) -> bool {
        let (mut here, mut passed) = (world.clone(), Vec::new());
        for _ in 0..QUIET_MAX {
            let mut hasher = DefaultHasher::new();
            here.hash(&mut hasher);
            let hash = hasher.finish();
            let mut settling = self.settling.lock().unwrap();
            if settling.contains(&hash) {
                settling.extend(passed);
                return true;
            }
            drop(settling);
            passed.push(hash);
            match self.next_quiet(&here) {
                Some(next) => here = next,
                None if is_settled(&here) => {
                    self.settling.lock().unwrap().extend(passed);
                    return true;
                }
                None => return false,
            }
        }
        false
    }
}

/// Terminal or parked, and nothing of it left anywhere.
fn is_settled(world: &World) -> bool {
    let has_left = |row: &OutboxRow| match row.fate {
        Fate::Waiting => false,
        Fate::Superseded => true,
        Fate::Published(entry) => !row.cause.is_event() || world.redis.events.contains(&entry),
    };
    !world.rows.state.is_open()
        && world.rows.live().next().is_none()
        && world.rows.outbox.iter().all(has_left)
        && is_published_in_order(world)
        && world.redis.lane.is_empty()
        && world.redis.results.is_empty()
        && world.processes == [Process::Free; 2]
}

/// Can a consumer have read all events in their order? After a loss they come again, and after a stall.
fn is_published_in_order(world: &World) -> bool {
    let mut stream = world.redis.events.iter();
    let mut events = (0..).zip(&world.rows.outbox).filter(|(_, row)| row.cause.is_event());
    events.all(|(at, _)| stream.any(|entry| entry.row == at))
}

/// Does anything hold an open submission: an attempt, an intent, an entry?
fn is_held(world: &World) -> bool {
    let rows = &world.rows;
    let holds = |row: &OutboxRow| match row.fate {
        Fate::Waiting => true,
        Fate::Published(_) => rows.state == State::Pending,
        Fate::Superseded => false,
    };
    let intents = || rows.outbox.iter().filter(|row| !row.cause.is_event() && row.generation == rows.generation);
    !rows.state.is_open() || rows.live().next().is_some() || intents().any(holds)
}

/// The generations whose verdicts consumers were told, in the order of the outbox.
fn published_generations(world: &World) -> Vec<i32> {
    world.rows.outbox.iter().filter(|row| row.cause == OutboxCause::Verdict).map(|row| row.generation).collect()
}

/// Does each event come into its stream after the earlier ones? It may come again.
fn is_in_order(world: &World) -> bool {
    let mut seen = HashSet::new();
    world.redis.events.iter().map(|entry| entry.row).filter(|row| seen.insert(*row)).is_sorted()
}

impl Model for Protocol {
    type State = World;
    type Action = Action;

    fn init_states(&self) -> Vec<World> {
        let mut world = World::submitted(self.left);
        if self.lacks(Care::SubmitWhole) {
            world.rows.outbox.clear();
            world.processes[0] = Process::Submitting;
        }
        vec![world.canonical(self)]
    }

    fn actions(&self, world: &World, actions: &mut Vec<Action>) {
        world.actions(self, actions);
    }

    fn next_state(&self, world: &World, action: Action) -> Option<World> {
        let next = world.after(action, self);
        (next != *world).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut all = PROMISES.map(|(name, holds)| Property::always(name, holds)).to_vec();
        // What never happens proves nothing.
        all.extend(REACHED.map(|(name, happens)| Property::sometimes(name, happens)));
        all
    }
}

type Condition = fn(&Protocol, &World) -> bool;

pub const PROMISES: [(&str, Condition); 10] = [
    ("what is committed is held", |_, world| is_held(world)),
    ("at most one attempt is live, and of the current generation", |_, World { rows, .. }| {
        rows.live().count() <= 1 && rows.live().all(|at| rows.attempts[at].generation == rows.generation)
    }),
    ("a verdict takes effect once per generation, and never goes back", |_, world| {
        published_generations(world).is_sorted_by(|earlier, later| earlier < later)
    }),
    ("the current verdict is the published one", |_, world| {
        world.rows.verdict.map(|(generation, _)| generation) == published_generations(world).last().copied()
    }),
    ("it is judged exactly when its generation's verdict stands", |_, World { rows, .. }| {
        (rows.state == State::Judged) == rows.verdict.is_some_and(|(generation, _)| generation == rows.generation)
    }),
    ("whoever waits for a person has a dead letter", |_, World { rows, .. }| {
        (rows.state == State::Parked) == rows.dead_letter.is_some()
    }),
    ("it is parked for the death of its senders only if they died", |_, world| {
        world.rows.dead_letter != Some(DeadLetter::Rescues) || u32::from(world.lost_senders) > BUDGET.rescues_max
    }),
    ("only a rejudge mints a generation", |protocol, world| {
        world.rows.last_generation == 1 + i32::from(protocol.left.rejudges - world.left.rejudges)
    }),
    ("events enter their stream in order, until Redis loses some", |_, world| {
        world.is_loss_known || is_in_order(world)
    }),
    ("left in peace, it ends judged, cancelled or parked", Protocol::settles),
];

const REACHED: [(&str, Condition); 2] = [
    ("a verdict stands", |_, world| world.rows.verdict.is_some()),
    ("a submission is judged twice", |_, world| world.jobs.iter().filter(|job| job.is_there).count() > 1),
];
