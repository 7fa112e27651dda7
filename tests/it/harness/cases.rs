//! Runs several functions on one set-up, because the start of a service costs more than most of them.

use std::panic::AssertUnwindSafe;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;

/// An async function that leaves no work behind, and needs nothing that another case has done.
pub trait Case<Setup> {
    fn name(&self) -> &'static str;
    fn run<'a>(&'a self, setup: &'a Setup) -> LocalBoxFuture<'a, ()>;
}

impl<Setup, Function: AsyncFn(&Setup)> Case<Setup> for Function {
    fn name(&self) -> &'static str {
        std::any::type_name::<Function>()
    }

    fn run<'a>(&'a self, setup: &'a Setup) -> LocalBoxFuture<'a, ()> {
        Box::pin(self(setup))
    }
}

/// Runs the cases one after another, and then fails with the names of those that have failed.
/// You can only select the test as a whole, not one of its cases.
pub async fn run_cases<Setup>(setup: &Setup, cases: &[&dyn Case<Setup>]) {
    let mut failed = Vec::new();
    for case in cases {
        if AssertUnwindSafe(case.run(setup)).catch_unwind().await.is_err() {
            failed.push(case.name());
        }
    }
    assert!(failed.is_empty(), "these cases have failed: {}", failed.join(", "));
}
