//! Checks that this machine has what the drills need, so that a long run does not fail halfway for a missing program.

use std::collections::BTreeSet;

use anyhow::ensure;

use super::catalogue::{Drill, Kind};
use super::webhooks;
use crate::stores::{postgres_directory, program_in_path, redis_program};

/// Fails with a list of everything that is missing for these drills.
pub(super) fn check(drills: &[&Drill]) -> anyhow::Result<()> {
    let missing: BTreeSet<String> = drills.iter().flat_map(|drill| drill.missing_software()).collect();
    ensure!(
        missing.is_empty(),
        "no drill was started, because software is missing:\n  {}\n\
         Install it, or name only drills that do not need it; `drill list` shows what each one is missing",
        Vec::from_iter(missing).join("\n  ")
    );
    Ok(())
}

impl Drill {
    /// The software that this machine lacks for the drill. Each message says how to get it.
    pub fn missing_software(&self) -> Vec<String> {
        let mut missing = Vec::new();
        missing.extend(postgres_directory().err().map(|error| error.to_string()));
        missing.extend(redis_program().err().map(|error| error.to_string()));
        missing.extend(missing_program("setpriv", "util-linux"));
        match self.kind {
            Kind::Webhooks => {
                missing.extend(missing_program("mariadbd", "mariadb-server-core"));
                missing.extend(webhooks::python().err().map(|error| error.to_string()));
            }
            Kind::RealPrograms | Kind::Standby | Kind::Links => {
                missing.extend(missing_program("gcc", "gcc"));
                missing.extend(missing_program("python3", "python3"));
                missing.extend(super::real_programs::check_sandbox().err().map(|error| error.to_string()));
            }
            _ => {}
        }
        missing
    }
}

fn missing_program(program: &'static str, package: &'static str) -> Option<String> {
    program_in_path(program, package).err().map(|error| error.to_string())
}
