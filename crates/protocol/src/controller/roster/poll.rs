//! What one replica finds at all addresses of the judge.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::controller::{Time, elapsed};
use crate::judger_status::JudgerStatus;

#[derive(Clone, Debug, Default)]
pub struct Poll {
    /// One for each judger that gave its status.
    pub responses: Vec<Response>,
    /// The active judger's last address is still listed, but gave this replica no status.
    pub is_cut_off: bool,
    /// The listed addresses at which no standby can be used, each with the reason.
    pub bad_addresses: BTreeMap<String, String>,
}

/// A judger's response to a poll.
#[derive(Clone, Debug, Default)]
pub struct Response {
    pub status: JudgerStatus,
    /// One of its addresses, for operators.
    pub address: String,
    /// Whether DNS or `HENG_ADDRESSES` still names one of its addresses.
    pub is_listed: bool,
    /// The start id of the judger that had its address before.
    pub predecessor: Option<String>,
}

impl Poll {
    /// The response of the judger with this start id.
    pub fn of(&self, start_id: &str) -> Option<&Response> {
        self.responses.iter().find(|response| response.start_id() == start_id)
    }
}

impl Response {
    pub fn start_id(&self) -> &str {
        &self.status.start_id
    }

    pub(super) fn has_address_of(&self, start_id: &str) -> bool {
        self.predecessor.as_deref() == Some(start_id)
    }

    pub(super) fn has_started_before(&self, time: Time, now: Time) -> bool {
        Duration::from_millis(self.status.uptime_ms) > elapsed(time, now)
    }
}
