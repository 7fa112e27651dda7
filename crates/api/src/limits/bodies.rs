//! The budget of bytes that API request bodies share.
//!
//! A tenant gets at most half of what the others leave free, so that some room remains for the next tenant.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use actix_web::web::{BytesMut, Data, Payload};
use actix_web::{HttpMessage, HttpRequest};
use futures_util::StreamExt;
use judge_relay_base::telemetry::METRICS;
use tokio::sync::Notify;
use tokio::time::timeout;

use super::{count_hit, lock};
use crate::auth::Tenant;
use crate::{Api, ApiError};

/// The longest wait for room.
const WAIT: Duration = Duration::from_millis(500);
/// A refused body is discarded for this long, or until it pauses.
const DISCARD_FOR: Duration = Duration::from_secs(5);

/// The reserved bytes of each tenant.
pub struct Budget {
    total: usize,
    used: Mutex<HashMap<String, usize>>,
    released: Notify,
}

struct Reservation {
    budget: Arc<Budget>,
    tenant: String,
    bytes: usize,
}

impl Budget {
    /// A budget of `total` bytes.
    pub fn new(total: usize) -> Budget {
        Budget { total, used: Mutex::default(), released: Notify::new() }
    }

    fn try_take(&self, tenant: &str, bytes: usize) -> bool {
        let mut used = lock(&self.used);
        let own = used.get(tenant).copied().unwrap_or(0);
        let available = self.total - (used.values().sum::<usize>() - own);
        // A tenant's first body may take more than half of the rest, or a large one might never get in.
        let fits = own + bytes <= if own == 0 { available } else { available / 2 };
        if fits {
            used.insert(tenant.to_owned(), own + bytes);
            METRICS.http_body_bytes.add(i64::try_from(bytes).unwrap_or_default());
        }
        fits
    }

    async fn take(self: Arc<Self>, tenant: String, bytes: usize) -> Reservation {
        loop {
            let released = self.released.notified();
            if self.try_take(&tenant, bytes) {
                break;
            }
            released.await;
        }
        Reservation { budget: self, tenant, bytes }
    }
}

impl Reservation {
    fn shrink_to(&mut self, bytes: usize) {
        let freed = self.bytes.saturating_sub(bytes);
        self.bytes -= freed;
        let mut used = lock(&self.budget.used);
        match used.get_mut(&self.tenant) {
            Some(own) if *own > freed => *own -= freed,
            _ => drop(used.remove(&self.tenant)),
        }
        drop(used);
        if freed > 0 {
            METRICS.http_body_bytes.sub(i64::try_from(freed).unwrap_or_default());
            self.budget.released.notify_waiters();
        }
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.shrink_to(0);
    }
}

/// Reads the rest of a refused body. Many clients read the answer only after they have sent everything, and would see a reset.
pub async fn discard(body: &mut Payload) {
    let rest = async { while let Ok(Some(Ok(_))) = timeout(WAIT, body.next()).await {} };
    timeout(DISCARD_FOR, rest).await.ok();
}

/// Reserves `bytes` for the authenticated caller, then reads the body within the time limit.
///
/// The bytes that arrived stay reserved until the request is answered, because the handler holds copies of the body.
pub async fn within_budget(
    request: &HttpRequest,
    mut body: Payload,
    bytes: usize,
    read: impl AsyncFnOnce(Payload) -> Result<BytesMut, ApiError>,
) -> Result<BytesMut, ApiError> {
    let api = request.app_data::<Data<Api>>().ok_or(ApiError::Internal)?;
    let Tenant(tenant) = request.extensions_mut().remove().ok_or(ApiError::Unauthenticated)?;
    let Ok(mut reservation) = timeout(WAIT, Arc::clone(&api.bodies).take(tenant, bytes)).await else {
        count_hit("body_bytes");
        discard(&mut body).await;
        return Err(ApiError::Busy);
    };
    let body = timeout(api.access.body_timeout, read(body)).await.unwrap_or_else(|_| {
        count_hit("body_time");
        Err(ApiError::BodyTooSlow)
    })?;
    reservation.shrink_to(body.len());
    request.extensions_mut().insert(reservation);
    Ok(body)
}
