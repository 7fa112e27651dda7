//! What a replica's polls have found at one address of the judge.

use std::time::Duration;

use judge_relay_protocol::judger_status::JudgerStatus;
use tokio::time::Instant;

use crate::Controller;

/// An address is reported once it has refused the poll for this long.
const REFUSED_FOR: Duration = Duration::from_secs(10);
/// The same for one that has never responded. DNS may still list a judger that was stopped.
const SILENT_FOR: Duration = Duration::from_secs(60);

/// Why a poll got no status, for operators.
#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum NoStatus {
    #[error("{0}")]
    NoResponse(String),
    /// A judger has responded with this HTTP status.
    #[error("{0} for the poll; check that the judger has the service's HENG_AK and HENG_SK")]
    Refused(u16),
    /// Something else has, such as a proxy.
    #[error("{0} without a status for GET /judger/status")]
    NoJudger(u16),
}

pub(crate) struct Endpoint {
    pub client: Controller,
    /// The start id in the last poll, or why there was none.
    pub polled: Result<String, NoStatus>,
    /// The last start id that responded here.
    start_id: Option<String>,
    /// The one before that.
    pub predecessor: Option<String>,
    /// Since when every poll has failed.
    failing_since: Option<Instant>,
    /// When it last responded while it was listed, or while its judger had no listed address.
    pub needed_at: Option<Instant>,
}

impl Endpoint {
    pub fn new(client: Controller) -> Endpoint {
        Endpoint {
            client,
            polled: Err(NoStatus::NoResponse(String::new())),
            start_id: None,
            predecessor: None,
            failing_since: None,
            needed_at: None,
        }
    }

    pub fn record(&mut self, result: &Result<JudgerStatus, NoStatus>, now: Instant) {
        self.polled = result.as_ref().map(|status| status.start_id.clone()).map_err(NoStatus::clone);
        self.failing_since = result.is_err().then(|| self.failing_since.unwrap_or(now));
        let Ok(status) = result else { return };
        if self.start_id.as_ref() != Some(&status.start_id) {
            self.predecessor = self.start_id.replace(status.start_id.clone());
        }
    }

    /// The error of an address that needs an operator. The roster itself reports a judger that has stopped responding.
    pub fn lasting_error(&self, now: Instant) -> Option<&NoStatus> {
        let error = self.polled.as_ref().err()?;
        let lasted = now - self.failing_since?;
        let is_lasting = match error {
            NoStatus::Refused(_) => lasted >= REFUSED_FOR,
            NoStatus::NoResponse(_) | NoStatus::NoJudger(_) => self.start_id.is_none() && lasted >= SILENT_FOR,
        };
        is_lasting.then_some(error)
    }
}
