//! Checks the signature of a request, and answers as heng-controller does, so that the service names the same causes.

use std::collections::HashSet;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use actix_web::HttpRequest;
use judge_relay_protocol::heng::json::Value;
use judge_relay_protocol::heng::signing::{
    ACCESS_KEY, Credentials, NONCE, SIGNATURE, TIMESTAMP, Unsigned, received_canonical,
};
use subtle::ConstantTimeEq;

use super::{Rejection, anonymous};

const SKEW_SECONDS_MAX: u64 = 60;
/// Longer than a timestamp is valid.
const NONCE_LIFE: Duration = Duration::from_secs(2 * SKEW_SECONDS_MAX + 2);

pub struct Guard {
    credentials: Credentials,
    nonces: Mutex<Nonces>,
}

struct Nonces {
    recent: HashSet<String>,
    older: HashSet<String>,
    recent_since: Instant,
}

impl Guard {
    pub fn new(credentials: Credentials) -> Guard {
        let nonces = Nonces { recent: HashSet::new(), older: HashSet::new(), recent_since: Instant::now() };
        Guard { credentials, nonces: Mutex::new(nonces) }
    }

    /// For a request that is signed as heng-controller expects it. Returns the body that was signed.
    pub fn admit(&self, request: &HttpRequest, body: &[u8]) -> Result<Value, Rejection> {
        let headers = ["content-type", ACCESS_KEY, NONCE, TIMESTAMP].map(|name| (name, header_of(request, name)));
        let received = received_canonical(request.method().as_str(), &request.uri().to_string(), &headers, body)
            .map_err(|refusal| Rejection::new(refusal.status(), refusal.to_string()))?;
        self.check(request, &received.canonical)?;
        Ok(received.body)
    }

    /// For a request without a query whose body is signed byte for byte.
    pub fn admit_raw(&self, request: &HttpRequest, body: &str) -> Result<(), Rejection> {
        let unsigned = Unsigned {
            method: request.method().as_str(),
            url: request.path(),
            parameters: &[],
            body: Some(body),
            nonce: header_of(request, NONCE),
            timestamp: header_of(request, TIMESTAMP),
        };
        self.check(request, &unsigned.canonical(self.credentials.access_key()))
    }

    fn check(&self, request: &HttpRequest, canonical: &str) -> Result<(), Rejection> {
        let header = |name| header_of(request, name);
        if header(ACCESS_KEY) != self.credentials.access_key() {
            return Err(Rejection::new(500, "the access key is not the judger's HENG_AK"));
        }
        let now = judge_relay_base::clock::now().timestamp();
        if !header(TIMESTAMP).parse().is_ok_and(|signed: i64| signed.abs_diff(now) <= SKEW_SECONDS_MAX) {
            return Err(Rejection::new(403, "the timestamp must be within 60 s of the judger's clock"));
        }
        let expected = self.credentials.signature(canonical);
        if !bool::from(expected.as_bytes().ct_eq(header(SIGNATURE).as_bytes())) {
            return Err(Rejection::new(403, "the signature is not made with the judger's HENG_SK"));
        }
        if !self.is_new(header(NONCE)) {
            return Err(Rejection::new(403, "the nonce must not be empty or used before"));
        }
        anonymous::authenticated(request);
        Ok(())
    }

    fn is_new(&self, nonce: &str) -> bool {
        let mut nonces = self.nonces.lock().unwrap_or_else(PoisonError::into_inner);
        if nonces.recent_since.elapsed() > NONCE_LIFE {
            nonces.older = std::mem::take(&mut nonces.recent);
            nonces.recent_since = Instant::now();
        }
        // The case of a nonce is not signed.
        let nonce = nonce.to_lowercase();
        !nonce.is_empty() && !nonces.older.contains(&nonce) && nonces.recent.insert(nonce)
    }
}

fn header_of<'a>(request: &'a HttpRequest, name: &str) -> &'a str {
    request.headers().get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}
