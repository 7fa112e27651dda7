//! The ways in which the local sandbox can keep a program from the rest of the machine.

use std::fmt;
use std::path::Path;

use clap::ValueEnum;

use super::restriction;

/// How the local sandbox isolates programs. The limits and their measurement are the same for all.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Isolation {
    /// Needs bubblewrap and user namespaces
    Bubblewrap,
    /// Landlock with seccomp; needs Linux 5.13
    Landlock,
    /// Resource limits only: a program can do whatever the judger's user can
    None,
}

impl Isolation {
    /// What the judger tries unless it is told otherwise, the best first.
    pub const DEFAULT: &[Isolation] = &[Isolation::Bubblewrap, Isolation::Landlock];
    /// For the demo and the tests, which must run on any kernel.
    pub const ANY: &[Isolation] = &[Isolation::Bubblewrap, Isolation::Landlock, Isolation::None];

    /// What this isolation cannot prevent on the running kernel, as sentences for the operator.
    pub fn gaps(self) -> Vec<&'static str> {
        let mut gaps = match self {
            Isolation::Bubblewrap => vec!["A program can make any system call, and so exploit a flaw of the kernel."],
            Isolation::Landlock => restriction::landlock_gaps(),
            Isolation::None => {
                vec!["A program can read and change this user's files, use the network, and end this user's processes."]
            }
        };
        gaps.push("A program can fill the disk, and for a moment take more memory or processes than it may.");
        if !Path::new("/proc/thread-self/children").exists() {
            gaps.push(
                "A program's child processes can take any memory, because this kernel lacks CONFIG_PROC_CHILDREN.",
            );
        }
        gaps
    }
}

impl fmt::Display for Isolation {
    /// The word that `--isolation` takes.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.to_possible_value().ok_or(fmt::Error)?.get_name())
    }
}
