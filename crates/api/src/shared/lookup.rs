//! Reads by key, of which one statement serves many callers.

use std::collections::HashMap;
use std::convert::Infallible;
use std::hash::Hash;
use std::iter::from_fn;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use judge_relay_base::fair_queue::Waiting;
use judge_relay_store::{StoreError, StoreResult};
use judge_relay_supervision::{ActorHandle, catch_item};

use super::actor::ActorLoops;
use super::mailbox::Mailbox;

/// How a look-up divides its queue into statements.
#[derive(Clone, Copy)]
pub(super) struct Batches {
    /// The most statements in flight.
    pub(super) at_once: usize,
    /// The most callers of one statement.
    pub(super) callers: usize,
}

/// One kind of read. A caller's statement begins after its call, so the answer is never stale.
pub(super) struct Lookup<Key, Value>(Arc<Mailbox<Key, Value>>);

impl<Key: Clone + Eq + Hash + Send + 'static, Value: Clone + Send + 'static> Lookup<Key, Value> {
    /// `read` gets distinct keys, and returns their values in order, within a time limit of its own.
    pub(super) fn new(
        actor: &mut ActorLoops,
        batches: Batches,
        read: impl AsyncFn(&[Key]) -> StoreResult<Vec<Value>> + Send + Sync + 'static,
    ) -> Self {
        let mailbox = Mailbox::new();
        let served = Arc::clone(&mailbox);
        actor.add(async move |handle| serve(&handle, &served, batches, &read).await);
        Lookup(mailbox)
    }

    /// Waits up to `limit` for a statement to begin, and then for its result.
    pub(super) async fn get(&self, party: &str, key: Key, limit: Duration) -> StoreResult<Value> {
        self.0.ask(party.into(), key, limit).await
    }
}

async fn serve<Key: Clone + Eq + Hash, Value: Clone>(
    handle: &ActorHandle,
    mailbox: &Mailbox<Key, Value>,
    batches: Batches,
    read: &impl AsyncFn(&[Key]) -> StoreResult<Vec<Value>>,
) -> Infallible {
    let mut running = FuturesUnordered::new();
    loop {
        while running.len() < batches.at_once && !handle.awaits_restart() {
            let batch: Vec<_> = from_fn(|| mailbox.queue.pop()).take(batches.callers).collect();
            if batch.is_empty() {
                break;
            }
            running.push(answer(handle, mailbox, batch, read));
        }
        tokio::select! {
            Some(()) = running.next() => {}
            () = mailbox.filled.notified() => {}
        }
    }
}

async fn answer<Key: Clone + Eq + Hash, Value: Clone>(
    handle: &ActorHandle,
    mailbox: &Mailbox<Key, Value>,
    batch: Vec<Waiting<Key, StoreResult<Value>>>,
    read: &impl AsyncFn(&[Key]) -> StoreResult<Vec<Value>>,
) {
    let _in_flight = handle.hold();
    let mut by_key: HashMap<Key, Vec<_>> = HashMap::new();
    for Waiting { request, reply } in batch {
        by_key.entry(request).or_default().push(reply);
    }
    let mut parts: Vec<(Vec<Key>, Vec<_>)> = vec![by_key.into_iter().unzip()];
    while let Some((mut keys, mut replies)) = parts.pop() {
        let mut has_panicked = false;
        let caught = async {
            let read = catch_item(read(&keys)).await;
            has_panicked = read.is_err();
            read.map_err(|panic| StoreError::refused(panic.to_string()))?
        };
        let result = handle.pass(caught).await;
        match result {
            Ok(values) => {
                mailbox.queue.note_completed();
                for (value, replies) in values.into_iter().zip(replies) {
                    replies.into_iter().for_each(|reply| drop(reply.send(Ok(value.clone()))));
                }
            }
            // Each half is read again, so that only the callers of the bad key fail.
            Err(_) if has_panicked && keys.len() > 1 => {
                let half = keys.len() / 2;
                parts.push((keys.split_off(half), replies.split_off(half)));
                parts.push((keys, replies));
            }
            Err(error) => replies.into_iter().flatten().for_each(|reply| drop(reply.send(Err(error.clone())))),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use futures_util::future::join_all;

    use super::*;
    use crate::shared::shared_reader::SharedReads;

    #[actix::test]
    async fn a_panic_fails_only_its_key() {
        let mut actor = SharedReads::actor();
        let divide = async |keys: &[u8]| Ok(keys.iter().map(|key| 12 / key).collect());
        let lookup = Lookup::<u8, u8>::new(&mut actor, Batches { at_once: 1, callers: 9 }, divide);
        let registry = actor.start_here();
        let values = join_all([1, 2, 0, 3, 4].map(|key| lookup.get("a", key, Duration::from_secs(600)))).await;
        assert_eq!(values.into_iter().map(Result::ok).collect::<Vec<_>>(), [Some(12), Some(6), None, Some(4), Some(3)]);
        assert!(registry.snapshot()[0].last_failure.is_none());
    }

    #[actix::test]
    async fn callers_share_statements_in_turn() {
        let statements = Arc::new(Mutex::new(Vec::new()));
        let recorded = Arc::clone(&statements);
        let double = async move |keys: &[u8]| {
            let mut sorted = keys.to_vec();
            sorted.sort_unstable();
            recorded.lock().unwrap().push(sorted);
            Ok(keys.iter().map(|key| key * 2).collect())
        };
        let mut actor = SharedReads::actor();
        let lookup = Lookup::new(&mut actor, Batches { at_once: 1, callers: 3 }, double);
        actor.start_here();
        let calls = [("a", 1), ("a", 1), ("a", 2), ("a", 3), ("b", 9)];
        let values = join_all(calls.map(|(party, key)| lookup.get(party, key, Duration::from_secs(600)))).await;
        assert_eq!(values.into_iter().map(Result::unwrap).collect::<Vec<u8>>(), [2, 2, 4, 6, 18]);
        assert_eq!(*statements.lock().unwrap(), [[1, 9], [2, 3]]);
    }
}
