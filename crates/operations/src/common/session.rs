//! Who acts, on which tenant, and with which connections.

use std::time::Duration;

use judge_relay_store::{Pool, StoreError, StoreResult};

use crate::Outcome;

/// What every operation needs. The front end has authenticated the operator and checked the role.
#[derive(Clone, Copy)]
pub struct Session<'a> {
    pub pool: &'a Pool,
    pub tenant: &'a str,
    /// The name for the audit log.
    pub by: &'a str,
    /// The timeout of one call of the store.
    pub store_limit: Duration,
}

impl Session<'_> {
    /// Runs a call of the store with the timeout.
    pub async fn store<T>(&self, call: impl Future<Output = StoreResult<T>>) -> Outcome<T> {
        let limit = self.store_limit;
        let silent = |_| StoreError::no_answer(limit);
        Ok(tokio::time::timeout(limit, call).await.map_err(silent)??)
    }
}
