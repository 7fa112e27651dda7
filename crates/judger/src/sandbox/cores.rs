//! Chooses the core for both sides of a dialogue.
//!
//! On two cores, each message must wake the other core. That can triple the CPU time that the program is charged.

use std::sync::Arc;

use uuid::Uuid;

/// The cores of one sandbox. A dialogue holds a clone of its core, so the count of references is that core's load.
#[derive(Clone, Default)]
pub struct Cores(Arc<[Core]>);

/// The number of a core.
pub type Core = Arc<usize>;

impl Cores {
    pub fn new(numbers: impl IntoIterator<Item = usize>) -> Cores {
        Cores(numbers.into_iter().map(Arc::new).collect())
    }

    /// An allowed core with the fewest dialogues. Among those the choice is random, because several sandboxes may share
    /// a host.
    pub fn take(&self, is_allowed: impl Fn(usize) -> bool) -> Option<Core> {
        let allowed: Vec<&Core> = self.0.iter().filter(|core| is_allowed(***core)).collect();
        let first = Uuid::new_v4().as_fields().0 as usize % allowed.len().max(1);
        let (before, rest) = allowed.split_at(first);
        rest.iter().chain(before).copied().min_by_key(|core| Arc::strong_count(core)).cloned()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn an_idle_core_comes_first() {
        let cores = Cores::new(10..30);
        let mut taken: Vec<Core> = (0..20).filter_map(|_| cores.take(|_| true)).collect();
        assert_eq!(BTreeSet::from_iter(&taken).len(), 20);
        let freed = *taken.remove(7);
        taken.extend(cores.take(|_| true));
        assert_eq!(*taken[19], freed);
        // Beyond the number of cores, dialogues share them.
        assert!(cores.take(|_| true).is_some());
        assert_eq!(Cores::default().take(|_| true), None);
    }

    #[test]
    fn only_allowed_cores_are_taken() {
        let cores = Cores::new(0..4);
        let taken: Vec<Core> = (0..3).filter_map(|_| cores.take(|core| core == 2)).collect();
        assert_eq!(taken, [2, 2, 2].map(Arc::new));
        assert_eq!(cores.take(|_| false), None);
    }
}
