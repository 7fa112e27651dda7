//! Whether the judger reaches the service. Each poll brings a challenge, which takes the way of a callback.

use std::time::Duration;

use bytes::Bytes;
use hyper::header::CONTENT_LENGTH;
use hyper::{Method, StatusCode};
use judge_relay_http_client::HttpClient;
use judge_relay_protocol::judger_status::{Challenge, ServiceProbe};
use judge_relay_protocol::link::ServiceResponse;
use tokio::time::{Instant, timeout};
use url::Url;

use crate::http_client;

/// The pause after a probe or a confirmed callback.
const INTERVAL: Duration = Duration::from_millis(1_500);
const LIMIT: Duration = Duration::from_secs(4);
/// An older result is no evidence.
const VALID_FOR: Duration = Duration::from_secs(10);
const RESPONSE_BYTES_MAX: u64 = 4 << 10;

/// The latest evidence.
#[derive(Default)]
pub struct ServiceAccess {
    latest: Option<(Instant, ServiceProbe)>,
    /// When the probe that runs began.
    probing_since: Option<Instant>,
}

impl ServiceAccess {
    /// Whether a probe is due. If so, it counts as running.
    pub fn begin_probe(&mut self, now: Instant) -> bool {
        let is_due = self.probing_since.is_none() && self.latest.as_ref().is_none_or(|(at, _)| now - *at >= INTERVAL);
        if is_due {
            self.probing_since = Some(now);
        }
        is_due
    }

    /// A callback that was confirmed during the probe outweighs its result.
    pub fn end_probe(&mut self, result: ServiceProbe, now: Instant) {
        let began_at = self.probing_since.take();
        if self.latest.as_ref().is_some_and(|(at, _)| Some(*at) > began_at) {
            return;
        }
        let has_failed = matches!(self.latest, Some((_, ServiceProbe::Failed { .. })));
        if let (ServiceProbe::Failed { reason }, false) = (&result, has_failed) {
            log::warn!("the service cannot be reached: {reason}. Check the way to its BASE_URL");
        }
        self.latest = Some((now, result));
    }

    pub fn note_confirmed_callback(&mut self, now: Instant) {
        self.latest = Some((now, ServiceProbe::Reached));
    }

    pub fn result(&self, now: Instant) -> ServiceProbe {
        let valid = self.latest.as_ref().filter(|(at, _)| now - *at < VALID_FOR);
        valid.map_or(ServiceProbe::Unknown, |(_, result)| result.clone())
    }
}

pub async fn probe(client: &HttpClient, challenge: &Challenge) -> ServiceProbe {
    let Ok(url) = Url::parse(&challenge.url) else { return ServiceProbe::Unknown };
    let exchange = async {
        let request = http_client::request(Method::POST, &url).header(CONTENT_LENGTH, 0);
        let response = http_client::send(client, request, Bytes::new()).await?;
        let status = response.status();
        http_client::read(response, RESPONSE_BYTES_MAX).await.map(|body| (status, body))
    };
    let error = match timeout(LIMIT, exchange).await {
        Ok(Ok((StatusCode::OK, body))) if body == challenge.proof => return ServiceProbe::Reached,
        Ok(Ok((status, body))) if ServiceResponse::of(status.as_u16(), &body) == ServiceResponse::Busy => {
            return ServiceProbe::Unknown;
        }
        Ok(Ok((status, _))) => format!("{status} from something that is not this service"),
        Ok(Err(error)) => error.to_string(),
        Err(_) => format!("no response within {LIMIT:?}"),
    };
    ServiceProbe::Failed { reason: format!("{}: {error}", url.origin().ascii_serialization()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_evidence_counts_for_a_while() {
        let start = Instant::now();
        let at = |second| start + Duration::from_secs(second);
        let failed = || ServiceProbe::Failed { reason: String::new() };
        let mut access = ServiceAccess::default();
        assert!(access.begin_probe(at(0)) && !access.begin_probe(at(2)));
        access.note_confirmed_callback(at(3));
        access.end_probe(failed(), at(4));
        assert_eq!(access.result(at(4)), ServiceProbe::Reached);
        assert!(!access.begin_probe(at(4)) && access.begin_probe(at(5)));
        access.end_probe(failed(), at(5));
        assert_eq!([access.result(at(14)), access.result(at(15))], [failed(), ServiceProbe::Unknown]);
    }
}
