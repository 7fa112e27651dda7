//! The ways in which the local sandbox can keep a program from the rest of the machine.

use std::fmt;

use clap::ValueEnum;

/// How the local sandbox isolates programs. The limits and their measurement are the same for all.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Isolation {
    /// Requires bubblewrap and user namespaces
    Bubblewrap,
    /// Uses Landlock and seccomp, and requires Linux 5.13 or later
    Landlock,
    /// Applies only resource limits, so a program can do anything that the judger's user can
    None,
}

impl Isolation {
    /// What the judger tries unless it is told otherwise, the best first.
    pub const DEFAULT: &[Isolation] = &[Isolation::Bubblewrap, Isolation::Landlock];
    /// For the demo and the tests, which must run on any kernel.
    pub const ANY: &[Isolation] = &[Isolation::Bubblewrap, Isolation::Landlock, Isolation::None];
}

impl fmt::Display for Isolation {
    /// The word that `--isolation` takes.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.to_possible_value().ok_or(fmt::Error)?.get_name())
    }
}
