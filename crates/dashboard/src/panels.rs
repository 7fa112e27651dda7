//! Panels that load, age and fail independently.
//!
//! A panel's query runs in a task of its own, once for all readers. A page waits for it only briefly, and otherwise shows the last result
//! with its age. Queries that were slow last time take turns, so that together they hold one connection.

use std::any::{Any, TypeId};
use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use chrono::TimeDelta;
use judge_relay_operations::common::redaction::{Clearance, Redact};
use judge_relay_store::{Pool, StoreResult};
use maud::{Markup, Render, html};
use tokio::sync::Mutex as Turn;
use tokio::time::timeout;

use super::context::PageContext;
use super::labels::{Label as L, fill};
use super::parts::span;

/// No query runs longer.
const QUERY_LIMIT: Duration = Duration::from_secs(10);
/// Data counts as current for this long, which is about one live update.
const CURRENT_FOR: Duration = Duration::from_secs(3);
/// What every page shows is read at most this often.
const SHARED_FOR: Duration = Duration::from_secs(5);
/// The result of a panel that nobody has looked at for this long is forgotten.
const KEPT_FOR: Duration = Duration::from_secs(600);

/// A panel is identified by the type of its data, and by whose data it is.
type Key = (TypeId, String);

/// The last result of every panel.
#[derive(Default)]
pub struct Panels {
    all: Mutex<HashMap<Key, Slot>>,
    slow_turn: Turn<()>,
}

struct Slot {
    requested_at: Instant,
    /// When the last query was started.
    started_at: Option<Instant>,
    last: Option<(Box<dyn Any + Send>, Instant)>,
    /// The last query failed, or took longer than a page waits.
    is_slow: bool,
    /// Held while the query runs.
    loading: Arc<Turn<()>>,
}

impl Panels {
    fn with<R>(&self, key: &Key, work: impl FnOnce(&mut Slot) -> R) -> R {
        let mut all = self.all.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, slot| slot.requested_at.elapsed() < KEPT_FOR);
        let requested_at = Instant::now();
        let empty = || Slot { requested_at, started_at: None, last: None, is_slow: false, loading: Arc::default() };
        let slot = all.entry(key.clone()).or_insert_with(empty);
        slot.requested_at = requested_at;
        work(slot)
    }
}

/// What a panel can show.
pub(super) struct Panel<T> {
    /// None: no query has succeeded yet.
    data: Option<T>,
    /// The age of data that is no longer current.
    age: Option<Duration>,
}

/// Refreshes a panel. Readers with the same `whose` share its data.
pub(super) async fn load<T: Clone + Send + 'static>(
    context: &PageContext,
    whose: &str,
    query: impl AsyncFnOnce(&Pool) -> StoreResult<T> + 'static,
) -> Panel<T> {
    let key = (TypeId::of::<T>(), whose.to_owned());
    start(context, &key, query);
    wait(context, &key).await;
    last(context, &key)
}

/// The same for what every page shows. Most pages start no query, and none waits for a query that was slow last time.
pub(super) async fn load_rarely<T: Clone + Send + 'static>(
    context: &PageContext,
    whose: &str,
    query: impl AsyncFnOnce(&Pool) -> StoreResult<T> + 'static,
) -> Panel<T> {
    let key = (TypeId::of::<T>(), whose.to_owned());
    let (started_at, is_slow) = context.panels.with(&key, |slot| (slot.started_at, slot.is_slow));
    if started_at.is_none_or(|at| at.elapsed() >= SHARED_FOR) {
        start(context, &key, query);
    }
    if !is_slow {
        wait(context, &key).await;
    }
    last(context, &key)
}

/// How long a page waits for a query.
fn patience(context: &PageContext) -> Duration {
    context.api.store_limit / 3
}

/// Starts the query, unless it runs.
fn start<T: Send + 'static>(
    context: &PageContext,
    key: &Key,
    query: impl AsyncFnOnce(&Pool) -> StoreResult<T> + 'static,
) {
    let (loading, is_slow) = context.panels.with(key, |slot| (Arc::clone(&slot.loading), slot.is_slow));
    if let Ok(running) = loading.try_lock_owned() {
        context.panels.with(key, |slot| slot.started_at = Some(Instant::now()));
        let patience = patience(context);
        let (api, panels, key) = (context.api.clone(), context.panels.clone(), key.clone());
        #[expect(
            clippy::disallowed_methods,
            reason = "after a panic the panel ages, and the next page starts the query again"
        )]
        actix_web::rt::spawn(async move {
            let _turn = if is_slow { Some(panels.slow_turn.lock().await) } else { None };
            let began = Instant::now();
            let result = timeout(QUERY_LIMIT.max(api.store_limit), query(&api.pool)).await;
            let result =
                result.map_err(|error| error.to_string()).and_then(|read| read.map_err(|error| error.to_string()));
            panels.with(&key, |slot| {
                slot.is_slow = result.is_err() || began.elapsed() > patience;
                match result {
                    Ok(data) => slot.last = Some((Box::new(data), Instant::now())),
                    Err(error) if !is_slow => log::warn!("a panel of the dashboard cannot be refreshed: {error}"),
                    Err(_) => {}
                }
            });
            drop(running);
        });
    }
}

async fn wait(context: &PageContext, key: &Key) {
    let loading = context.panels.with(key, |slot| Arc::clone(&slot.loading));
    drop(timeout(patience(context), loading.lock()).await);
}

fn last<T: Clone + 'static>(context: &PageContext, key: &Key) -> Panel<T> {
    context.panels.with(key, |slot| match &slot.last {
        Some((data, at)) => {
            Panel { data: data.downcast_ref().cloned(), age: Some(at.elapsed()).filter(|age| *age > CURRENT_FOR) }
        }
        None => Panel { data: None, age: None },
    })
}

impl<T: Redact> Redact for Panel<T> {
    fn redact(&mut self, clearance: Clearance) {
        self.data.redact(clearance);
    }
}

impl<T> Panel<T> {
    /// The data, however old.
    pub(super) fn last(&self) -> Option<&T> {
        self.data.as_ref()
    }

    /// The data, if it is current.
    pub(super) fn current(&self) -> Option<&T> {
        self.last().filter(|_| self.age.is_none())
    }

    /// The heading, with the age of old data. It has one line in either case.
    pub(super) fn heading(&self, context: &PageContext, title: impl Render) -> Markup {
        let age = self.age.map(|age| span(context.preferences, TimeDelta::from_std(age).unwrap_or_default()));
        html! {
            h2.panel {
                span { (title) }
                @if let Some(age) = age { span.badge.warn.stale title=(context.label(L::PanelIsSlow)) { (fill(context.label(L::DataAge), &[&age])) } }
                @if self.data.is_none() { span.badge.warn.stale title=(context.label(L::PanelIsSlow)) { (context.label(L::NotLoaded)) } }
            }
        }
    }

    /// The heading and the content.
    pub(super) fn show(&self, context: &PageContext, title: L, content: impl FnOnce(&T) -> Markup) -> Markup {
        html! {
            (self.heading(context, context.label(title)))
            @if let Some(data) = &self.data { (content(data)) } @else { p.empty { (context.label(L::PanelIsSlow)) } }
        }
    }
}
