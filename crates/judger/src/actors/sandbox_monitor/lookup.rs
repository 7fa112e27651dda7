//! Which sandboxes one entry of `--sandbox` stands for.
//!
//! A lookup may return only some addresses of a name. So a sandbox whose address is omitted stays in service for a
//! while, as long as it works.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use judge_relay_base::dns::{Dns, Listing};
use tokio::time::Instant;

use crate::sandbox::go_judge::GoJudge;
use crate::sandbox::silence::timeout_excluding_stalls;
use crate::sandbox::{LOCAL, Place, Sandbox, Source};

/// How long an omitted sandbox stays, unless the lookups are known to be partial.
const OMITTED_FOR: Duration = Duration::from_secs(20);
/// The wait for the check of an omitted sandbox.
const CHECK_LIMIT: Duration = Duration::from_secs(5);

/// Sandboxes by name.
pub type Sandboxes = BTreeMap<String, FoundSandbox>;

#[derive(Clone)]
pub struct FoundSandbox {
    pub sandbox: Arc<dyn Sandbox>,
    pub slots: usize,
    /// It has passed a check after the lookups omitted its address. A dead server loses its address too, so only this
    /// shows that it is removed on purpose.
    pub is_unlisted: bool,
}

/// What the lookups of one source have found.
#[derive(Clone, Default)]
pub struct Discovery {
    listing: Listing,
    pub sandboxes: Sandboxes,
    /// The sandboxes that the last lookup has found to be removed on purpose.
    pub removed: Vec<String>,
}

impl Discovery {
    /// The state after a lookup that has found these sandboxes.
    pub async fn after(mut self, mut found: Sandboxes, now: Instant) -> Discovery {
        self.removed.clear();
        // A failed lookup must not remove sandboxes that work.
        if found.is_empty() {
            return self;
        }
        self.listing.record(found.keys().filter_map(|name| name.parse().ok()).collect(), now);
        let mut omitted = Vec::new();
        for (name, known) in std::mem::take(&mut self.sandboxes) {
            match found.get_mut(&name) {
                // The first client of a server stays, because it knows the files there.
                Some(listed) => listed.sandbox = known.sandbox,
                None => omitted.push((name, known)),
            }
        }
        let checks =
            join_all(omitted.iter().map(|(_, known)| timeout_excluding_stalls(CHECK_LIMIT, known.sandbox.check())))
                .await;
        for ((name, known), check) in omitted.into_iter().zip(checks) {
            let works = matches!(check, Some(Ok(())));
            if works && name.parse().is_ok_and(|address| self.listing.may_have(address, OMITTED_FOR, now)) {
                found.insert(name, FoundSandbox { is_unlisted: true, ..known });
            } else if works || known.is_unlisted {
                self.removed.push(name);
            }
        }
        Discovery { sandboxes: found, ..self }
    }
}

/// The sandboxes that one lookup of a source finds; none if it fails.
pub async fn look_up(source: &Source, dns: &Dns) -> Sandboxes {
    let with_slots = |sandbox: Arc<dyn Sandbox>| FoundSandbox { sandbox, slots: source.slots, is_unlisted: false };
    let (authority, access) = match &source.place {
        Place::Local(sandbox) => return Sandboxes::from([(LOCAL.to_owned(), with_slots(Arc::clone(sandbox) as _))]),
        Place::GoJudge { authority, access } => (authority, access),
    };
    let addresses = dns.socket_addresses(authority).await;
    // A server with an address of each family must not count twice.
    let has_ipv4 = addresses.iter().any(SocketAddr::is_ipv4);
    let addresses = addresses.into_iter().filter(|address| address.is_ipv4() == has_ipv4);
    addresses
        .map(|address| (address.to_string(), with_slots(Arc::new(GoJudge::new(address, Arc::clone(access))))))
        .collect()
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use async_trait::async_trait;

    use super::*;
    use crate::content::Content;
    use crate::sandbox::{Beginning, Command, File, Outcome, SandboxError};

    /// It responds only to checks, and to so many of them.
    struct Checked(AtomicUsize);

    #[async_trait(?Send)]
    impl Sandbox for Checked {
        async fn check(&self) -> Result<(), SandboxError> {
            let counted = self.0.try_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(1));
            counted.map(drop).map_err(|_| SandboxError::Unreachable("refused".to_owned()))
        }

        async fn put(&self, _: &Content) -> Result<File, SandboxError> {
            unreachable!()
        }

        async fn get(&self, _: &File, _: u64) -> Result<Beginning, SandboxError> {
            unreachable!()
        }

        async fn run(&self, _: &[Command<'_>]) -> Result<Vec<Outcome>, SandboxError> {
            unreachable!()
        }
    }

    /// The port of a sandbox is the number of checks that it passes.
    fn found(ports: &[usize]) -> Sandboxes {
        let sandbox =
            |port: usize| FoundSandbox { sandbox: Arc::new(Checked(port.into())), slots: 1, is_unlisted: false };
        ports.iter().map(|port| (format!("127.0.0.1:{port}"), sandbox(*port))).collect()
    }

    fn ports<'a>(names: impl IntoIterator<Item = &'a String>) -> String {
        names.into_iter().map(|name| name.trim_start_matches("127.0.0.1:")).collect()
    }

    #[tokio::test]
    async fn an_omitted_sandbox_stays_while_it_works() {
        let start = Instant::now();
        let mut discovery = Discovery::default();
        for (second, listed, kept, removed) in [
            (0, &[0, 1, 8, 9][..], "0189", ""),
            (2, &[9], "189", ""),
            (4, &[], "189", ""),
            (19, &[9], "89", "1"),
            (20, &[9], "9", "8"),
            (22, &[8], "89", ""),
            (300, &[8], "89", ""),
        ] {
            discovery = discovery.after(found(listed), start + Duration::from_secs(second)).await;
            assert_eq!([ports(discovery.sandboxes.keys()), ports(&discovery.removed)], [kept, removed], "{second}");
        }
    }
}
