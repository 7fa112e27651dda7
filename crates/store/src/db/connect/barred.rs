//! Keeps connections from a server that has taken writes beside the one in use for too long.

use judge_relay_protocol::rivals::Rivals;

use super::session::Login;
use super::{ConnectCause, ConnectError, Connector};

impl Connector {
    /// With a single host there is no choice, so nothing is barred.
    pub fn has_several_hosts(&self) -> bool {
        self.target().endpoints.len() > 1
    }

    /// Adds what other processes have seen, and returns all that is known.
    pub fn merge_rivals(&self, seen: &Rivals) -> Rivals {
        let mut known = self.known();
        known.rivals.merge(seen);
        known.rivals.clone()
    }

    /// The hosts to which no failover leads.
    pub fn barred_hosts(&self) -> Vec<String> {
        let hosts = self.target().endpoints.iter().map(ToString::to_string);
        hosts.filter(|host| self.known().rivals.is_barred(host)).collect()
    }

    /// Ends the bar of a host, or the minute before it.
    pub fn clear_rival(&self, host: &str) {
        self.known().rivals.clear(host);
    }

    pub(super) fn refuse_barred(&self, login: &Login) -> Result<(), ConnectError> {
        let host = self.target().endpoints[login.link.server.endpoint].to_string();
        let known = self.known();
        if login.is_standby || known.preferred == Some(login.link.server) || !known.rivals.is_barred(&host) {
            return Ok(());
        }
        let text = "it took writes beside the primary for over a minute, so it is barred as a stale copy; \
                    someone with access to the database can lift that with `judge-relay data-loss allow-host HOST`";
        Err(ConnectError::new(ConnectCause::NotPrimary, text))
    }
}
