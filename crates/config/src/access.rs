//! The settings that bound what one HTTP caller can use, and where the dashboard may be opened.

use std::time::Duration;

use judge_relay_protocol::webhook::address::{AddressPolicy, ByTenant};

use super::read::Reader;

/// Limits of the HTTP server, for each replica.
#[derive(Clone, Debug)]
pub struct AccessConfig {
    /// Bytes of API request bodies in progress at once.
    pub body_bytes: usize,
    /// The longest wait for such a body.
    pub body_timeout: Duration,
    /// The largest zip of an uploaded problem.
    pub upload_bytes: u64,
    /// Connections that have not authenticated within their first second.
    pub anonymous_connections: usize,
    /// The longest wait for the headers of a new connection, and for the body of a request without a token.
    pub anonymous_timeout: Duration,
    /// Dashboard pages with live updates, for each token.
    pub live_pages_per_token: usize,
    /// Hosts that sign-in accepts in `Origin`, beside the one in `Host`.
    pub dashboard_hosts: Vec<String>,
    /// Where tenants may have webhooks sent.
    pub webhook_addresses: ByTenant<AddressPolicy>,
}

impl Default for AccessConfig {
    fn default() -> Self {
        read(&mut Reader::new(&|_: &str| None))
    }
}

pub(super) fn read(reader: &mut Reader<'_>) -> AccessConfig {
    let hosts = reader.text("JUDGE_RELAY_DASHBOARD_HOSTS");
    let hosts: Option<Vec<String>> =
        hosts.split(',').map(str::trim).filter(|host| !host.is_empty()).map(host_of).collect();
    if hosts.is_none() {
        let rule = "must be host names without wildcards, separated by commas: judge.example.org,ops.example.org";
        reader.problem("JUDGE_RELAY_DASHBOARD_HOSTS", rule);
    }
    AccessConfig {
        // The largest batch must fit into one tenant's half.
        body_bytes: reader.number("JUDGE_RELAY_BODY_BYTES", 16 << 20, 4 << 30),
        body_timeout: reader.duration("JUDGE_RELAY_BODY_TIMEOUT_MS", 100, 600_000),
        upload_bytes: reader.number("JUDGE_RELAY_UPLOAD_BYTES", 1 << 20, 2 << 30),
        anonymous_connections: reader.number("JUDGE_RELAY_ANONYMOUS_CONNECTIONS", 1, 10_000),
        anonymous_timeout: reader.duration("JUDGE_RELAY_ANONYMOUS_TIMEOUT_MS", 1_000, 600_000),
        live_pages_per_token: reader.number("JUDGE_RELAY_LIVE_PAGES_PER_TOKEN", 0, 1_000),
        dashboard_hosts: hosts.unwrap_or_default(),
        webhook_addresses: super::webhooks::read_addresses(reader),
    }
}

/// The normalised host of a URL or of `host[:port]`.
pub fn host_of(address: &str) -> Option<String> {
    let scheme = if address.contains("://") { "" } else { "http://" };
    let url = url::Url::parse(&format!("{scheme}{address}")).ok()?;
    url.host_str().filter(|host| !host.contains(['*', ';'])).map(str::to_owned)
}
