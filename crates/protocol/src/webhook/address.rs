//! Which addresses a webhook or a download may reach. The caller resolves the host, and connects only to addresses that this returns.

use std::net::{IpAddr, Ipv4Addr};

use ipnet::IpNet;
use url::{Host, Url};

/// The only tenant that may reach private addresses by default. It's the one that the operator's own site uses.
const TRUSTED_TENANT: &str = "default";
const PRIVATE: &str = "10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 100.64.0.0/10 fc00::/7";

/// Names for ranges, and whether the trusted tenant may reach each by default. Addresses in none of them are allowed.
const GROUPS: [(&str, bool, &str); 5] = [
    ("private", true, PRIVATE),
    ("loopback", false, "127.0.0.0/8 ::1"),
    ("link-local", false, "169.254.0.0/16 fe80::/10"),
    (
        "metadata",
        false,
        "169.254.169.254 169.254.170.2 169.254.170.23 169.254.0.23 100.100.100.200 168.63.129.16 192.0.0.192 \
         fd00:ec2::/32 fd20:ce::254 fe80::a9fe:a9fe",
    ),
    // Linux takes an unspecified address for loopback.
    ("reserved", false, "0.0.0.0/8 224.0.0.0/3 ::/96 ff00::/8"),
];

/// Other ranges that the internet does not route: for protocols, benchmarks, documentation and local NAT64, and site-local ones.
const UNROUTED: &str =
    "192.0.0.0/24 198.18.0.0/15 192.0.2.0/24 198.51.100.0/24 203.0.113.0/24 2001:db8::/32 64:ff9b:1::/48 fec0::/10";

/// Whether anybody could reach this address. What another one answers is internal to the service's network.
pub fn is_public(address: IpAddr) -> bool {
    let address = address.to_canonical();
    let lists = GROUPS.iter().map(|(.., group)| *group).chain([UNROUTED]);
    !lists.flat_map(|list| list.split(' ')).filter_map(range).any(|range| range.contains(&address))
        && translated(address).is_none_or(|inner| is_public(inner.into()))
}

/// Parses group names, addresses and CIDR ranges, separated by commas.
pub fn parse_ranges(list: &str) -> Result<Vec<IpNet>, String> {
    let mut ranges = Vec::new();
    for item in list.split(',').map(str::trim).filter(|item| !item.is_empty()) {
        match GROUPS.iter().find(|(name, ..)| *name == item) {
            Some((.., group)) => ranges.extend(group.split(' ').filter_map(range)),
            None => ranges.push(range(item).ok_or_else(|| {
                let names = GROUPS.map(|(name, ..)| name).join(", ");
                format!("must list addresses, ranges such as 10.1.0.0/16, or {names}; {item:?} is none of these")
            })?),
        }
    }
    Ok(ranges)
}

fn range(text: &str) -> Option<IpNet> {
    text.parse().ok().or_else(|| Some(text.parse::<IpAddr>().ok()?.into()))
}

/// The smallest range that contains an address decides. Among equal ranges, deny beats allow, and both beat the default.
#[derive(Clone, Debug)]
pub struct AddressPolicy {
    /// Each range with whether it is allowed, in rising precedence.
    rules: Vec<(IpNet, bool)>,
}

/// No address of a host is allowed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "must not lead to a loopback, link-local, metadata or denied address; only the default tenant may use a private \
     one. Use another host, or add its address to JUDGE_RELAY_WEBHOOK_ALLOW"
)]
pub struct AddressRefused;

/// One policy for the trusted tenant and one for the others, or something that's built from each, such as a client.
#[derive(Clone, Debug)]
pub struct ByTenant<T> {
    /// For the `default` tenant, and for jobs from a backend that doesn't have tenants.
    pub trusted: T,
    /// For all other tenants.
    pub others: T,
}

/// Whether a tenant may reach private addresses by default. The name is empty if a job's sender doesn't have tenants.
pub fn is_trusted(tenant: &str) -> bool {
    tenant == TRUSTED_TENANT || tenant.is_empty()
}

impl<T> ByTenant<T> {
    /// The one for this tenant.
    pub fn of(&self, tenant: &str) -> &T {
        if is_trusted(tenant) { &self.trusted } else { &self.others }
    }

    /// Builds something from each.
    pub fn map<U>(self, build: impl Fn(T) -> U) -> ByTenant<U> {
        ByTenant { trusted: build(self.trusted), others: build(self.others) }
    }
}

impl AddressPolicy {
    /// Each tenant's defaults with these exceptions, which apply to all tenants.
    pub fn by_tenant(allow: &[IpNet], deny: &[IpNet]) -> ByTenant<AddressPolicy> {
        let trusted = AddressPolicy::new(allow, deny);
        let private = PRIVATE.split(' ').filter_map(range).map(|range| (range, false));
        let others = AddressPolicy { rules: private.chain(trusted.rules.iter().copied()).collect() };
        ByTenant { trusted, others }
    }

    /// The trusted tenant's defaults with these exceptions.
    pub fn new(allow: &[IpNet], deny: &[IpNet]) -> AddressPolicy {
        let refused = GROUPS.iter().filter(|(_, is_allowed, _)| !is_allowed).flat_map(|(.., group)| group.split(' '));
        let mut rules: Vec<_> = refused.filter_map(range).map(|range| (range, false)).collect();
        rules.extend(allow.iter().map(|range| (*range, true)));
        rules.extend(deny.iter().map(|range| (*range, false)));
        AddressPolicy { rules }
    }

    /// Allows every address.
    pub fn any() -> AddressPolicy {
        AddressPolicy { rules: Vec::new() }
    }

    fn allows(&self, address: IpAddr) -> bool {
        let matching = self.rules.iter().filter(|(range, _)| range.contains(&address));
        matching.max_by_key(|(range, _)| range.prefix_len()).is_none_or(|(_, is_allowed)| *is_allowed)
            && translated(address).is_none_or(|inner| self.allows(inner.into()))
    }

    /// The allowed addresses of a URL, in the resolver's order. `resolve` is called only for a host name.
    pub fn check(&self, url: &Url, resolve: impl FnOnce(&str) -> Vec<IpAddr>) -> Result<Vec<IpAddr>, AddressRefused> {
        let found = match url.host().ok_or(AddressRefused)? {
            Host::Domain(name) => resolve(name),
            Host::Ipv4(address) => vec![address.into()],
            Host::Ipv6(address) => vec![address.into()],
        };
        let allowed: Vec<_> = found.iter().map(IpAddr::to_canonical).filter(|address| self.allows(*address)).collect();
        if allowed.is_empty() && !found.is_empty() { Err(AddressRefused) } else { Ok(allowed) }
    }

    /// Checks a URL when it is saved, as far as that is possible without DNS. Returns it normalised.
    pub fn parse_url(&self, text: &str) -> Result<String, String> {
        let url = super::parse_url(text)?;
        let localhost = |name: &str| match name.trim_end_matches('.').rsplit('.').next() {
            Some("localhost") => vec![Ipv4Addr::LOCALHOST.into()],
            _ => Vec::new(),
        };
        self.check(&url, localhost).map_err(|refused| refused.to_string())?;
        Ok(url.into())
    }
}

/// The IPv4 address that a NAT64 or 6to4 gateway would forward to.
fn translated(address: IpAddr) -> Option<Ipv4Addr> {
    let IpAddr::V6(address) = address else { return None };
    match address.segments() {
        [0x64, 0xff9b, .., high, low] | [0x2002, high, low, ..] => {
            Some((u32::from(high) << 16 | u32::from(low)).into())
        }
        _ => None,
    }
}
