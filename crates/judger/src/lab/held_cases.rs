//! Cases that the stand-in does not run, but holds until a test ends them. A test can so count turns instead of time.

use std::sync::{Mutex, MutexGuard, PoisonError};

use tokio::sync::oneshot;

/// The cases of a `plaintext` submission are held if its source is this prefix and a name.
pub const HELD_PREFIX: &str = "held ";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HeldEnd {
    /// The program prints `ok`.
    Passes,
    TimesOut,
}

type HeldCase = (String, oneshot::Sender<HeldEnd>);

#[derive(Default)]
pub struct HeldCases(Mutex<Vec<HeldCase>>);

impl HeldCases {
    /// The names of the cases that run now, oldest first.
    pub fn names(&self) -> Vec<String> {
        self.running().iter().map(|(name, _)| name.clone()).collect()
    }

    /// Does nothing if the judger has interrupted that case.
    pub fn end(&self, name: &str, end: HeldEnd) {
        let case = self.running().extract_if(.., |(own, _)| own == name).next();
        if let Some((_, sender)) = case {
            sender.send(end).unwrap_or_default();
        }
    }

    pub(super) fn hold(&self, name: &str) -> oneshot::Receiver<HeldEnd> {
        let (sender, receiver) = oneshot::channel();
        self.running().push((name.to_owned(), sender));
        receiver
    }

    fn running(&self) -> MutexGuard<'_, Vec<HeldCase>> {
        let mut cases = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        cases.retain(|(_, sender)| !sender.is_closed());
        cases
    }
}
