//! The slots of a sandbox that no job has. Running jobs borrow them for further cases.

use tokio::sync::watch;

#[derive(Default)]
pub struct IdleSlots {
    counts: watch::Sender<Counts>,
}

#[derive(Default)]
struct Counts {
    idle: usize,
    /// Exceeds `idle` from the moment that a new job takes a slot until a borrower has woken up.
    borrowed: usize,
    /// Nothing is lent while a [`Veto`] exists.
    vetoes: usize,
}

impl IdleSlots {
    /// JobScheduler calls this whenever jobs have begun or ended.
    pub fn set(&self, idle: usize) {
        self.counts.send_if_modified(|counts| std::mem::replace(&mut counts.idle, idle) != idle);
    }

    pub(super) fn empty_loan(&self) -> Loan<'_> {
        Loan { counts: &self.counts, changes: self.counts.subscribe(), slots: 0 }
    }

    pub(super) fn is_any_borrowed(&self) -> bool {
        self.counts.borrow().borrowed > 0
    }

    pub(super) fn veto(&self) -> Veto<'_> {
        self.counts.send_modify(|counts| counts.vetoes += 1);
        Veto { counts: &self.counts }
    }
}

/// Makes all jobs of the sandbox return their borrowed slots, until it is dropped.
pub struct Veto<'a> {
    counts: &'a watch::Sender<Counts>,
}

impl Drop for Veto<'_> {
    fn drop(&mut self) {
        self.counts.send_modify(|counts| counts.vetoes -= 1);
    }
}

/// The slots that one job has borrowed. Dropping it returns them.
pub struct Loan<'a> {
    counts: &'a watch::Sender<Counts>,
    changes: watch::Receiver<Counts>,
    slots: usize,
}

impl Loan<'_> {
    /// Borrows or returns slots. The result is how many the job has now, which may be fewer than before.
    pub fn resize(&mut self, wanted: usize) -> usize {
        self.counts.send_if_modified(|counts| {
            let by_others = counts.borrowed - self.slots;
            let available = if counts.vetoes > 0 { 0 } else { counts.idle.saturating_sub(by_others) };
            let granted = wanted.min(available);
            counts.borrowed = by_others + granted;
            std::mem::replace(&mut self.slots, granted) != granted
        });
        self.changes.mark_unchanged();
        self.slots
    }

    /// Waits until [`resize`](Self::resize) may give another result.
    pub async fn changed(&mut self) {
        self.changes.changed().await.unwrap_or(());
    }
}

impl Drop for Loan<'_> {
    fn drop(&mut self) {
        self.resize(0);
    }
}
