//! Control over HTTP, for a fake in a process of its own; not part of the real controller, and without authentication.
//!
//! * `GET /_fake/ledger`: counters, and what is in progress.
//! * `GET /_fake/switches`: all switches. `PUT /_fake/switches` with some of them as a JSON object changes these.
//! * `POST /_fake/restart` with `{"flush": false, "lose_held": false, "down_seconds": 0}`, every field optional: 202, then
//!   the restart.
//! * `POST /_fake/flush` with `{"keep_keys": false}` or no body: empties Redis without a restart.
//! * `POST /_fake/keys`: fills the configured keys in again after a flush.

use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::acceptor::Order;
use super::answer::Answer;
use super::head::Head;
use super::world::Shared;

/// The beginning of all these paths.
pub(super) const PREFIX: &str = "/_fake/";

/// Carries out a request.
pub(super) fn answer(shared: &Arc<Shared>, head: &Head, body: &[u8]) -> Answer {
    let route = head.path.strip_prefix(PREFIX).unwrap_or_default();
    match (head.method.as_str(), route) {
        ("GET", "ledger") => journal(shared),
        ("GET", "switches") => switches(shared),
        ("PUT", "switches") => change_switches(shared, body),
        ("POST", "keys") => {
            shared.with(|world| world.restore_keys());
            Answer::json(200, &json!({}))
        }
        ("POST", "flush") => match options(body) {
            Ok(flush) => {
                shared.change(|world| world.forget(flush));
                Answer::json(200, &json!(flush))
            }
            Err(message) => Answer::bad_request(message),
        },
        ("POST", "restart") => match options(body) {
            Ok(restart) => {
                // The restart can abort this task only when it yields, and hyper writes the response before that.
                if shared.orders.send(Order::Restart(restart, None)).is_err() {
                    log::debug!("the fake controller is stopping");
                }
                Answer::json(202, &json!(restart))
            }
            Err(message) => Answer::bad_request(message),
        },
        _ => Answer::not_found(&head.method, &head.target),
    }
}

fn journal(shared: &Shared) -> Answer {
    shared.with(|world| {
        let journal = world.current_journal();
        Answer::json(200, &json!({"counters": journal.counters, "pending": journal.pending}))
    })
}

fn switches(shared: &Shared) -> Answer {
    shared.with(|world| Answer::json(200, &json!(world.switches)))
}

fn change_switches(shared: &Arc<Shared>, body: &[u8]) -> Answer {
    let patch: Value = match serde_json::from_slice(body) {
        Ok(patch) => patch,
        Err(error) => return Answer::bad_request(error.to_string()),
    };
    let changed = shared.with(|world| {
        let changed = world.switches.changed_by(&patch)?;
        world.switches = changed;
        Ok::<(), String>(())
    });
    match changed {
        Err(message) => Answer::bad_request(message),
        Ok(()) => {
            shared.switches_changed();
            switches(shared)
        }
    }
}

fn options<T: Default + DeserializeOwned>(body: &[u8]) -> Result<T, String> {
    if body.is_empty() {
        return Ok(T::default());
    }
    serde_json::from_slice(body).map_err(|error| error.to_string())
}
