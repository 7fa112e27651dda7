//! Reads by key, of which one statement serves many callers.

use std::collections::HashMap;
use std::convert::Infallible;
use std::hash::Hash;
use std::iter::from_fn;
use std::time::Duration;

use actix_rt::ArbiterHandle;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use judge_relay_base::fair_queue::Waiting;
use judge_relay_store::StoreResult;

use super::owner::{Mailbox, Owner};

/// How an owner divides its queue into statements.
#[derive(Clone, Copy)]
pub(super) struct Batches {
    /// The most statements in flight.
    pub(super) at_once: usize,
    /// The most callers of one statement.
    pub(super) callers: usize,
}

/// The owner of one kind of read. A caller's statement begins after its call, so the answer is never stale.
pub(super) struct Lookup<Key, Value>(Owner<Key, Value>);

impl<Key: Clone + Eq + Hash + Send + 'static, Value: Clone + Send + 'static> Lookup<Key, Value> {
    /// `read` gets distinct keys, and returns their values in order, within a time limit of its own.
    pub(super) fn start(
        name: &'static str,
        thread: &ArbiterHandle,
        batches: Batches,
        read: impl AsyncFn(&[Key]) -> StoreResult<Vec<Value>> + Send + 'static,
    ) -> Self {
        Lookup(Owner::start(name, thread, async move |mailbox| serve(mailbox, batches, &read).await))
    }

    /// Waits up to `limit` for a statement to begin, and then for its result.
    pub(super) async fn get(&self, party: &str, key: Key, limit: Duration) -> StoreResult<Value> {
        self.0.ask(party, key, limit).await
    }
}

async fn serve<Key: Clone + Eq + Hash, Value: Clone>(
    mailbox: &Mailbox<Key, Value>,
    batches: Batches,
    read: &impl AsyncFn(&[Key]) -> StoreResult<Vec<Value>>,
) -> Infallible {
    let mut running = FuturesUnordered::new();
    loop {
        while running.len() < batches.at_once {
            let batch: Vec<_> = from_fn(|| mailbox.queue.pop()).take(batches.callers).collect();
            if batch.is_empty() {
                break;
            }
            running.push(answer(mailbox, batch, read));
        }
        tokio::select! {
            Some(()) = running.next() => {}
            () = mailbox.filled.notified() => {}
        }
    }
}

async fn answer<Key: Clone + Eq + Hash, Value: Clone>(
    mailbox: &Mailbox<Key, Value>,
    batch: Vec<Waiting<Key, StoreResult<Value>>>,
    read: &impl AsyncFn(&[Key]) -> StoreResult<Vec<Value>>,
) {
    let mut by_key: HashMap<Key, Vec<_>> = HashMap::new();
    for Waiting { request, reply } in batch {
        by_key.entry(request).or_default().push(reply);
    }
    let (keys, replies): (Vec<Key>, Vec<_>) = by_key.into_iter().unzip();
    match read(&keys).await {
        Ok(values) => {
            mailbox.queue.note_completed();
            for (value, replies) in values.into_iter().zip(replies) {
                replies.into_iter().for_each(|reply| drop(reply.send(Ok(value.clone()))));
            }
        }
        Err(error) => replies.into_iter().flatten().for_each(|reply| drop(reply.send(Err(error.clone())))),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use actix_rt::Arbiter;
    use futures_util::future::join_all;

    use super::*;

    #[actix_web::test]
    async fn callers_share_statements_in_turn() {
        let statements = Arc::new(Mutex::new(Vec::new()));
        let recorded = Arc::clone(&statements);
        let double = async move |keys: &[u8]| {
            let mut sorted = keys.to_vec();
            sorted.sort_unstable();
            recorded.lock().unwrap().push(sorted);
            Ok(keys.iter().map(|key| key * 2).collect())
        };
        let lookup = Lookup::start("doubling", &Arbiter::current(), Batches { at_once: 1, callers: 3 }, double);
        let calls = [("a", 1), ("a", 1), ("a", 2), ("a", 3), ("b", 9)];
        let values = join_all(calls.map(|(party, key)| lookup.get(party, key, Duration::from_secs(600)))).await;
        assert_eq!(values.into_iter().map(Result::unwrap).collect::<Vec<u8>>(), [2, 2, 4, 6, 18]);
        assert_eq!(*statements.lock().unwrap(), [[1, 9], [2, 3]]);
    }
}
