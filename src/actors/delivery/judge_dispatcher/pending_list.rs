//! What the dispatcher knows of its pending list in Redis: the entries that it has read and not yet acknowledged.

use std::collections::HashMap;

use judge_relay_stream::Entry;

#[derive(Debug)]
pub(super) struct PendingList {
    /// The entries that batches hold, by stream key and id.
    held: HashMap<(String, String), Held>,
    reread: Reread,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Held {
    InFlight,
    Acked,
}

/// The search for entries that no batch holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reread {
    NotNeeded,
    Requested,
    /// It is needed until it finds nothing: its pass may be dropped at any await.
    Begun,
}

fn key_of(entry: &Entry) -> (String, String) {
    (entry.key.clone(), entry.id.clone())
}

impl PendingList {
    /// The dispatcher may have left entries when it crashed.
    pub(super) fn at_start() -> PendingList {
        PendingList { held: HashMap::new(), reread: Reread::Requested }
    }

    /// Gives the entry to a batch, unless another holds it. Returns whether it did.
    pub(super) fn hold(&mut self, entry: &Entry) -> bool {
        let is_free = !self.is_held(entry);
        if is_free {
            self.held.insert(key_of(entry), Held::InFlight);
        }
        is_free
    }

    pub(super) fn is_held(&self, entry: &Entry) -> bool {
        self.held.contains_key(&key_of(entry))
    }

    pub(super) fn is_in_flight(&self, entry: &Entry) -> bool {
        self.held.get(&key_of(entry)) == Some(&Held::InFlight)
    }

    pub(super) fn note_acked(&mut self, entry: &Entry) {
        self.held.insert(key_of(entry), Held::Acked);
    }

    /// Takes the entry from its batch, which has ended.
    pub(super) fn release(&mut self, entry: &Entry) {
        if self.held.remove(&key_of(entry)) == Some(Held::InFlight) {
            self.request_reread();
        }
    }

    /// Whether the list must be read again. An entry that is left from now on asks for a further reread.
    pub(super) fn begin_reread(&mut self) -> bool {
        if self.reread == Reread::Requested {
            self.reread = Reread::Begun;
        }
        self.reread == Reread::Begun
    }

    /// Notes that the reread has found nothing.
    pub(super) fn end_reread(&mut self) {
        if self.reread == Reread::Begun {
            self.reread = Reread::NotNeeded;
        }
    }

    pub(super) fn request_reread(&mut self) {
        self.reread = Reread::Requested;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(id: &str) -> Entry {
        Entry { key: "lane".to_owned(), id: id.to_owned(), fields: Vec::new() }
    }

    #[test]
    fn one_batch_holds_an_entry() {
        let mut list = PendingList::at_start();
        assert!(list.hold(&entry("1-0")));
        assert!(!list.hold(&entry("1-0")));
        list.note_acked(&entry("1-0"));
        assert!(!list.hold(&entry("1-0")));
    }

    #[test]
    fn only_a_left_entry_needs_a_reread() {
        let mut list = PendingList::at_start();
        list.hold(&entry("1-0"));
        list.hold(&entry("2-0"));
        assert!(list.begin_reread());
        list.note_acked(&entry("1-0"));
        list.release(&entry("1-0"));
        list.end_reread();
        assert!(!list.begin_reread());
        list.release(&entry("2-0"));
        assert!(list.begin_reread());
        assert!(list.hold(&entry("2-0")));
    }

    #[test]
    fn a_dropped_reread_is_repeated() {
        let mut list = PendingList::at_start();
        assert!(list.begin_reread());
        assert!(list.begin_reread());
    }

    #[test]
    fn an_entry_left_during_a_reread_needs_another() {
        let mut list = PendingList::at_start();
        list.hold(&entry("1-0"));
        assert!(list.begin_reread());
        list.release(&entry("1-0"));
        list.end_reread();
        assert!(list.begin_reread());
    }
}
