//! The list of drills, with their descriptions, sizes and seeded fault plans.

use judge_relay_base::kill_point::KillPoint;
use judge_relay_fake_controller::{LoseAnswer, Random, Switches, When};

use super::fault::{Act, ControllerUpset, DrillFault, Line, Plan, Trigger};
use super::scenarios::{self, Variant};
use super::{controller_faults, failover, plans};

/// How large a drill is.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Size {
    /// Submissions.
    pub count: usize,
    /// Processes of the service.
    pub replicas: usize,
    /// Over this many seconds the submissions are spread.
    pub seconds: f64,
}

impl Size {
    /// Applies the requested overrides. Changing only the duration keeps the rate.
    #[must_use]
    pub fn with_overrides(self, count: Option<usize>, replicas: Option<usize>, seconds: Option<f64>) -> Size {
        let seconds = seconds.unwrap_or(self.seconds);
        let at_this_pace = (self.count as f64 * seconds / self.seconds).ceil() as usize;
        Size { count: count.unwrap_or(at_this_pace), replicas: replicas.unwrap_or(self.replicas), seconds }
    }
}

/// How a drill is made.
#[derive(Clone, Copy, Debug)]
pub(super) enum Kind {
    /// Load and faults concurrently.
    Faults(fn(&Size, &mut Random) -> Plan),
    /// Load of one user in front of another's.
    Fairness,
    /// An order service that publishes its own events.
    OwnEvents,
    /// A judge on MariaDB that receives webhooks.
    Webhooks,
    /// A judge that moves here from another pipeline, and back.
    Cutover,
    /// `judge-relay judger` with two sandboxes instead of the fake controller.
    RealPrograms,
    /// Two judgers, of which the active one fails.
    Standby,
    /// Each fault on each link of a judger.
    Links,
    /// Each fault on each table and Redis command.
    Stores,
    /// More requests than PostgreSQL can serve.
    Overload,
    /// Load, and actors that fail one after the other.
    Restart,
    /// Scripted scenarios of the controller side.
    Scenarios(&'static [Variant]),
    /// A store with standbys, whose primary fails.
    Failover(failover::Store),
}

/// One drill.
#[derive(Clone, Copy, Debug)]
pub struct Drill {
    pub name: &'static str,
    /// The boundary that it is about.
    pub boundary: &'static str,
    /// What happens in it.
    pub what: &'static str,
    /// Its default size.
    pub size: Size,
    /// Does it need replicas that can die at [`KillPoint`]s?
    pub(super) dies_at_points: bool,
    pub(super) kind: Kind,
}

impl Drill {
    /// The names of its variants, if it has any.
    pub fn variants(&self) -> Vec<&'static str> {
        match self.kind {
            Kind::Scenarios(variants) => variants.iter().map(|variant| variant.name).collect(),
            Kind::Failover(store) => store.variants().map(|(name, _)| name).collect(),
            Kind::Links => super::links::variants(),
            Kind::Stores => super::stores::ROWS.to_vec(),
            _ => Vec::new(),
        }
    }

    /// Whether `--variant` may have this name. The cells of `stores` are known only when it runs.
    pub fn takes_variant(&self, name: &str) -> bool {
        let row = name.split_once('-').filter(|_| matches!(self.kind, Kind::Stores)).map(|(row, _)| row);
        self.variants().contains(&row.unwrap_or(name))
    }

    /// What it submits at this size, for people. Only some drills submit exactly `size.count`.
    pub fn load(&self, size: &Size) -> String {
        let count = size.count;
        let goes_on = format!("{count} submissions and more until the last fault");
        match self.kind {
            Kind::Restart | Kind::Standby => goes_on,
            Kind::Faults(plan) if plan(size, &mut Random::new(0)).submits_to_the_end => goes_on,
            Kind::Faults(_) | Kind::Webhooks => format!("{count} submissions"),
            Kind::Fairness
            | Kind::OwnEvents
            | Kind::Cutover
            | Kind::RealPrograms
            | Kind::Links
            | Kind::Stores
            | Kind::Overload
            | Kind::Scenarios(_)
            | Kind::Failover(_) => format!("a scripted load for --count {count}"),
        }
    }

    /// Why `--all` leaves this drill out, and how to change that.
    pub fn lacks(&self) -> Option<&'static str> {
        if matches!(self.kind, Kind::OwnEvents) && super::own_events::order_service::PYTHON.is_none() {
            return Some("it needs Python with psycopg 3 and redis: apt-get install python3-psycopg python3-redis");
        }
        (self.dies_at_points && !KillPoint::ARE_BUILT).then_some(
            "this program was built without kill points; build it with: cargo build --release --features \
                 kill-points",
        )
    }
}

const fn drill(
    name: &'static str,
    boundary: &'static str,
    what: &'static str,
    (count, replicas, seconds): (usize, usize, f64),
    plan: fn(&Size, &mut Random) -> Plan,
) -> Drill {
    let size = Size { count, replicas, seconds };
    Drill { name, boundary, what, size, dies_at_points: false, kind: Kind::Faults(plan) }
}

/// Every drill.
pub const DRILLS: &[Drill] = &[
    drill(
        "storm",
        "all boundaries at once",
        "Redis is emptied twice, PostgreSQL is killed, a replica is killed every 10 s, and one in ten of the \
         judge's answers is lost. The same load first runs without faults, for comparison.",
        (10_000, 3, 60.0),
        storm,
    ),
    Drill {
        name: "fairness",
        boundary: "the order in which waiting submissions are sent",
        what: "One user has thousands of submissions waiting, in the rejudge lane or in the same lane. Single \
               submissions of other users must not wait behind them.",
        size: Size { count: 10_000, replicas: 2, seconds: 15.0 },
        dies_at_points: false,
        kind: Kind::Fairness,
    },
    Drill {
        name: "restart",
        boundary: "the restart of a single actor",
        what: "Each actor in turn panics, stops and hangs. The drill measures how soon it works again.",
        size: Size { count: 4_000, replicas: 2, seconds: 60.0 },
        dies_at_points: false,
        kind: Kind::Restart,
    },
    drill(
        "kill",
        "a crash after a job was sent or a verdict was stored, but before that was confirmed",
        "The only replica is killed 20 times, at random moments.",
        (6_000, 1, 60.0),
        kill,
    ),
    Drill {
        dies_at_points: true,
        ..drill(
            "kill-points",
            "a crash after one step of the work and before the next",
            "A replica is killed at each marked place in the code, from storing a submission to deleting old \
             rows. The other replicas keep working.",
            (4_000, 2, 40.0),
            plans::kill_points,
        )
    },
    drill(
        "rolling-restart",
        "shutdown: a replica finishes its work or hands it over",
        "Each replica in turn gets SIGTERM and starts again, twice. No callback may be refused.",
        (4_500, 3, 45.0),
        rolling_restart,
    ),
    drill(
        "upgrade",
        "the start of a replica, and a migration that waits",
        "Each replica in turn starts with a pending migration, which waits for a backup. The status must name the \
         backup, and blame neither a store nor the judge.",
        (2_000, 2, 20.0),
        upgrade,
    ),
    drill(
        "flush",
        "entries that Redis accepted and then lost",
        "Redis is emptied, and its streams and consumer groups are deleted, in random order.",
        (4_000, 2, 40.0),
        flush,
    ),
    drill(
        "redis-restart",
        "a crash of Redis",
        "Redis is killed four times. It starts again with the data that it had saved, or empty.",
        (4_000, 2, 40.0),
        redis_restart,
    ),
    drill(
        "postgres-restart",
        "a crash of PostgreSQL during transactions",
        "All processes of PostgreSQL are killed, three times.",
        (4_000, 2, 40.0),
        postgres_restart,
    ),
    drill(
        "network-postgres",
        "the network to PostgreSQL: a commit succeeds, but its answer is lost",
        NETWORK,
        (4_000, 2, 40.0),
        |size, random| plans::network(size, random, Line::Postgres),
    ),
    drill(
        "network-redis",
        "the network to Redis: an entry is added, but the answer is lost",
        NETWORK,
        (4_000, 2, 40.0),
        |size, random| plans::network(size, random, Line::Redis),
    ),
    drill(
        "network-controller",
        "the network to the judge: the service cannot tell whether a job arrived",
        NETWORK,
        (4_000, 2, 40.0),
        |size, random| plans::network(size, random, Line::Controller),
    ),
    drill(
        "network-callbacks",
        "the network from the judge: a verdict is applied, but the judge gets no answer",
        NETWORK,
        (4_000, 2, 40.0),
        |size, random| plans::network(size, random, Line::Callbacks),
    ),
    drill(
        "refusals",
        "stores that are reachable but refuse writes",
        "Redis runs out of memory, Redis cannot write to its disk, and PostgreSQL becomes read-only.",
        (3_000, 2, 30.0),
        plans::refusals,
    ),
    drill(
        "clocks",
        "leases, deadlines and signatures when clocks disagree",
        "Each replica restarts with a clock that is hours ahead or behind. The judge's clock is wrong too.",
        (2_500, 2, 25.0),
        plans::clocks,
    ),
    drill(
        "controller-faults",
        "the known faults of heng-controller",
        "The judge loses answers, answers 500, sends duplicate, late and malformed callbacks, restarts with \
         and without its queue, and rejects requests.",
        (5_000, 2, 125.0),
        controller_faults::controller_faults,
    ),
    super::webhooks::DRILL,
    scenarios::PRIORITY,
    scenarios::BAD_REQUESTS,
    scenarios::BROKEN_CHECKER,
    scenarios::SLOW_CONTROLLER,
    scenarios::LOST_JOBS,
    scenarios::BROKEN_JUDGERS,
    scenarios::RECOVERY,
    scenarios::SMALL_REDIS,
    scenarios::USER_CHANGES,
    super::own_events::DRILL,
    super::cutover::DRILL,
    super::real_programs::DRILL,
    super::standby::DRILL,
    super::links::DRILL,
    super::stores::DRILL,
    super::overload::DRILL,
    failover::POSTGRES,
    failover::REDIS,
    drill(
        "callback-storm",
        "the callback endpoint",
        "Repeated, late, contradictory, forged and huge callbacks arrive for judged submissions, while new \
         submissions and rejudges go on. They must change no verdict.",
        (4_000, 2, 40.0),
        plans::callback_storm,
    ),
    drill(
        "backlog",
        "a large backlog in the outbox",
        "All workers but one stop until thousands of submissions wait. The backlog is then judged while more \
         arrive. A verdict must not cost PostgreSQL more work than before.",
        (12_000, 2, 150.0),
        plans::backlog,
    ),
    drill(
        "soak",
        "none; this drill looks for leaks",
        "A steady load runs for --duration seconds. Memory, connections, streams and tables must not grow \
         without bound.",
        (6_000, 2, 60.0),
        plans::soak,
    ),
];

const NETWORK: &str = "The connection is cut, stalls briefly, stalls beyond every timeout, loses only the answers, \
                       and is slow, in random order.";

/// A healthy controller that is never the bottleneck but always has work. Its answers are slow enough that POSTs are
/// always in flight.
pub(super) fn calm() -> Switches {
    let create_delay = When::Always.with(0.05);
    Switches { judge_parallel: 256, judge_seconds: 0.1, cb_workers: 16, create_delay, ..Switches::default() }
}

/// A plan with these faults and a healthy controller.
pub(super) fn plan(tracks: Vec<Vec<DrillFault>>) -> Plan {
    Plan { tracks, calm: calm(), ..Plan::default() }
}

fn judged(size: &Size, share: f64, act: Act) -> DrillFault {
    DrillFault { when: Trigger::Judged((size.count as f64 * share) as u64), act }
}

/// Spreads acts over the run: each somewhere in its own part of it.
pub(super) fn spread(size: &Size, random: &mut Random, acts: Vec<Act>) -> Vec<DrillFault> {
    let parts = acts.len() as f64;
    let place = |(number, act): (usize, Act)| {
        // Skip the first tenth for start-up, and the last so that every fault still meets work.
        judged(size, 0.1 + 0.8 * (number as f64 + random.fraction()) / parts, act)
    };
    acts.into_iter().enumerate().map(place).collect()
}

fn storm(size: &Size, random: &mut Random) -> Plan {
    let outage = Act::RestartPostgres { down: 1.0 + 2.0 * random.fraction() };
    // PostgreSQL comes last: buffered finishes that Redis loses before PostgreSQL is back would take minutes to be judged again.
    let stores = spread(size, random, vec![Act::FlushAll, Act::FlushAll, outage]);
    let every = (size.seconds / 3.0).min(10.0);
    let kills = (1..).map(|number| f64::from(number) * every).take_while(|at| *at < size.seconds).map(|at| {
        let replica = random.below(size.replicas as u64) as usize;
        DrillFault { when: Trigger::Seconds(at), act: Act::Kill { replica, down: 2.0 } }
    });
    let kills = kills.collect();
    let always = ControllerUpset {
        name: "one answer in ten is lost",
        set: |switches| switches.create_lose_answer = When::Chance(0.1).with(LoseAnswer::Close),
    };
    Plan { always: Some(always), compares: true, ..plan(vec![stores, kills]) }
}

fn kill(size: &Size, random: &mut Random) -> Plan {
    const KILLS: usize = 20;
    let mut times: Vec<f64> = (0..KILLS).map(|_| size.seconds * (0.03 + 0.94 * random.fraction())).collect();
    times.sort_by(f64::total_cmp);
    let kills = times.into_iter().map(|at| {
        let act = Act::Kill { replica: random.below(size.replicas as u64) as usize, down: 0.2 };
        DrillFault { when: Trigger::Seconds(at), act }
    });
    plan(vec![kills.collect()])
}

fn rolling_restart(size: &Size, random: &mut Random) -> Plan {
    const ROUNDS: usize = 2;
    let turns = ROUNDS * size.replicas;
    let faults = (0..turns).map(|turn| {
        let at = size.seconds * (0.05 + 0.9 * (turn as f64 + random.fraction()) / turns as f64);
        DrillFault { when: Trigger::Seconds(at), act: Act::Terminate { replica: turn % size.replicas } }
    });
    Plan { callbacks_stay_answered: true, ..plan(vec![faults.collect()]) }
}

fn upgrade(size: &Size, random: &mut Random) -> Plan {
    let upgrades = (0..size.replicas).map(|replica| Act::Upgrade { replica }).collect();
    Plan { submits_to_the_end: true, ..plan(vec![spread(size, random, upgrades)]) }
}

fn flush(size: &Size, random: &mut Random) -> Plan {
    let deleted = ["judge:default", "judge:contest", "judge:rejudge", "results", "events"];
    let destroyed = ["judge:default", "judge:contest", "results"];
    let mut acts = vec![Act::FlushAll, Act::FlushAll];
    acts.extend(deleted.map(|stream| Act::Delete { stream }));
    acts.extend(destroyed.map(|stream| Act::DestroyGroup { stream }));
    random.shuffle(&mut acts);
    plan(vec![spread(size, random, acts)])
}

fn redis_restart(size: &Size, random: &mut Random) -> Plan {
    let mut acts: Vec<Act> = [true, false, true, false]
        .map(|keeps| Act::RestartRedis { down: 0.5 + 3.0 * random.fraction(), keeps })
        .to_vec();
    random.shuffle(&mut acts);
    plan(vec![spread(size, random, acts)])
}

fn postgres_restart(size: &Size, random: &mut Random) -> Plan {
    let acts = (0..3).map(|_| Act::RestartPostgres { down: 0.5 + 4.0 * random.fraction() }).collect();
    plan(vec![spread(size, random, acts)])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn drawn(drill: &Drill, seed: u64) -> Vec<String> {
        let Kind::Faults(plan) = drill.kind else { return Vec::new() };
        plan(&drill.size, &mut Random::new(seed)).tracks.iter().flatten().map(ToString::to_string).collect()
    }

    #[test]
    fn the_same_seed_draws_the_same_faults_and_another_seed_others() {
        let has_faults = |drill: &&Drill| matches!(drill.kind, Kind::Faults(_)) && drill.name != "soak";
        for drill in DRILLS.iter().filter(has_faults) {
            assert_eq!(drawn(drill, 7), drawn(drill, 7), "{}", drill.name);
            assert!(!drawn(drill, 7).is_empty(), "{}", drill.name);
            assert_ne!(drawn(drill, 7), drawn(drill, 8), "{}", drill.name);
        }
    }

    #[test]
    fn a_storm_kills_a_replica_every_ten_seconds_and_flushes_twice() {
        let faults = drawn(&DRILLS[0], 1);
        assert_eq!(faults.iter().filter(|fault| fault.contains("FLUSHALL")).count(), 2, "{faults:#?}");
        assert_eq!(faults.iter().filter(|fault| fault.contains("of PostgreSQL")).count(), 1, "{faults:#?}");
        for seconds in [10, 20, 30, 40, 50] {
            let kill = format!("after {seconds}.0 s: SIGKILL of replica");
            assert!(faults.iter().any(|fault| fault.starts_with(&kill)), "{faults:#?}");
        }
    }

    #[test]
    fn a_longer_drill_has_more_submissions_unless_their_number_is_given() {
        let size = Size { count: 600, replicas: 2, seconds: 60.0 };
        assert_eq!(size.with_overrides(None, None, Some(3600.0)), Size { count: 36_000, seconds: 3600.0, ..size });
        assert_eq!(size.with_overrides(Some(10), Some(3), Some(5.0)), Size { count: 10, replicas: 3, seconds: 5.0 });
        assert_eq!(size.with_overrides(None, None, None), size);
    }

    #[test]
    fn every_drill_can_be_found_by_its_name() {
        let mut names: Vec<&str> = DRILLS.iter().map(|drill| drill.name).collect();
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), DRILLS.len());
    }
}
