//! A cache of bounded size that drops what was used least recently, and makes each value only once at a time.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;

use tokio::sync::Mutex;

/// No entry counts as smaller, which bounds their number.
pub const ENTRY_BYTES_MIN: u64 = 64 << 10;

pub struct Cache<V> {
    entries: RefCell<HashMap<String, Entry<V>>>,
    bytes_max: u64,
    uses: Cell<u64>,
}

struct Entry<V> {
    value: Rc<Mutex<Option<V>>>,
    bytes: u64,
    last_use: u64,
}

impl<V: Clone> Cache<V> {
    pub fn new(bytes_max: u64) -> Cache<V> {
        Cache { entries: RefCell::default(), bytes_max, uses: Cell::new(0) }
    }

    /// `renew` gets the cached value, if any, and returns that or a new one, with its size. Callers with one key take turns.
    pub async fn get<E>(&self, key: &str, renew: impl AsyncFnOnce(Option<V>) -> Result<(V, u64), E>) -> Result<V, E> {
        let slot = self.touch(key);
        let mut cached = slot.lock().await;
        let renewed = renew(cached.clone()).await;
        if let Ok((value, bytes)) = &renewed {
            *cached = Some(value.clone());
            if let Some(entry) = self.entries.borrow_mut().get_mut(key) {
                entry.bytes = ENTRY_BYTES_MIN.max(*bytes);
            }
        }
        self.shrink();
        renewed.map(|(value, _)| value)
    }

    pub fn clear(&self) {
        self.entries.borrow_mut().clear();
    }

    fn touch(&self, key: &str) -> Rc<Mutex<Option<V>>> {
        self.uses.set(self.uses.get() + 1);
        let mut entries = self.entries.borrow_mut();
        let empty = || Entry { value: Rc::default(), bytes: ENTRY_BYTES_MIN, last_use: 0 };
        let entry = entries.entry(key.to_owned()).or_insert_with(empty);
        entry.last_use = self.uses.get();
        Rc::clone(&entry.value)
    }

    /// A dropped value lives on while a job uses it.
    fn shrink(&self) {
        let mut entries = self.entries.borrow_mut();
        let mut bytes: u64 = entries.values().map(|entry| entry.bytes).sum();
        while bytes > self.bytes_max {
            // A value that can never fit must not push out the others first.
            let first = entries.iter().min_by_key(|(_, entry)| (entry.bytes <= self.bytes_max, entry.last_use));
            let Some(key) = first.map(|(key, _)| key.clone()) else { break };
            bytes -= entries.remove(&key).map_or(0, |entry| entry.bytes);
        }
    }
}
