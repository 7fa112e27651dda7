//! Whose turn a request takes in the fair queues.
//!
//! A party is a tenant with the permission that the request needs. So a flood of reads keeps out neither another tenant,
//! nor its own tenant's operators. It is task-local, because every statement of every page and route needs it.

use std::cell::RefCell;
use std::sync::Arc;

use crate::Permission;

tokio::task_local! {
    static PARTY: RefCell<Arc<str>>;
}

/// Handles one request.
pub(crate) fn scope<F: Future>(request: F) -> impl Future<Output = F::Output> {
    PARTY.scope(RefCell::default(), request)
}

/// The current request is authenticated. Does nothing outside a [`scope`].
pub(crate) fn set(tenant: &str, permission: Permission) {
    PARTY.try_with(|party| *party.borrow_mut() = format!("{permission:?} {tenant}").into()).unwrap_or_default();
}

/// Requests without a token, streamed responses and tasks together are the party with the empty name.
pub(crate) fn current() -> Arc<str> {
    PARTY.try_with(|party| Arc::clone(&party.borrow())).unwrap_or_default()
}
