//! Keeps jobs from filling the slots only to wait for the judger's network link.
//!
//! Each direction has a *window*: so many copies of test data may be under way, and so many jobs with large outputs may
//! hold a slot. Further jobs that need the link wait without a slot, and the others pass them. Even when the
//! window for copies is full, a job can go to a sandbox that already has its data.
//!
//! Outputs don't count if a checker or interactor reads them, and neither do files that a request lists individually.
//!
//! A window halves every 4 seconds while transfers are waiting for a turn, and doubles otherwise. If a job is still
//! waiting for its input when a sandbox with that data becomes free, the job moves there.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::window::Window;
use super::{Caches, DataSample, JobNumber, Overload};
use crate::sandbox::LOCAL;

/// The smallest windows. They keep a link of 1 Gbit/s busy, although jobs also compile and run.
pub(super) const COPIES_MIN: usize = 16;
pub(super) const PRINTERS_MIN: usize = 64;

/// The directions in which transfers wait for a turn.
#[derive(Clone, Copy, Default)]
pub struct FullLink {
    pub to_sandboxes: bool,
    pub from_sandboxes: bool,
}

pub(super) struct Link {
    /// The sandboxes that are getting each test data.
    copies: BTreeMap<DataSample, BTreeSet<String>>,
    copy_count: usize,
    copy_window: Window,
    /// The jobs with large outputs that hold a slot.
    printers: BTreeSet<JobNumber>,
    printer_window: Window,
}

impl Default for Link {
    fn default() -> Link {
        Link {
            copies: BTreeMap::new(),
            copy_count: 0,
            copy_window: Window::new(COPIES_MIN),
            printers: BTreeSet::new(),
            printer_window: Window::new(PRINTERS_MIN),
        }
    }
}

impl Link {
    /// Adapts the windows to the jobs that were last [added](Self::add). A lagging judger cannot fill the link, so it
    /// must not take that for room.
    pub fn advance(&mut self, time: Duration, Overload { link, is_lagging }: Overload) {
        for (window, is_full, in_use) in [
            (&mut self.copy_window, link.to_sandboxes, self.copy_count),
            (&mut self.printer_window, link.from_sandboxes, self.printers.len()),
        ] {
            window.forget_unused_room(in_use);
            window.advance(time, is_full || is_lagging, in_use);
        }
    }

    pub fn forget_jobs(&mut self) {
        self.copies.clear();
        self.copy_count = 0;
        self.printers.clear();
    }

    /// Counts a job that has a slot in this sandbox.
    pub fn add(&mut self, number: JobNumber, data: &DataSample, sandbox: &str, lacks_data: bool) {
        if sandbox == LOCAL {
            return;
        }
        if data.has_large_outputs {
            self.printers.insert(number);
        }
        if lacks_data && !self.is_arriving(data, sandbox) {
            self.copies.entry(data.clone()).or_default().insert(sandbox.to_owned());
            self.copy_count += 1;
        }
    }

    pub fn is_arriving(&self, data: &DataSample, sandbox: &str) -> bool {
        self.copies.get(data).is_some_and(|sandboxes| sandboxes.contains(sandbox))
    }

    /// Whether the windows have room for the job in this sandbox.
    pub fn admits(&self, number: JobNumber, data: &DataSample, sandbox: &str, caches: &dyn Caches) -> bool {
        let may_print = || self.printer_window.has_room(self.printers.len()) || self.printers.contains(&number);
        let may_copy = self.copy_window.has_room(self.copy_count);
        sandbox == LOCAL
            || ((!data.has_large_outputs || may_print())
                && (may_copy || self.is_arriving(data, sandbox) || data.is_in(sandbox, caches)))
    }
}
