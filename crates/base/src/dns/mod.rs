//! Looks up host names so that a slow name server may delay a connection, but cannot prevent it.
//!
//! If the first of two name servers is dead, glibc needs 5 s for each lookup, which is longer than most limits for
//! connecting. So a lookup continues after its caller has given up, and the next caller gets its result. While DNS is
//! quick, every caller gets a new result, so a name that follows a primary is followed at once.

mod listing;

use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

pub use self::listing::Listing;

/// The wait for a lookup if a recent result can stand in for it.
const QUICK: Duration = Duration::from_millis(250);
/// The age up to which a result stands in for a slow lookup.
const RESULT_USABLE_FOR: Duration = Duration::from_secs(60);
/// The wait for a lookup otherwise: enough for the third of three name servers.
const LOOKUP_LIMIT: Duration = Duration::from_secs(12);
/// A lookup that takes this long is a fault.
const SLOW: Duration = Duration::from_secs(2);
/// A host, with its fault, is forgotten this long after its last lookup began.
const REMEMBERED_FOR: Duration = Duration::from_secs(300);

/// The addresses of a host name; none if the lookup fails. It may block.
pub type Resolver = fn(&str) -> Vec<IpAddr>;

/// The system's resolver.
pub fn resolve(host: &str) -> Vec<IpAddr> {
    (host, 0).to_socket_addrs().into_iter().flatten().map(|address| address.ip()).collect()
}

/// What is wrong with the lookup of a host.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DnsFault {
    #[error("DNS has no address for {0}, or no name server responds")]
    NoAddress(String),
    #[error("DNS needs over {SLOW:?} to look up {0}")]
    Slow(String),
}

/// The lookups of one client. At most one runs for each host.
pub struct Dns {
    resolver: Resolver,
    /// The age up to which a result is used without another lookup.
    reuse_for: Duration,
    hosts: Mutex<HashMap<String, Lookup>>,
}

#[derive(Clone)]
struct Lookup {
    began_at: Instant,
    /// `None` while it runs.
    result: watch::Receiver<Option<Resolved>>,
    previous: Option<Resolved>,
}

#[derive(Clone)]
struct Resolved {
    addresses: Vec<IpAddr>,
    at: Instant,
    took: Duration,
}

impl Resolved {
    fn is_usable_for(&self, age: Duration) -> bool {
        !self.addresses.is_empty() && self.at.elapsed() < age
    }
}

impl Lookup {
    /// The sender is dropped when the lookup ends, also if its runtime ends first.
    fn is_running(&self) -> bool {
        self.result.has_changed().is_ok() && self.result.borrow().is_none()
    }

    fn latest(&self) -> Option<Resolved> {
        self.result.borrow().clone().or_else(|| self.previous.clone())
    }
}

impl Default for Dns {
    fn default() -> Dns {
        Dns::new(resolve, Duration::ZERO)
    }
}

impl Dns {
    pub fn new(resolver: Resolver, reuse_for: Duration) -> Dns {
        Dns { resolver, reuse_for, hosts: Mutex::default() }
    }

    /// At least one address of a host name or IP address.
    pub async fn addresses(&self, host: &str) -> Result<Vec<IpAddr>, DnsFault> {
        if let Ok(address) = host.trim_matches(['[', ']']).parse() {
            return Ok(vec![address]);
        }
        let Lookup { began_at, mut result, previous } = self.lookup(host);
        let previous = previous.filter(|previous| previous.is_usable_for(RESULT_USABLE_FOR));
        let deadline = if previous.is_some() { began_at + QUICK } else { Instant::now() + LOOKUP_LIMIT };
        let ended = async { result.wait_for(Option::is_some).await.ok()?.clone() };
        match timeout_at(deadline, ended).await.ok().flatten().or(previous) {
            Some(resolved) if resolved.addresses.is_empty() => Err(DnsFault::NoAddress(host.to_owned())),
            Some(resolved) => Ok(resolved.addresses),
            None => Err(DnsFault::Slow(host.to_owned())),
        }
    }

    /// The addresses of `host:port`; none if the lookup fails.
    pub async fn socket_addresses(&self, authority: &str) -> Vec<SocketAddr> {
        if let Ok(address) = authority.parse() {
            return vec![address];
        }
        let Some((host, port)) = authority.rsplit_once(':') else { return Vec::new() };
        let Ok(port) = port.parse() else { return Vec::new() };
        let addresses = self.addresses(host).await.unwrap_or_default();
        addresses.into_iter().map(|address| SocketAddr::new(address, port)).collect()
    }

    /// The hosts whose last lookup has failed or was slow.
    pub fn faults(&self) -> Vec<DnsFault> {
        let fault = |(host, lookup): (&String, &Lookup)| match lookup.latest() {
            Some(resolved) if resolved.addresses.is_empty() => Some(DnsFault::NoAddress(host.clone())),
            Some(resolved) if resolved.took >= SLOW => Some(DnsFault::Slow(host.clone())),
            _ => (lookup.is_running() && lookup.began_at.elapsed() >= SLOW).then(|| DnsFault::Slow(host.clone())),
        };
        self.hosts().iter().filter_map(fault).collect()
    }

    /// The lookup that runs or may be reused, or else a new one.
    fn lookup(&self, host: &str) -> Lookup {
        let mut hosts = self.hosts();
        let previous = hosts.get(host).and_then(Lookup::latest);
        let is_reusable = previous.as_ref().is_some_and(|previous| previous.is_usable_for(self.reuse_for));
        if let Some(lookup) = hosts.get(host).filter(|lookup| lookup.is_running() || is_reusable) {
            return lookup.clone();
        }
        let (sender, result) = watch::channel(None);
        let lookup = Lookup { began_at: Instant::now(), result, previous };
        let resolver = self.resolver;
        let name = host.to_owned();
        let began_at = lookup.began_at;
        tokio::task::spawn_blocking(move || {
            let addresses = resolver(&name);
            sender.send_replace(Some(Resolved { addresses, at: Instant::now(), took: began_at.elapsed() }));
        });
        hosts.insert(host.to_owned(), lookup.clone());
        lookup
    }

    fn hosts(&self) -> MutexGuard<'_, HashMap<String, Lookup>> {
        let mut hosts = self.hosts.lock().unwrap_or_else(PoisonError::into_inner);
        hosts.retain(|_, lookup| lookup.is_running() || lookup.began_at.elapsed() < REMEMBERED_FOR);
        hosts
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;
    use std::sync::atomic::{AtomicU8, Ordering};

    use futures_util::FutureExt;

    use super::*;

    fn address(last: u8) -> Vec<IpAddr> {
        vec![IpAddr::from([127, 0, 0, last])]
    }

    async fn until_ended(dns: &Dns) {
        let mut result = dns.hosts()["db"].result.clone();
        result.wait_for(Option::is_some).await.unwrap();
    }

    #[tokio::test]
    async fn a_slow_lookup_serves_the_next_caller() {
        static RESPONSE: Barrier = Barrier::new(2);
        static LOOKUPS: AtomicU8 = AtomicU8::new(1);
        let resolver: Resolver = |_| {
            RESPONSE.wait();
            address(LOOKUPS.fetch_add(1, Ordering::Relaxed))
        };
        let dns = Dns::new(resolver, Duration::ZERO);
        assert!(dns.addresses("db").now_or_never().is_none(), "the first caller gives up");
        RESPONSE.wait();
        until_ended(&dns).await;
        let during_second = [dns.addresses("db").await, dns.addresses("db").await];
        RESPONSE.wait();
        until_ended(&dns).await;
        let during_third = dns.addresses("db").await;
        RESPONSE.wait();
        assert_eq!(during_second, [Ok(address(1)), Ok(address(1))]);
        assert_eq!(during_third, Ok(address(2)), "the name has moved");
    }

    /// A finished lookup of `db` that has found 127.0.0.1. Further ones find 127.0.0.2.
    fn with_result(age: Duration, took: Duration) -> Dns {
        let resolved = Resolved { addresses: address(1), at: Instant::now() - age, took };
        let lookup = Lookup { began_at: resolved.at, result: watch::channel(Some(resolved)).1, previous: None };
        let dns = Dns::new(|_| address(2), Duration::ZERO);
        dns.hosts().insert("db".to_owned(), lookup);
        dns
    }

    #[tokio::test]
    async fn an_old_result_is_not_used() {
        assert_eq!(with_result(RESULT_USABLE_FOR, SLOW).addresses("db").await, Ok(address(2)));
    }

    #[tokio::test]
    async fn faults_name_the_host() {
        assert_eq!(with_result(Duration::ZERO, QUICK).faults(), []);
        assert_eq!(with_result(Duration::ZERO, SLOW).faults(), [DnsFault::Slow("db".to_owned())]);
        let dns = Dns::new(|_| Vec::new(), Duration::ZERO);
        assert_eq!(dns.socket_addresses("[::1]:80").await, ["[::1]:80".parse().unwrap()]);
        assert_eq!(dns.socket_addresses("db:80").await, []);
        assert_eq!(dns.faults(), [DnsFault::NoAddress("db".to_owned())]);
    }
}
