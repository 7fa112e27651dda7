//! Runs several functions on one set-up, because a judger's start costs more than most of them.

use std::panic::{AssertUnwindSafe, catch_unwind};

/// A function that leaves no job behind, and needs nothing that another case has done.
pub trait Case<Setup> {
    fn name(&self) -> &'static str;
    fn run(&self, setup: &Setup);
}

impl<Setup, Function: Fn(&Setup)> Case<Setup> for Function {
    fn name(&self) -> &'static str {
        std::any::type_name::<Function>()
    }

    fn run(&self, setup: &Setup) {
        self(setup);
    }
}

/// Runs every case, and then fails with the names of those that have failed.
#[track_caller]
pub fn run_cases<Setup>(setup: &Setup, cases: &[&dyn Case<Setup>]) {
    let failed = cases.iter().filter(|case| catch_unwind(AssertUnwindSafe(|| case.run(setup))).is_err());
    let names: Vec<&str> = failed.map(|case| case.name()).collect();
    assert!(names.is_empty(), "these cases have failed: {}", names.join(", "));
}
