//! The event log and a reader of the feed, through every order of late commits, a quarantine, crashes of the reader, retention
//! and a failover that loses commits. The service's own function decides where a cursor resumes.

use chrono::{DateTime, TimeDelta};
use judge_relay_protocol::cursor::{Cursor, OVERLAP, Resume};
use stateright::{Checker, Model, Property};
use uuid::Uuid;

/// The submission of each event. The first event needs a repair.
const SUBMISSIONS: [u8; 3] = [0, 0, 1];
const NOTHING_MISSED: &str = "a reader that has caught up has every event, unless it got a 410";
const IN_ORDER: &str = "the events of a submission first arrive in order";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Guard {
    /// Without it, the writer follows serial numbers.
    Queue,
    HoldLaterEvents,
    CursorCheck,
    Overlap,
    ExpiryCheck,
    ApplyBeforeStoringCursor,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Row {
    event: usize,
    id: Uuid,
    is_committed: bool,
    is_logged: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Database {
    /// In the order of their serial numbers.
    outbox: Vec<Row>,
    is_repaired: bool,
    log: Vec<Cursor>,
    start: Cursor,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct World {
    primary: Database,
    /// None after the failover.
    standby: Option<Database>,
    seconds: i64,
    cursor: Cursor,
    applied: Vec<Uuid>,
    got_410: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    Write(usize),
    Commit(usize),
    Repair,
    /// One transaction under the writer's lock: a crash of the writer is the same as no step.
    Append,
    Expire,
    Replicate,
    FailOver,
    Read,
    ReadAndCrash,
}

struct Feed {
    without: Option<Guard>,
}

impl Feed {
    fn has(&self, guard: Guard) -> bool {
        self.without != Some(guard)
    }

    fn next_to_log(&self, database: &Database) -> Option<usize> {
        let is_held =
            |row: &Row| !database.is_repaired && (row.event == 0 || row.event == 1 && self.has(Guard::HoldLaterEvents));
        let from = database.outbox.iter().rposition(|row| row.is_logged && !self.has(Guard::Queue)).unwrap_or(0);
        let is_due = |row: &Row| row.is_committed && !row.is_logged && !is_held(row);
        (from..database.outbox.len()).find(|at| is_due(&database.outbox[*at]))
    }

    /// A page of one event; the error is a 410.
    fn page(&self, world: &World) -> Result<Option<Cursor>, Cursor> {
        let (Database { log, start, .. }, cursor) = (&world.primary, world.cursor);
        let found = log.iter().copied().find(|event| event.position == cursor.position);
        match cursor.resume(found, *start) {
            Resume::Expired if self.has(Guard::ExpiryCheck) => Err(*start),
            Resume::Since(time) if self.has(Guard::CursorCheck) => {
                let time = if self.has(Guard::Overlap) { time } else { time + OVERLAP };
                Ok(log.iter().copied().find(|event| event.logged_at >= time))
            }
            _ => Ok(log.iter().copied().find(|event| event.position > cursor.position)),
        }
    }
}

impl Model for Feed {
    type State = World;
    type Action = Step;

    fn init_states(&self) -> Vec<World> {
        vec![World { standby: Some(Database::default()), seconds: 3_600, ..World::default() }]
    }

    /// Leaves out the steps that cannot change anything: each step costs a copy of the world and its hash.
    fn actions(&self, world: &World, steps: &mut Vec<Step>) {
        let database = &world.primary;
        let row = |event| database.outbox.iter().find(|row| row.event == event);
        for (event, submission) in SUBMISSIONS.iter().enumerate() {
            let mut earlier = (0..event).filter(|other| SUBMISSIONS[*other] == *submission);
            match row(event) {
                None if earlier.all(|other| row(other).is_some_and(|row| row.is_committed)) => {
                    steps.push(Step::Write(event));
                }
                Some(row) if !row.is_committed => steps.push(Step::Commit(event)),
                _ => {}
            }
        }
        if !database.is_repaired {
            steps.push(Step::Repair);
        }
        if self.next_to_log(database).is_some() {
            steps.push(Step::Append);
        }
        if !database.log.is_empty() {
            steps.push(Step::Expire);
        }
        if world.standby.is_some() {
            steps.extend([Step::Replicate, Step::FailOver]);
        }
        steps.extend([Step::Read, Step::ReadAndCrash]);
    }

    fn next_state(&self, before: &World, step: Step) -> Option<World> {
        let mut world = before.clone();
        let database = &mut world.primary;
        let head = *database.log.last().unwrap_or(&database.start);
        match step {
            Step::Write(event) => {
                // A second judging after the failover is a new event.
                let id = Uuid::from_u64_pair(world.standby.is_none().into(), event as u64 + 1);
                database.outbox.push(Row { event, id, is_committed: false, is_logged: false });
            }
            Step::Commit(event) => database.outbox.iter_mut().find(|row| row.event == event)?.is_committed = true,
            Step::Repair => database.is_repaired = true,
            Step::Append => {
                let at = self.next_to_log(database)?;
                database.outbox[at].is_logged = true;
                world.seconds += 1;
                let logged_at = head.logged_at.max(DateTime::UNIX_EPOCH + TimeDelta::seconds(world.seconds));
                database.log.push(Cursor { position: head.position + 1, id: database.outbox[at].id, logged_at });
            }
            Step::Expire => database.start = database.log.remove(0),
            Step::Replicate => {
                let standby = world.standby.as_mut()?;
                standby.clone_from(database);
                standby.outbox.retain(|row| row.is_committed);
            }
            Step::FailOver => {
                *database = world.standby.take()?;
                // The new primary's clock is behind.
                world.seconds -= 120;
            }
            Step::Read | Step::ReadAndCrash => match self.page(before) {
                Err(oldest) => (world.cursor, world.got_410) = (oldest, true),
                Ok(None) => world.cursor = head,
                Ok(Some(event)) => {
                    let applies_first = self.has(Guard::ApplyBeforeStoringCursor);
                    if (step == Step::Read || applies_first) && !world.applied.contains(&event.id) {
                        world.applied.push(event.id);
                    }
                    if step == Step::Read || !applies_first {
                        world.cursor = event;
                    }
                }
            },
        }
        (world != *before).then_some(world)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(NOTHING_MISSED, |feed: &Feed, world: &World| {
                let database = &world.primary;
                let has_caught_up =
                    database.is_repaired && feed.next_to_log(database).is_none() && feed.page(world) == Ok(None);
                let has_all = database.outbox.iter().all(|row| !row.is_committed || world.applied.contains(&row.id));
                !has_caught_up || has_all || world.got_410
            }),
            Property::always(IN_ORDER, |_, world: &World| {
                let rows = world.primary.outbox.iter().filter(|row| SUBMISSIONS[row.event] == 0);
                world.got_410 || rows.filter_map(|row| world.applied.iter().position(|id| *id == row.id)).is_sorted()
            }),
            Property::sometimes("the reader follows a failover that lost everything", |_, world: &World| {
                world.applied.len() == 2 * SUBMISSIONS.len() && !world.got_410
            }),
        ]
    }
}

#[test]
fn the_feed_delivers_every_event_in_order() {
    let checked = Feed { without: None }.checker().spawn_bfs().join();
    println!("{} states of the event log", checked.unique_state_count());
    checked.assert_properties();
}

#[test]
fn each_guard_of_the_feed_is_needed() {
    for (guard, property) in [
        (Guard::Queue, NOTHING_MISSED),
        (Guard::HoldLaterEvents, IN_ORDER),
        (Guard::CursorCheck, NOTHING_MISSED),
        (Guard::Overlap, NOTHING_MISSED),
        (Guard::ExpiryCheck, NOTHING_MISSED),
        (Guard::ApplyBeforeStoringCursor, NOTHING_MISSED),
    ] {
        let until = stateright::HasDiscoveries::AnyOf([property].into());
        let checked = Feed { without: Some(guard) }.checker().finish_when(until).spawn_bfs().join();
        assert!(checked.discovery(property).is_some(), "nothing breaks without {guard:?}");
    }
}
