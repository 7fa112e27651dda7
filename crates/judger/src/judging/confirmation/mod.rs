//! Decides whether the result of a run counts. It does no I/O.
//!
//! A lasting fault shows in a check of the sandbox, so one follows every failure that the installation could have
//! caused. A transient fault may not show, so a failure that it could explain must also happen a second time.
//!
//! If a slow host pushed the program over its wall-clock limit, the rerun gets a longer wall-clock limit but the same
//! CPU limit. A program that was killed before it reached its memory limit is rerun alone. A program that only just
//! exceeded that limit is also rerun, because its peak may include the page cache.

mod symptom;
#[cfg(test)]
mod tests;

use std::time::Duration;

pub use symptom::Symptom;

use super::Step;
use crate::sandbox::Limits;

/// How often one step may reach its wall limit. The third run is only for a host that has become much slower.
const WALL_LIMITS_MAX: usize = 3;
/// A repetition is a second chance for a program that guesses. A job gets this many for symptoms that any program can
/// produce, unless its sandbox is impaired.
const SECOND_CHANCES_MAX: usize = 2;
/// The usual wall limit allows for a host that is this many times slower than an idle one.
const SLOWDOWN_HARMLESS: u32 = 2;

/// One run of a compiler or a case.
#[derive(Clone, Debug)]
pub struct Run {
    pub step: Step,
    pub sandbox: String,
    pub conditions: Conditions,
    /// `None` also if the result of the step can change neither the verdict nor the score.
    pub symptom: Option<Symptom>,
    /// Whether the result of a case is a time-out.
    pub is_time_out: bool,
    /// Whether its result is an exceeded memory limit.
    pub is_out_of_memory: bool,
    /// Whether a dialogue over direct pipes has not ended well. The pipes may be the cause, so it has no result.
    pub needs_drained_pipes: bool,
    pub evidence: Evidence,
}

/// How a step is run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Conditions {
    pub extra_time: ExtraTime,
    /// Whether the other slots of the sandbox are empty, because neighbours may have taken its memory or room.
    pub is_alone: bool,
    /// Whether the sandbox must be one of those with the most slots, so that processes get their largest memory share.
    pub has_most_slots: bool,
    pub placement: Placement,
}

/// Where the two sides of a dialogue run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Placement {
    /// A message wakes no other core, which saves CPU time. But a thread that spins keeps the one that it waits for
    /// from running.
    #[default]
    OneCore,
    AnyCores,
}

impl Placement {
    fn other(self) -> Placement {
        match self {
            Placement::OneCore => Placement::AnyCores,
            Placement::AnyCores => Placement::OneCore,
        }
    }
}

/// What is known of the sandbox at the time of a run.
#[derive(Clone, Copy, Debug, Default)]
pub struct Evidence {
    /// The check after the run. One that fails is a fault of the sandbox, and leaves nothing to decide.
    pub check: Option<PassedCheck>,
    /// Whether it has lately lacked room or memory, for any job.
    pub is_impaired: bool,
    /// Whether a case of any job ran in a borrowed slot, or a file was precompiled beside the slots.
    pub had_borrower: bool,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct PassedCheck {
    /// The wall time that the host needs for one unit of CPU time; 0 unless the check has measured it.
    pub slowdown: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    Count,
    /// Check the sandbox, and decide again with that evidence.
    Check(Check),
    Repeat(Conditions),
}

/// Every check tests the room in the store. All but `Room` also run the known good programs of the job's languages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Check {
    Room,
    Languages,
    /// Also measures the slowdown.
    Speed,
    /// Also tests that a program can have this much memory.
    Memory(u64),
}

/// Further wall time for a job whose host or interactor has proved slow.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ExtraTime {
    slowdown: u32,
    interactor_time: Duration,
}

impl ExtraTime {
    pub fn widen(self, limits: Limits) -> Limits {
        let on_slow_host = (limits.cpu + self.interactor_time) * 2 * self.slowdown + Duration::from_secs(1);
        Limits { wall: on_slow_host.max(limits.wall + self.interactor_time), ..limits }
    }
}

/// `repeated` has the job's earlier runs that did not count. They never affect whether the answer is a check.
pub fn decide(run: &Run, repeated: &[Run]) -> Decision {
    if run.needs_drained_pipes {
        return Decision::Repeat(run.conditions);
    }
    let for_symptom = match (run.symptom, run.evidence.check) {
        (None, _) => None,
        (Some(symptom), None) => return Decision::Check(check_for(symptom, run.conditions)),
        (Some(symptom), Some(check)) => repetition(run, symptom, check, repeated),
    };
    // Neighbours share caches and the memory bus, so they can raise even a program's CPU time.
    let for_borrower = (run.is_time_out && run.evidence.had_borrower).then_some(run.conditions);
    for_symptom.or(for_borrower).map_or(Decision::Count, Decision::Repeat)
}

/// A failure over direct pipes must be repeated, so they need a second chance in reserve. A job spends one at most.
pub fn allows_direct_pipes(repeated: &[Run]) -> bool {
    has_second_chance(repeated) && !repeated.iter().any(|earlier| earlier.needs_drained_pipes)
}

/// The conditions for the job's further steps, once `run` has counted.
pub fn conditions_after(run: &Run, repeated: &[Run], present: Conditions) -> Conditions {
    match repeated.iter().find(|earlier| run.confirms(earlier)) {
        // The program itself is at fault, so its further cases get neither more time nor another placement.
        Some(first) => {
            Conditions { extra_time: ExtraTime::default(), placement: first.conditions.placement, ..present }
        }
        None => present,
    }
}

fn has_second_chance(repeated: &[Run]) -> bool {
    repeated.iter().filter(|earlier| earlier.lacks_sign_of_fault()).count() < SECOND_CHANCES_MAX
}

fn check_for(symptom: Symptom, conditions: Conditions) -> Check {
    match symptom {
        Symptom::WallLimit { .. } => Check::Speed,
        Symptom::Killed { memory } if conditions.is_alone => Check::Memory(memory),
        // Beside neighbours, a further program would only get them killed too.
        Symptom::Killed { .. } => Check::Room,
        Symptom::DialogueCpuLimit | Symptom::MemoryShare | Symptom::EarlyExit | Symptom::SourceError => Check::Room,
        Symptom::Error | Symptom::ShellCode | Symptom::MemoryLimit | Symptom::CutOutput => Check::Languages,
    }
}

/// How the step must run again, although its sandbox has passed the check.
fn repetition(run: &Run, symptom: Symptom, check: PassedCheck, repeated: &[Run]) -> Option<Conditions> {
    let alike: Vec<&Run> = repeated.iter().filter(|earlier| run.confirms(earlier)).collect();
    let same = run.conditions;
    match symptom {
        Symptom::Error | Symptom::SourceError | Symptom::EarlyExit => None,
        Symptom::ShellCode | Symptom::CutOutput => {
            let is_allowed = run.evidence.is_impaired || has_second_chance(repeated);
            (alike.is_empty() && is_allowed).then_some(same)
        }
        Symptom::DialogueCpuLimit => {
            // A time-out beside a borrower is first repeated as it was.
            let is_due = !run.evidence.had_borrower && alike.iter().all(|earlier| earlier.evidence.had_borrower);
            (is_due && has_second_chance(repeated)).then_some(Conditions { placement: same.placement.other(), ..same })
        }
        // Each sandbox has its own page cache.
        Symptom::MemoryLimit => alike.iter().all(|earlier| earlier.sandbox != run.sandbox).then_some(same),
        Symptom::MemoryShare => {
            (!same.has_most_slots).then_some(Conditions { is_alone: true, has_most_slots: true, ..same })
        }
        Symptom::Killed { .. } => (alike.is_empty() || !same.is_alone).then_some(Conditions { is_alone: true, ..same }),
        Symptom::WallLimit { interactor_time } => {
            let given = same.extra_time;
            let had_enough = check.slowdown <= 2 * given.slowdown && interactor_time <= given.interactor_time;
            let is_confirmed = (!alike.is_empty() && had_enough) || alike.len() + 1 >= WALL_LIMITS_MAX;
            let extra_time = ExtraTime {
                slowdown: given.slowdown.max(check.slowdown),
                interactor_time: given.interactor_time.max(interactor_time),
            };
            (!is_confirmed).then_some(Conditions { extra_time, ..same })
        }
    }
}

impl Run {
    /// Whether the same step has failed in the same way again.
    pub fn confirms(&self, earlier: &Run) -> bool {
        let symptoms = self.symptom.zip(earlier.symptom);
        self.step == earlier.step && symptoms.is_some_and(|(own, other)| own.is_same_kind(other))
    }

    /// Whether the same step has run again without the earlier failure. A program that exceeds its memory by more than
    /// before has no symptom, but it hasn't stayed within the limit.
    pub fn refutes(&self, earlier: &Run) -> bool {
        let was_memory = matches!(earlier.symptom, Some(Symptom::MemoryLimit | Symptom::MemoryShare));
        self.step == earlier.step && !self.confirms(earlier) && !(was_memory && self.is_out_of_memory)
    }

    /// Whether the operator should hear of this failure, if its repetition does not confirm it. A program that fails at
    /// random must raise no alert, so that takes more than the program's own behaviour.
    pub fn blames_sandbox(&self) -> bool {
        match self.symptom {
            Some(Symptom::Killed { .. }) => true,
            Some(Symptom::CutOutput) => self.evidence.is_impaired,
            Some(Symptom::WallLimit { interactor_time }) => {
                interactor_time.is_zero() && self.evidence.check.is_some_and(|check| check.slowdown > SLOWDOWN_HARMLESS)
            }
            Some(
                Symptom::Error
                | Symptom::SourceError
                | Symptom::ShellCode
                | Symptom::MemoryLimit
                | Symptom::MemoryShare
                | Symptom::EarlyExit
                | Symptom::DialogueCpuLimit,
            )
            | None => false,
        }
    }

    /// Whether its repetition is better off in another sandbox. For the other symptoms, only this one is known to have
    /// a warm page cache, and room in its store.
    pub fn prefers_other_sandbox(&self) -> bool {
        matches!(self.symptom, Some(Symptom::WallLimit { .. } | Symptom::Killed { .. }))
    }

    fn lacks_sign_of_fault(&self) -> bool {
        match self.symptom {
            Some(Symptom::ShellCode | Symptom::CutOutput) => !self.evidence.is_impaired,
            Some(Symptom::DialogueCpuLimit) => !self.evidence.had_borrower,
            _ => self.needs_drained_pipes,
        }
    }
}
