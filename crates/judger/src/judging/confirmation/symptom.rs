//! What about a failed run the installation could have caused.

use std::time::Duration;

use crate::sandbox::{CANNOT_EXECUTE, End, Outcome};

/// A full store cuts a file at the end of a block, and the blocks of all common file systems are multiples of this.
const BLOCK_BYTES: u64 = 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Symptom {
    /// A compile error, a crash or a checker's error code: the compiler or interpreter may be broken.
    Error,
    /// A compile error that a broken compiler can't explain. A full store may still have cut the source.
    SourceError,
    /// The host may have stalled, or be overloaded. Or the program waited for a busy interactor with this CPU limit.
    WallLimit { interactor_time: Duration },
    /// The program was killed while it used this much, below its limit. The host may be short of memory.
    Killed { memory: u64 },
    /// Exit code 137, by which a shell reports a killed child, or 126 for a file that go-judge still had open.
    /// Any program can exit so.
    ShellCode,
    /// The peak is just over the limit, and may include files that were not yet in the page cache.
    MemoryLimit,
    /// A process has exceeded its share of the memory, which is lower than its limit.
    MemoryShare,
    /// A process ended while the manager was waiting. A rerun has already confirmed that.
    EarlyExit,
    /// A full store may have cut the output, or the message of a checker. Any program can print such an output.
    CutOutput,
    /// The program of a dialogue has used up its CPU time, which depends on the [`Placement`](super::Placement). Any
    /// program can do that.
    DialogueCpuLimit,
}

impl Symptom {
    /// `None` if the command ended well, or if only the program can have caused its end.
    pub fn of_end(outcome: &Outcome) -> Option<Symptom> {
        let limit = outcome.limits.memory;
        let killed = Symptom::Killed { memory: outcome.memory };
        match outcome.end {
            End::Exited(0) | End::CpuLimit | End::OutputLimit => None,
            end @ End::Exited(_) if end.is_kill() => Some(Symptom::ShellCode),
            CANNOT_EXECUTE => Some(Symptom::ShellCode),
            end if end.is_kill() => Some(killed),
            End::Exited(_) | End::Signalled(_) => Some(Symptom::Error),
            End::WallLimit => Some(Symptom::WallLimit { interactor_time: Duration::ZERO }),
            End::MemoryLimit if outcome.memory < limit - limit / 10 => Some(killed),
            End::MemoryLimit => (outcome.memory <= limit + limit / 10).then_some(Symptom::MemoryLimit),
        }
    }

    /// For a rejected output of this size.
    pub fn of_size(bytes: u64) -> Option<Symptom> {
        bytes.is_multiple_of(BLOCK_BYTES).then_some(Symptom::CutOutput)
    }

    /// Whether the fault may be over by the time that the sandbox is checked.
    pub fn is_transient(self) -> bool {
        !matches!(self, Symptom::Error | Symptom::SourceError)
    }

    /// Of two symptoms, the one that needs more to be confirmed.
    pub fn stronger(first: Option<Symptom>, second: Option<Symptom>) -> Option<Symptom> {
        first.filter(|symptom| symptom.is_transient()).or(second).or(first)
    }

    pub fn is_same_kind(self, other: Symptom) -> bool {
        std::mem::discriminant(&self) == std::mem::discriminant(&other)
    }

    /// What follows "a program" in a sentence.
    pub fn description(self) -> &'static str {
        match self {
            Symptom::Error | Symptom::SourceError => "failed",
            Symptom::WallLimit { .. } => "reached its wall limit",
            Symptom::Killed { .. } => "was killed below its memory limit",
            Symptom::ShellCode => "exited with code 126 or 137",
            Symptom::MemoryLimit => "just exceeded its memory limit",
            Symptom::MemoryShare => "exceeded its share of a slot's memory",
            Symptom::EarlyExit => "left its manager waiting",
            Symptom::CutOutput => "lost a part of its output",
            Symptom::DialogueCpuLimit => "exceeded its time limit in a dialogue",
        }
    }
}
