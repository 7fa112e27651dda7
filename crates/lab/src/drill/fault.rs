//! Fault plans: what a drill breaks and when. A plan is generated before the drill runs.

use std::fmt;

use judge_relay_base::kill_point::KillPoint;
use judge_relay_fake_controller::{Restart, Switches};

use super::callbacks::Sort;
use super::oracle::status::Part;

/// When a fault comes.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Trigger {
    /// When this many submissions are judged.
    Judged(u64),
    /// This many seconds after the first submission.
    Seconds(f64),
    /// This many seconds after the fault before it in its track is over.
    Later(f64),
}

/// A connection that can be disturbed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Line {
    /// Between the service and PostgreSQL.
    Postgres,
    /// Between the service and Redis.
    Redis,
    /// From the service to the controller.
    Controller,
    /// From the controller to the service.
    Callbacks,
}

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Line::Postgres => "the line to PostgreSQL",
            Line::Redis => "the line to Redis",
            Line::Controller => "the line to the judge",
            Line::Callbacks => "the judge's line back",
        })
    }
}

/// What is wrong with a connection.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Disturbance {
    /// Every connection ends, and every new one at once.
    Cut,
    /// Connections stay open, and nothing goes through.
    Silent,
    /// Half open: what the caller says arrives, and no answer comes back.
    Deaf,
    /// Everything comes later, by this many milliseconds in each direction.
    Slow(u32),
}

impl fmt::Display for Disturbance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Disturbance::Cut => f.write_str("cut"),
            Disturbance::Silent => f.write_str("silent"),
            Disturbance::Deaf => f.write_str("half open, answers lost"),
            Disturbance::Slow(by) => write!(f, "{by} ms slower each way"),
        }
    }
}

/// Why a store takes no writes although it answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteRefusal {
    /// Redis has reached `maxmemory`.
    RedisMemory,
    /// Redis could not write its last snapshot: MISCONF.
    RedisDisk,
    /// PostgreSQL was demoted: every transaction is read-only.
    PostgresReadOnly,
}

impl fmt::Display for WriteRefusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            WriteRefusal::RedisMemory => "Redis is out of memory and refuses writes",
            WriteRefusal::RedisDisk => "Redis cannot write to its disk and refuses writes",
            WriteRefusal::PostgresReadOnly => "PostgreSQL is read-only, as a demoted primary",
        })
    }
}

/// A temporary fault of the controller.
#[derive(Clone, Copy, Debug)]
pub struct ControllerUpset {
    /// What is wrong, for people.
    pub name: &'static str,
    /// The switches that make it so.
    pub set: fn(&mut Switches),
}

/// What happens.
#[derive(Clone, Debug)]
pub enum Act {
    /// SIGKILL of a replica, which is started again after this many seconds.
    Kill { replica: usize, down: f64 },
    /// SIGTERM of a replica, which is started again when it has ended; over when it is ready.
    Terminate { replica: usize },
    /// The same, but it starts with a pending migration that waits for a backup.
    Upgrade { replica: usize },
    /// Redis forgets everything.
    FlushAll,
    /// A stream is deleted.
    Delete { stream: &'static str },
    /// The consumer group of a stream is destroyed.
    DestroyGroup { stream: &'static str },
    /// SIGKILL of PostgreSQL and all its processes, started again after this many seconds.
    RestartPostgres { down: f64 },
    /// SIGKILL of Redis, started again after this many seconds, with what it has written or empty.
    RestartRedis { down: f64, keeps: bool },
    /// A replica dies when it reaches this kill point for the `passing`th time. It stays dead until the next act of its
    /// track, or the end.
    DieAt { replica: usize, point: KillPoint, passing: u64 },
    /// SIGTERM of a replica, which is started again with its clock this many seconds ahead, or behind.
    Clock { replica: usize, seconds: i64 },
    /// A network fault.
    Disturb { line: Line, how: Disturbance, seconds: f64 },
    /// A store answers, and takes no writes.
    Refuse { refusal: WriteRefusal, seconds: f64 },
    /// Somebody else sends callbacks.
    Callbacks { sort: Sort, count: usize },
    /// An operator has this many judged submissions rejudged.
    Rejudge { count: usize },
    /// The controller has a temporary fault.
    Trouble { trouble: ControllerUpset, seconds: f64 },
    /// The controller's process dies and comes back.
    RestartController { restart: Restart },
}

impl Act {
    /// What the status may blame for it.
    fn broken_part(&self) -> Option<Part> {
        match self {
            Act::RestartPostgres { .. }
            | Act::Disturb { line: Line::Postgres, .. }
            | Act::Refuse { refusal: WriteRefusal::PostgresReadOnly, .. }
            // PostgreSQL is cut off, so that results are buffered.
            | Act::DieAt { point: KillPoint::BufferedApplied, .. } => Some(Part::Postgres),
            Act::RestartRedis { .. }
            | Act::Disturb { line: Line::Redis, .. }
            | Act::Refuse { refusal: WriteRefusal::RedisMemory | WriteRefusal::RedisDisk, .. } => Some(Part::Redis),
            Act::Trouble { .. }
            | Act::RestartController { .. }
            | Act::Disturb { line: Line::Controller | Line::Callbacks, .. } => Some(Part::Judge),
            // A Redis that has lost its keys still works.
            Act::FlushAll
            | Act::Delete { .. }
            | Act::DestroyGroup { .. }
            | Act::Kill { .. }
            | Act::Terminate { .. }
            | Act::Upgrade { .. }
            | Act::DieAt { .. }
            | Act::Clock { .. }
            | Act::Callbacks { .. }
            | Act::Rejudge { .. } => None,
        }
    }
}

impl fmt::Display for Act {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Act::Kill { replica, down } => write!(f, "SIGKILL of replica {}, back after {down:.1} s", replica + 1),
            Act::Terminate { replica } => write!(f, "SIGTERM of replica {}, back when it has ended", replica + 1),
            Act::Upgrade { replica } => write!(f, "upgrade of replica {} during a backup", replica + 1),
            Act::FlushAll => f.write_str("FLUSHALL"),
            Act::Delete { stream } => write!(f, "DEL of the stream {stream}"),
            Act::DestroyGroup { stream } => write!(f, "XGROUP DESTROY of the stream {stream}"),
            Act::RestartPostgres { down } => write!(f, "SIGKILL of PostgreSQL, back after {down:.1} s"),
            Act::RestartRedis { down, keeps: true } => {
                write!(f, "SIGKILL of Redis, back after {down:.1} s with what it had written")
            }
            Act::RestartRedis { down, keeps: false } => {
                write!(f, "SIGKILL of Redis, back after {down:.1} s with nothing")
            }
            Act::DieAt { replica, point, passing } => {
                write!(f, "replica {} dies {}, at passing {passing}", replica + 1, point.names().1)
            }
            Act::Clock { replica, seconds } => write!(f, "the clock of replica {} is {seconds:+} s off", replica + 1),
            Act::Disturb { line, how, seconds } => write!(f, "{line} is {how}, for {seconds:.1} s"),
            Act::Refuse { refusal, seconds } => write!(f, "{refusal}, for {seconds:.1} s"),
            Act::Callbacks { sort, count } => write!(f, "{count} callbacks from elsewhere: {sort}"),
            Act::Rejudge { count } => write!(f, "{count} rejudges"),
            Act::Trouble { trouble, seconds } => write!(f, "the judge for {seconds:.0} s: {}", trouble.name),
            Act::RestartController { restart } => {
                let queue = if restart.flush { "its queue and keys lost" } else { "its queue kept" };
                write!(f, "the judge restarts, {:.1} s down, {queue}", restart.down_seconds)
            }
        }
    }
}

/// One fault.
#[derive(Clone, Debug)]
pub struct DrillFault {
    /// When it comes, but never before the one in front of it in its track is over.
    pub when: Trigger,
    /// What happens.
    pub act: Act,
}

impl fmt::Display for DrillFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.when {
            Trigger::Judged(count) => write!(f, "when {count} are judged: {}", self.act),
            Trigger::Seconds(seconds) => write!(f, "after {seconds:.1} s: {}", self.act),
            Trigger::Later(seconds) => write!(f, "{seconds:.1} s later: {}", self.act),
        }
    }
}

/// What a drill measures from its first submission to its last.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Measured {
    /// Nothing.
    #[default]
    Nothing,
    /// That nothing grows without bound while the load stays the same.
    Growth,
    /// That a backlog costs PostgreSQL no more than the same work without one.
    Backlog,
}

/// What a drill does beside submitting.
#[derive(Clone, Debug, Default)]
pub struct Plan {
    /// Faults in their order; the tracks run concurrently.
    pub tracks: Vec<Vec<DrillFault>>,
    /// The controller's switches when nothing is wrong.
    pub calm: Switches,
    /// What is wrong with the controller all the time.
    pub always: Option<ControllerUpset>,
    /// What the drill's script breaks, beside the faults above.
    pub breaks: Option<Part>,
    /// Variables of the service beside those that every drill sets.
    pub variables: Vec<(String, String)>,
    /// Whether connections to the stores and the controller go through TCP proxies.
    pub has_proxies: bool,
    /// Whether the service has an ordinary role that owns the tables. No rights bind a superuser.
    pub has_own_role: bool,
    /// Is the same run done before, without any fault?
    pub compares: bool,
    /// Must every callback be answered 2xx at once?
    pub callbacks_stay_answered: bool,
    /// Whether submitting continues beyond the requested count until the last fault ends.
    pub submits_to_the_end: bool,
    /// What is sampled and checked during the run.
    pub measured: Measured,
    /// Whether the script reads the status often enough itself.
    pub reads_status: bool,
}

impl Plan {
    /// The same load and controller, and nothing goes wrong.
    #[must_use]
    pub fn without_faults(&self) -> Plan {
        Plan { tracks: Vec::new(), always: None, ..self.clone() }
    }

    /// The parts that the status may blame.
    pub fn broken_parts(&self) -> Vec<Part> {
        let of_tracks = self.tracks.iter().flatten().filter_map(|fault| fault.act.broken_part());
        of_tracks.chain(self.always.map(|_| Part::Judge)).chain(self.breaks).collect()
    }

    /// Does any fault make Redis forget?
    pub fn forgets_events(&self) -> bool {
        self.tracks.iter().flatten().any(|fault| {
            matches!(
                fault.act,
                // A killed Redis may not have written its last second.
                Act::FlushAll | Act::Delete { stream: "events" } | Act::RestartRedis { .. }
            )
        })
    }
}
