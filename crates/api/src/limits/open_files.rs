//! Divides the process's limit on open files, so that clients cannot keep out probes, callbacks and the stores.
//!
//! An eighth is for the service's own connections and files, and up to half for anonymous connections. The rest is for
//! clients with a token.

use judge_relay_base::socket_group::{BURST_MAX, FILES_PER_SOCKET, SocketGroup};
use judge_relay_config::{AccessConfig, EventsConfig};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// The most connections of each kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenFiles {
    limit: usize,
    pub(super) new: usize,
    pub(super) slow: usize,
    /// With more open connections, each is closed after its response.
    pub(super) kept: usize,
    /// With more open connections, files are short: clients have used some room of the anonymous connections.
    pub(super) short: usize,
}

impl OpenFiles {
    /// Raises the limit as far as the process may, and divides it.
    pub fn raise(config: &AccessConfig) -> OpenFiles {
        let maximum = getrlimit(Resource::Nofile).maximum;
        if let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum }) {
            log::debug!("the limit on open files stays as it is: {error}");
        }
        let limit = getrlimit(Resource::Nofile).current.and_then(|files| usize::try_from(files).ok());
        OpenFiles::divide(limit.unwrap_or(usize::MAX), config.anonymous_connections)
    }

    fn divide(limit: usize, slow: usize) -> OpenFiles {
        let group_max = SocketGroup::capacity_within(limit);
        let new = BURST_MAX.min(group_max);
        let slow = slow.min(group_max);
        let kept = limit - limit / 8 - FILES_PER_SOCKET * (new + slow);
        OpenFiles { limit, new, slow, kept, short: kept + new }
    }

    /// The connections that a party may still have while files are short.
    pub(super) fn of_party(&self) -> usize {
        self.kept / 8
    }

    /// Waits leave an eighth of the clients' connections to other requests.
    fn waits_max(&self) -> usize {
        self.kept - self.kept / 8
    }

    /// Lowers the limit of waits to what fits, with a warning.
    pub fn fit(&self, config: EventsConfig) -> EventsConfig {
        let waits_max = config.waits_max.min(self.waits_max());
        if waits_max < config.waits_max {
            log::warn!(
                "the limit of {} open files has room for only {waits_max} of the {} waits of JUDGE_RELAY_WAITS_MAX; \
                 raise the hard limit (LimitNOFILE, or ulimit -Hn), or lower the variable",
                self.limit,
                config.waits_max
            );
        }
        EventsConfig { waits_max, ..config }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_shrink_with_the_limit() {
        let config = EventsConfig { waits_max: 10_000, ..EventsConfig::default() };
        for (limit, expected) in [(1_024, 336), (16_384, 8_512), (20_000, 10_000), (usize::MAX, 10_000)] {
            let files = OpenFiles::divide(limit, 256);
            assert_eq!(files.fit(config).waits_max, expected);
            assert!(files.short < limit - limit / 8);
        }
    }
}
