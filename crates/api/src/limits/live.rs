//! Slots for dashboard pages with live updates. Each costs the queries of its page every two seconds.

use std::sync::{Arc, Mutex, Weak};

use super::{count_hit, lock};
use crate::Caller;

/// A tenant has twice the slots of a token, and at least this many. A replica has twice those of a tenant.
const PER_TENANT_MIN: usize = 64;

/// The slots of one replica.
pub struct LivePageSlots {
    per_token: usize,
    taken: Mutex<Vec<Weak<Caller>>>,
}

/// A slot, held until it is dropped.
pub type LiveSlot = Arc<Caller>;

impl LivePageSlots {
    /// All slots are free.
    pub fn new(per_token: usize) -> LivePageSlots {
        LivePageSlots { per_token, taken: Mutex::default() }
    }

    /// A slot, unless the token, its tenant or the replica has none left.
    pub fn take(&self, caller: Caller) -> Option<LiveSlot> {
        let mut taken = lock(&self.taken);
        taken.retain(|place| place.strong_count() > 0);
        let holders = || taken.iter().filter_map(Weak::upgrade);
        let per_tenant = PER_TENANT_MIN.max(2 * self.per_token);
        if holders().filter(|holder| holder.name == caller.name).count() >= self.per_token
            || holders().filter(|holder| holder.tenant == caller.tenant).count() >= per_tenant
            || taken.len() >= 2 * per_tenant
        {
            count_hit("live_pages");
            return None;
        }
        let place = Arc::new(caller);
        taken.push(Arc::downgrade(&place));
        Some(place)
    }
}
