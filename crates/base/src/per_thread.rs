//! One connection pool per thread.
//!
//! A connection is driven by the thread that opened it. If another thread uses it, each reply must wake both threads,
//! and under light load that takes longer than most queries. So threads do not share connections.

use std::sync::Arc;

use thread_local::ThreadLocal;

/// The pools of one kind.
pub struct PerThread<Manager: bb8::ManageConnection> {
    pools: Arc<ThreadLocal<bb8::Pool<Manager>>>,
    make: Arc<dyn Fn() -> bb8::Pool<Manager> + Send + Sync>,
}

impl<Manager: bb8::ManageConnection> Clone for PerThread<Manager> {
    fn clone(&self) -> Self {
        PerThread { pools: Arc::clone(&self.pools), make: Arc::clone(&self.make) }
    }
}

impl<Manager: bb8::ManageConnection> PerThread<Manager> {
    /// `make` creates each thread's pool on first use.
    pub fn new(make: impl Fn() -> bb8::Pool<Manager> + Send + Sync + 'static) -> Self {
        PerThread { pools: Arc::default(), make: Arc::new(make) }
    }

    /// The pool of this thread.
    pub fn here(&self) -> &bb8::Pool<Manager> {
        self.pools.get_or(|| (self.make)())
    }
}
