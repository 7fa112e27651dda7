//! A cache of bounded size that drops what was used least recently, and makes each value only once at a time.

use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;

use tokio::sync::Mutex;

/// No entry counts as smaller, which bounds their number.
pub const ENTRY_BYTES_MIN: u64 = 64 << 10;

pub struct Cache<V> {
    entries: RefCell<Entries<V>>,
    bytes_max: u64,
}

struct Entries<V> {
    by_key: HashMap<String, Entry<V>>,
    keys_by_last_use: BTreeMap<u64, String>,
    /// The sum of all entries.
    bytes: u64,
}

struct Entry<V> {
    value: Rc<Mutex<Option<V>>>,
    bytes: u64,
    last_use: u64,
}

impl<V: Clone> Cache<V> {
    pub fn new(bytes_max: u64) -> Cache<V> {
        Cache { entries: RefCell::new(Entries::new()), bytes_max }
    }

    /// `renew` gets the cached value, if any, and returns that or a new one, with its size. Callers with one key take turns.
    pub async fn get<E>(&self, key: &str, renew: impl AsyncFnOnce(Option<V>) -> Result<(V, u64), E>) -> Result<V, E> {
        let slot = self.entries.borrow_mut().touch(key);
        let mut cached = slot.lock().await;
        let renewed = renew(cached.clone()).await;
        if let Ok((value, bytes)) = &renewed {
            *cached = Some(value.clone());
            let mut entries = self.entries.borrow_mut();
            // A value that can never fit must not push out the others first.
            if *bytes > self.bytes_max {
                entries.remove(key);
            } else {
                entries.resize(key, ENTRY_BYTES_MIN.max(*bytes));
            }
        }
        self.entries.borrow_mut().shrink_to(self.bytes_max);
        renewed.map(|(value, _)| value)
    }

    /// The value, unless it is being renewed. This does not count as a use.
    pub fn peek(&self, key: &str) -> Option<V> {
        self.entries.borrow().by_key.get(key)?.value.try_lock().ok()?.clone()
    }

    /// Counts a use of the key's value, if there is one.
    pub fn note_use(&self, key: &str) {
        let mut entries = self.entries.borrow_mut();
        if entries.by_key.contains_key(key) {
            entries.touch(key);
        }
    }

    pub fn is_renewing(&self, key: &str) -> bool {
        self.entries.borrow().by_key.get(key).is_some_and(|entry| entry.value.try_lock().is_err())
    }

    pub fn bytes(&self) -> u64 {
        self.entries.borrow().bytes
    }

    pub fn clear(&self) {
        *self.entries.borrow_mut() = Entries::new();
    }
}

impl<V> Entries<V> {
    fn new() -> Entries<V> {
        Entries { by_key: HashMap::new(), keys_by_last_use: BTreeMap::new(), bytes: 0 }
    }

    /// Makes the key's entry the newest one, and creates it if it is missing.
    fn touch(&mut self, key: &str) -> Rc<Mutex<Option<V>>> {
        let last_use = self.keys_by_last_use.last_key_value().map_or(0, |(newest, _)| newest + 1);
        if let Some(entry) = self.by_key.get_mut(key) {
            let key = self.keys_by_last_use.remove(&std::mem::replace(&mut entry.last_use, last_use));
            self.keys_by_last_use.extend(key.map(|key| (last_use, key)));
            return Rc::clone(&entry.value);
        }
        let value = Rc::default();
        self.by_key.insert(key.to_owned(), Entry { value: Rc::clone(&value), bytes: ENTRY_BYTES_MIN, last_use });
        self.keys_by_last_use.insert(last_use, key.to_owned());
        self.bytes += ENTRY_BYTES_MIN;
        value
    }

    fn resize(&mut self, key: &str, bytes: u64) {
        if let Some(entry) = self.by_key.get_mut(key) {
            self.bytes = self.bytes - entry.bytes + bytes;
            entry.bytes = bytes;
        }
    }

    fn remove(&mut self, key: &str) -> Option<Entry<V>> {
        let entry = self.by_key.remove(key)?;
        self.keys_by_last_use.remove(&entry.last_use);
        self.bytes -= entry.bytes;
        Some(entry)
    }

    /// A dropped value lives on while a job uses it.
    fn shrink_to(&mut self, bytes_max: u64) {
        while self.bytes > bytes_max
            && let Some((_, oldest)) = self.keys_by_last_use.pop_first()
        {
            self.remove(&oldest);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROOM: u64 = 3 * ENTRY_BYTES_MIN;

    /// Returns the cached keys after the use, oldest first.
    async fn keys_after(cache: &Cache<()>, key: &str, bytes: u64) -> String {
        cache.get(key, async |_| Ok::<_, ()>(((), bytes))).await.unwrap();
        cache.entries.borrow().keys_by_last_use.values().cloned().collect()
    }

    #[tokio::test]
    async fn the_least_recently_used_go_first() {
        let cache = Cache::new(ROOM);
        for (key, bytes, kept) in [
            ("a", 1, "a"),
            ("b", 1, "ab"),
            ("c", 1, "abc"),
            ("a", 1, "bca"),
            ("d", 1, "cad"),
            ("e", ROOM + 1, "cad"),
            ("a", ENTRY_BYTES_MIN + 1, "da"),
            ("f", ROOM, "f"),
        ] {
            assert_eq!(keys_after(&cache, key, bytes).await, kept);
        }
        cache.clear();
        assert_eq!(keys_after(&cache, "g", ROOM).await, "g");
    }
}
