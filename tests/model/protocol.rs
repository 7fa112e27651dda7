//! The model for the checker: initial state, invariants, and the mechanisms that can be removed.

use std::collections::HashSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Mutex;

use judge_relay_lab::model::{Answer, DeadLetter, Fate, Mechanism, ModelRules, OutboxRow};
use judge_relay_protocol::submission::{Budget, State};
use judge_relay_protocol::{OutboxCause, Verdict};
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
    /// The cancel of a rejudge goes back to the generation of the verdict.
    CancelRestoresGeneration,
    /// The deltas of a verdict take back the one that is counted.
    CountedVerdict,
    /// An unsent POST writes an intent although the submission is pending. The system error of a lost attempt leaves
    /// it so while another attempt is being sent.
    RequeueWhilePending,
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
    /// Whether the steps of the transport run at once and without faults.
    is_prompt: bool,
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
            is_prompt: false,
            settling: Mutex::default(),
        }
    }

    /// A model of the decisions. Its transport is prompt, which leaves room for several faults and commands at once,
    /// and for finishes of what is over. It has no second guards in the tables, which would hide a wrong decision.
    pub fn of_decisions(left: Left) -> Protocol {
        let without = &[Mechanism::Inbox, Mechanism::AttemptIndex];
        let rules = ModelRules { without, ..ModelRules::production(BUDGET) };
        Protocol { rules, heeds_state: false, is_prompt: true, ..Protocol::new(left) }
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

/// Whether this is a fault-free step that moves an entry, and decides nothing.
fn is_transport(action: Action) -> bool {
    matches!(action, Action::Claim(..) | Action::Append(_, true) | Action::Mark(_) | Action::Read(..) | Action::Ack(_))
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

/// Whether an open submission makes progress without the Reconciler's search for lost entries.
fn has_work(world: &World) -> bool {
    let rows = &world.rows;
    let is_current = |row: &OutboxRow| !row.cause.is_event() && row.generation == rows.generation;
    let has_intent = rows.outbox.iter().any(|row| is_current(row) && row.fate == Fate::Waiting);
    let has_entry = world.redis.lane.iter().any(|waiting| is_current(&rows.outbox[waiting.entry.row]));
    !rows.state.is_open() || rows.live().next().is_some() || has_intent || has_entry
}

/// Whether the used budget is that of the attempts that count, and of senders that were lost.
fn is_budget_right(world: &World) -> bool {
    let rows = &world.rows;
    let counted = world.jobs.iter().filter(|job| job.is_counted).count();
    let is_over = matches!(rows.state, State::Judged | State::Cancelled);
    let rescues = 0..=i32::from(world.lost_senders);
    is_over || usize::try_from(rows.attempts_used) == Ok(counted) && rescues.contains(&rows.rescues_used)
}

fn are_counters_right(world: &World) -> bool {
    let verdict = world.rows.verdict.map(|(_, verdict)| verdict);
    let counted = [verdict.is_some(), verdict == Some(Verdict::Accepted), verdict.is_some_and(Verdict::is_eligible)];
    world.counters == counted.map(i32::from)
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
        if self.is_prompt {
            // The decisions treat an ambiguous attempt like an accepted one.
            actions.retain(|action| !matches!(action, Action::Post(_, _, Answer::Ambiguous)));
            if let Some(&first) = actions.iter().find(|action| is_transport(**action)) {
                *actions = vec![first];
            }
        }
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

pub const HELD: &str = "what is committed is held";
pub const ONE_LIVE: &str = "at most one attempt is live, and of the current generation";
pub const ONCE: &str = "a verdict takes effect once per generation, and never goes back";
pub const PUBLISHED: &str = "the current verdict is the published one";
pub const JUDGED: &str = "it is judged exactly when its generation's verdict stands";
pub const DEAD: &str = "it is parked for the death of its senders only if they died";
pub const MINTED: &str = "only a rejudge mints a generation";
pub const ORDER: &str = "events enter their stream in order, until Redis loses some";
pub const SETTLES: &str = "left in peace, it ends judged, cancelled or parked";
pub const WORK: &str = "an open submission has an attempt, an intent or an entry, until Redis loses some";
pub const BUDGET_KEPT: &str = "no budget is exceeded";
pub const COUNTERS: &str = "the counters hold the current verdict";
pub const STEPS: &str = "every step keeps the promises of steps.rs";

pub const PROMISES: [(&str, Condition); 16] = [
    (HELD, |_, world| is_held(world)),
    (ONE_LIVE, |_, World { rows, .. }| {
        rows.live().count() <= 1 && rows.live().all(|at| rows.attempts[at].generation == rows.generation)
    }),
    (ONCE, |_, world| published_generations(world).is_sorted_by(|earlier, later| earlier < later)),
    (PUBLISHED, |_, world| {
        world.rows.verdict.map(|(generation, _)| generation) == published_generations(world).last().copied()
    }),
    (JUDGED, |_, World { rows, .. }| {
        (rows.state == State::Judged) == rows.verdict.is_some_and(|(generation, _)| generation == rows.generation)
    }),
    ("whoever waits for a person has a dead letter", |_, World { rows, .. }| {
        (rows.state == State::Parked) == rows.dead_letter.is_some()
    }),
    (DEAD, |_, world| {
        world.rows.dead_letter != Some(DeadLetter::Rescues) || u32::from(world.lost_senders) > BUDGET.rescues_max
    }),
    (MINTED, |protocol, world| {
        world.rows.last_generation == 1 + i32::from(protocol.left.rejudges - world.left.rejudges)
    }),
    (ORDER, |_, world| world.is_loss_known || is_in_order(world)),
    (WORK, |protocol, world| world.left.losses < protocol.left.losses || has_work(world)),
    ("only an open submission has a live attempt", |_, World { rows, .. }| {
        rows.state.is_open() || rows.live().next().is_none()
    }),
    (BUDGET_KEPT, |_, World { rows, .. }| {
        rows.lifecycle().attempts_used <= BUDGET.attempts_max && rows.lifecycle().rescues_used <= BUDGET.rescues_max
    }),
    ("the used budget is counted right", |_, world| is_budget_right(world)),
    (COUNTERS, |_, world| are_counters_right(world)),
    (STEPS, |_, world| world.broken_step.is_none()),
    (SETTLES, Protocol::settles),
];

const REACHED: [(&str, Condition); 2] = [
    ("a verdict stands", |_, world| world.rows.verdict.is_some()),
    ("a submission is judged twice", |_, world| world.jobs.iter().filter(|job| job.is_there).count() > 1),
];
