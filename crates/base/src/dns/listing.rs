//! The addresses of a name whose lookups may each return only some of them, as those of Consul and Route 53 do.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::time::Instant;

/// Longer than a DNS cache repeats one selection of addresses.
const REMEMBERED_FOR: Duration = Duration::from_secs(600);

/// What the recent lookups of a name have returned.
#[derive(Clone, Default)]
pub struct Listing {
    latest: Vec<SocketAddr>,
    listed_at: BTreeMap<SocketAddr, Instant>,
    /// When an address last came back after a lookup had omitted it. That shows that lookups are partial.
    returned_at: Option<Instant>,
}

impl Listing {
    /// Records the result of a lookup. An empty one is a failure, and changes nothing.
    pub fn record(&mut self, addresses: Vec<SocketAddr>, now: Instant) {
        if addresses.is_empty() {
            return;
        }
        self.listed_at.retain(|_, at| now - *at < REMEMBERED_FOR);
        self.returned_at.take_if(|at| now - *at >= REMEMBERED_FOR);
        if addresses.iter().any(|address| self.listed_at.contains_key(address) && !self.latest.contains(address)) {
            self.returned_at = Some(now);
        }
        self.listed_at.extend(addresses.iter().map(|address| (*address, now)));
        self.latest = addresses;
    }

    /// The result of the last lookup that had one.
    pub fn latest(&self) -> &[SocketAddr] {
        &self.latest
    }

    /// Whether the name may still have this address. Unless lookups are known to be partial, an omitted address
    /// counts only for `grace`.
    pub fn may_have(&self, address: SocketAddr, grace: Duration, now: Instant) -> bool {
        let span = if self.returned_at.is_some() { REMEMBERED_FOR } else { grace };
        self.latest.contains(&address) || self.listed_at.get(&address).is_some_and(|at| now - *at < span)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn omitted_addresses() {
        let address = |port: u16| SocketAddr::from(([127, 0, 0, 1], port));
        type Lookup = (u64, &'static [u16]);
        let cases: [(&[Lookup], bool); 6] = [
            (&[(0, &[1, 2]), (19, &[2])], true),
            (&[(0, &[1, 2]), (20, &[2])], false),
            (&[(0, &[1]), (900, &[])], true),
            (&[(0, &[1, 2]), (1, &[3]), (2, &[2]), (599, &[3])], true),
            (&[(0, &[1, 2]), (1, &[3]), (2, &[2]), (600, &[3])], false),
            (&[(0, &[2]), (1, &[3]), (2, &[1, 2]), (580, &[1, 2]), (602, &[2])], false),
        ];
        for (lookups, is_kept) in cases {
            let start = Instant::now();
            let mut now = start;
            let mut listing = Listing::default();
            for (second, ports) in lookups {
                now = start + Duration::from_secs(*second);
                listing.record(ports.iter().copied().map(address).collect(), now);
            }
            assert_eq!(listing.may_have(address(1), Duration::from_secs(20), now), is_kept, "{lookups:?}");
        }
    }
}
