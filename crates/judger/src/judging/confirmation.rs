//! Confirms a failure that the installation could have caused, before it counts.
//!
//! A lasting fault shows in a known good program, so one runs after every doubtful failure. A passing fault does not, so
//! a failure that it could explain must also happen a second time.

use std::time::Duration;

use super::cases::ERROR_OUTPUT_BYTES;
use super::{Judging, Stop};
use crate::job::Role;
use crate::metrics::Counter;
use crate::sandbox::{End, Limits, Outcome};

/// The most runs of one step. The third is only for a host that has become much slower since the first.
const RUNS_MAX: u32 = 3;
/// A full store cuts a file at the end of a block, and the blocks of all common file systems are multiples of this.
const BLOCK_BYTES: u64 = 1024;
/// The room that a store must have left after a run. It exceeds the messages, which the sandbox has deleted by then.
const ROOM_AFTER_RUN: usize = 3 * ERROR_OUTPUT_BYTES;
/// The same after a compiler, which deletes a program that it could not write.
const ROOM_AFTER_COMPILER: usize = 4 << 20;

/// How the installation could have caused a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// A compile error or a crash: the compiler or interpreter may be broken.
    Toolchain,
    /// The host may have stalled, or be overloaded. Or the program waited for a busy interactor, which has this CPU limit.
    WallLimit { interactor_time: Duration },
    /// The program was killed while it used this much, below its limit. The host may be short of memory.
    Killed { memory: u64 },
    /// The peak is just over the limit, and may include files that were not yet in the page cache.
    MemoryLimit,
    /// A full store may have cut the output, or the message of a checker.
    CutOutput,
}

impl Doubt {
    /// `None` if the command ended well, or if only the program can have caused its end.
    pub fn of_end(outcome: &Outcome) -> Option<Doubt> {
        let limit = outcome.limits.memory;
        match outcome.end {
            end if end.is_kill() => Some(Doubt::Killed { memory: outcome.memory }),
            End::Exited(0) | End::CpuLimit | End::OutputLimit => None,
            End::Exited(_) | End::Signalled(_) => Some(Doubt::Toolchain),
            End::WallLimit => Some(Doubt::WallLimit { interactor_time: Duration::ZERO }),
            End::MemoryLimit if outcome.memory < limit - limit / 10 => Some(Doubt::Killed { memory: outcome.memory }),
            End::MemoryLimit => (outcome.memory <= limit + limit / 10).then_some(Doubt::MemoryLimit),
        }
    }

    /// For a rejected output of this size.
    pub fn of_size(bytes: u64) -> Option<Doubt> {
        bytes.is_multiple_of(BLOCK_BYTES).then_some(Doubt::CutOutput)
    }

    /// Whether the fault may be over by the time that the known good program runs.
    pub fn may_pass(self) -> bool {
        self != Doubt::Toolchain
    }

    /// Of two doubts, the one that needs more to be confirmed.
    pub fn stronger(first: Option<Doubt>, second: Option<Doubt>) -> Option<Doubt> {
        first.filter(|doubt| doubt.may_pass()).or(second).or(first)
    }

    fn description(self) -> &'static str {
        match self {
            Doubt::Toolchain => "failed",
            Doubt::WallLimit { .. } => "reached its wall limit",
            Doubt::Killed { .. } => "was killed below its memory limit",
            Doubt::MemoryLimit => "just exceeded its memory limit",
            Doubt::CutOutput => "lost a part of its output",
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Step {
    Compile(Role),
    Case(usize),
}

/// Further wall time for a job whose host or interactor has proved slow.
#[derive(Clone, Copy, Default)]
pub struct Allowance {
    /// The wall time that the host needs for one unit of CPU time.
    slowdown: u32,
    interactor_time: Duration,
}

impl Allowance {
    pub fn widen(self, limits: Limits) -> Limits {
        let on_slow_host = (limits.cpu + self.interactor_time) * 2 * self.slowdown + Duration::from_secs(1);
        Limits { wall: on_slow_host.max(limits.wall + self.interactor_time), ..limits }
    }
}

/// What a job remembers between a doubtful run and its repetition.
#[derive(Default)]
pub struct Doubts {
    open: Vec<OpenDoubt>,
    pub allowance: Allowance,
    /// Whether the current step must have its sandbox to itself, because neighbours may have taken its memory or room.
    pub runs_alone: bool,
    /// Whether its sandbox lends no slots for the rest of this job, because parallel cases may have made one fail.
    pub runs_one_by_one: bool,
}

/// A failed run that has not been confirmed yet.
struct OpenDoubt {
    step: Step,
    doubt: Doubt,
    sandbox: String,
}

impl Judging<'_> {
    /// The caller still holds the step's output, so a store that this output has filled is still full.
    pub(super) async fn rule_out_lasting_fault(&self, step: Step, doubt: Option<Doubt>) -> Result<(), Stop> {
        let Some(doubt) = doubt else { return Ok(()) };
        let checked = self.check_sandbox(step, doubt).await;
        checked.inspect_err(|_| Counter::UnconfirmedFailures.count(&self.runner.name))
    }

    /// Returns `Ok` if the result of this step counts. A lasting fault must have been ruled out.
    pub(super) async fn confirm(&self, step: Step, doubt: Option<Doubt>) -> Result<(), Stop> {
        if let Some(doubt) = doubt.filter(|doubt| doubt.may_pass()) {
            self.rule_out_passing_fault(step, doubt).await?;
        }
        let doubts = &mut self.progress.borrow_mut().doubts;
        for open in doubts.open.extract_if(.., |open| open.step == step) {
            let was_interactor =
                matches!(open.doubt, Doubt::WallLimit { interactor_time } if !interactor_time.is_zero());
            if doubt.is_some_and(|doubt| is_same_kind(doubt, open.doubt)) {
                // The program itself is at fault, so its further cases get no more time.
                doubts.allowance = Allowance::default();
            } else if !was_interactor {
                Counter::UnconfirmedFailures.count(&open.sandbox);
                log::warn!(
                    "a program {} in sandbox {}, but not when it ran again. Check the load, memory and disk of that host",
                    open.doubt.description(),
                    open.sandbox
                );
            }
        }
        Ok(())
    }

    async fn check_sandbox(&self, step: Step, doubt: Doubt) -> Result<(), Stop> {
        let is_compiler = matches!(step, Step::Compile(_));
        self.runner.check_room(if is_compiler { ROOM_AFTER_COMPILER } else { ROOM_AFTER_RUN }).await?;
        if let Doubt::Killed { memory } = doubt {
            // Beside neighbours, a further program would only get them killed too.
            if !self.progress.borrow().doubts.runs_alone {
                return Ok(());
            }
            self.runner.check_memory(memory).await?;
        }
        for program in self.job.programs().filter(|program| !is_compiler || step == Step::Compile(program.role)) {
            let language = &program.recipe.language;
            if let Err(reason) = self.runner.run_known_good(language, is_compiler).await? {
                return Err(Stop::Language { language: language.name.clone(), reason });
            }
        }
        Ok(())
    }

    async fn rule_out_passing_fault(&self, step: Step, doubt: Doubt) -> Result<(), Stop> {
        let mut needed = Allowance::default();
        if let Doubt::WallLimit { interactor_time } = doubt {
            needed = Allowance { slowdown: self.runner.measure_slowdown().await?, interactor_time };
        }
        let doubts = &mut self.progress.borrow_mut().doubts;
        let is_earlier_run = |open: &&OpenDoubt| open.step == step && is_same_kind(open.doubt, doubt);
        let runs = 1 + doubts.open.iter().filter(is_earlier_run).count() as u32;
        let given = doubts.allowance;
        let had_enough_time = needed.slowdown <= 2 * given.slowdown && needed.interactor_time <= given.interactor_time;
        if (runs > 1 && had_enough_time) || runs >= RUNS_MAX {
            return Ok(());
        }
        doubts.open.push(OpenDoubt { step, doubt, sandbox: self.runner.name.clone() });
        doubts.allowance = Allowance {
            slowdown: given.slowdown.max(needed.slowdown),
            interactor_time: given.interactor_time.max(needed.interactor_time),
        };
        doubts.runs_alone |= matches!(doubt, Doubt::Killed { .. });
        // Only this sandbox is known to have a warm page cache, and room in its store.
        Err(Stop::Repeat { prefers_other_sandbox: !matches!(doubt, Doubt::MemoryLimit | Doubt::CutOutput) })
    }
}

fn is_same_kind(one: Doubt, other: Doubt) -> bool {
    std::mem::discriminant(&one) == std::mem::discriminant(&other)
}
