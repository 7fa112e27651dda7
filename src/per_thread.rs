//! A pool of connections for each thread that asks for one.
//!
//! A connection is driven by the thread that made it. Used from another, each answer has to wake both, and while little is to be done waking a
//! thread takes longer than most of our questions. So nobody borrows a connection from another thread.

use std::sync::Arc;

use thread_local::ThreadLocal;

/// The pools of one kind.
pub(crate) struct PerThread<Manager: bb8::ManageConnection> {
    pools: Arc<ThreadLocal<bb8::Pool<Manager>>>,
    make: Arc<dyn Fn() -> bb8::Pool<Manager> + Send + Sync>,
}

impl<Manager: bb8::ManageConnection> Clone for PerThread<Manager> {
    fn clone(&self) -> Self {
        PerThread { pools: Arc::clone(&self.pools), make: Arc::clone(&self.make) }
    }
}

impl<Manager: bb8::ManageConnection> PerThread<Manager> {
    /// Pools that are made by `make`, each when its thread first asks.
    pub(crate) fn new(make: impl Fn() -> bb8::Pool<Manager> + Send + Sync + 'static) -> Self {
        PerThread { pools: Arc::default(), make: Arc::new(make) }
    }

    /// The pool of this thread.
    pub(crate) fn here(&self) -> &bb8::Pool<Manager> {
        self.pools.get_or(|| (self.make)())
    }
}
