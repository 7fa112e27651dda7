//! Slots for uploads of problems, and for gradings. Each takes a thread and room for temporary files.

use std::sync::{Arc, Mutex, Weak};

use super::{count_hit, lock};

const PER_REPLICA: usize = 4;
const PER_TENANT: usize = 2;

/// The slots of one replica, each with its tenant.
#[derive(Default)]
pub struct Slots(Mutex<Vec<Weak<String>>>);

impl Slots {
    /// A slot that is held until it is dropped, unless the tenant or the replica has none left.
    pub fn take(&self, tenant: &str) -> Option<Arc<String>> {
        let mut taken = lock(&self.0);
        taken.retain(|slot| slot.strong_count() > 0);
        let own = taken.iter().filter_map(Weak::upgrade).filter(|holder| holder.as_str() == tenant).count();
        if own >= PER_TENANT || taken.len() >= PER_REPLICA {
            count_hit("uploads");
            return None;
        }
        let slot = Arc::new(tenant.to_owned());
        taken.push(Arc::downgrade(&slot));
        Some(slot)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tenant_gets_half_of_the_slots_and_a_dropped_one_is_free() {
        let slots = Slots::default();
        let mut held = ["a", "a", "a", "b", "c", "d"].map(|tenant| slots.take(tenant));
        assert_eq!(held.each_ref().map(Option::is_some), [true, true, false, true, true, false]);
        held[0] = None;
        assert!(slots.take("a").is_some());
    }
}
