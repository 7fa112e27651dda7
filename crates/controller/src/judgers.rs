//! Polls `judge-relay judger` at all its addresses, and routes the replica's requests to the active one.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use judge_relay_config::ControllerConfig;
use judge_relay_http_client::{NoAddress, addresses_of};
use judge_relay_protocol::controller::roster::{Heard, Poll};
use judge_relay_protocol::judger_status::{BESIDE_OTHERS, JudgerStatus, ROUTE};
use tokio::time::{Instant, timeout, timeout_at};
use url::Url;

use crate::{Controller, Route, SharedRoute};

/// A status that takes longer is too old to use.
pub const POLL_LIMIT: Duration = Duration::from_secs(3);
/// How long a poll waits for the others after the active judger has answered.
const STANDBY_WAIT: Duration = Duration::from_millis(500);
const LOOKUP_INTERVAL: Duration = Duration::from_secs(2);
/// How long a poll waits for a lookup before it uses the previous one. A name server may have died with the judger.
const LOOKUP_SLICE: Duration = Duration::from_millis(250);
/// An address that has left DNS is polled until this long after it was last needed. Its judger may still have jobs.
const UNLISTED_FOR: Duration = Duration::from_secs(60);

/// One replica's view of the judgers.
pub struct Judgers {
    controller: Controller,
    /// The result of the last lookup that had one.
    listed: Vec<SocketAddr>,
    lookup: Option<LocalBoxFuture<'static, Vec<SocketAddr>>>,
    looked_up_at: Option<Instant>,
    endpoints: BTreeMap<SocketAddr, Endpoint>,
    /// The start id of the active judger, as last stored.
    active: Option<String>,
    /// Where it last answered.
    active_at: Vec<SocketAddr>,
    /// When a poll last heard several judgers.
    several_at: Option<Instant>,
}

struct Endpoint {
    client: Controller,
    /// The start id in the last poll, or why there was none.
    polled: Result<String, String>,
    /// When it last answered while it was listed, or while its judger had no listed address.
    needed_at: Option<Instant>,
}

impl Judgers {
    /// It sets the route of this client.
    pub fn new(controller: Controller) -> Judgers {
        Judgers {
            controller,
            listed: Vec::new(),
            lookup: None,
            looked_up_at: None,
            endpoints: BTreeMap::new(),
            active: None,
            active_at: Vec::new(),
            several_at: None,
        }
    }

    /// Asks at all addresses at once.
    pub async fn poll(&mut self) -> Poll {
        self.look_up().await;
        let mut answers = self.ask_all().await;
        let mut poll = Poll::default();
        for (address, endpoint) in &mut self.endpoints {
            let answer = answers.remove(address).unwrap_or_else(|| Err(format!("no answer within {POLL_LIMIT:?}")));
            endpoint.polled = answer.as_ref().map(|status| status.start_id.clone()).map_err(String::clone);
            let Ok(status) = answer else { continue };
            let is_listed = self.listed.contains(address);
            match poll.heard.iter_mut().find(|heard| heard.status.start_id == status.start_id) {
                Some(same) => same.is_listed |= is_listed,
                None => poll.heard.push(Heard { status, is_listed }),
            }
        }
        self.note_needed(&poll);
        let answers_at = |address| self.endpoints.get(address).is_some_and(|endpoint| endpoint.polled.is_ok());
        poll.is_cut_off = self.active_at.iter().any(|address| self.listed.contains(address))
            && !self.active_at.iter().any(answers_at);
        if poll.heard.len() > 1 {
            self.several_at = Some(Instant::now());
        }
        poll
    }

    /// A judger that answers at a listed address needs no other, such as that of its former proxy.
    fn note_needed(&mut self, poll: &Poll) {
        for (address, endpoint) in &mut self.endpoints {
            let heard = endpoint.polled.as_ref().ok().and_then(|start_id| poll.of(start_id));
            if heard.is_some_and(|heard| !heard.is_listed || self.listed.contains(address)) {
                endpoint.needed_at = Some(Instant::now());
            }
        }
    }

    async fn look_up(&mut self) {
        if self.lookup.is_none() && self.looked_up_at.is_none_or(|at| at.elapsed() >= LOOKUP_INTERVAL) {
            let authorities = authorities(&self.controller.config.controller);
            self.lookup = Some(async move { addresses_of(&authorities).await }.boxed_local());
        }
        let wait = if self.listed.is_empty() { POLL_LIMIT } else { LOOKUP_SLICE };
        if let Some(lookup) = &mut self.lookup
            && let Ok(found) = timeout(wait, lookup).await
        {
            self.lookup = None;
            self.looked_up_at = Some(Instant::now());
            if !found.is_empty() {
                self.listed = found;
            }
        }
        self.endpoints.retain(|address, endpoint| self.listed.contains(address) || is_recent(endpoint.needed_at));
        for address in &self.listed {
            self.endpoints.entry(*address).or_insert_with(|| {
                let Controller { config, tls, .. } = self.controller.clone();
                let client = Controller::new(config, tls).following(SharedRoute::new(Route::Judger(vec![*address])));
                Endpoint { client, polled: Err(String::new()), needed_at: None }
            });
        }
    }

    /// The answers that arrive in time.
    async fn ask_all(&self) -> BTreeMap<SocketAddr, Result<JudgerStatus, String>> {
        let target = if is_recent(self.several_at) { format!("{ROUTE}?{BESIDE_OTHERS}") } else { ROUTE.to_owned() };
        let mut asking = FuturesUnordered::new();
        for (address, endpoint) in &self.endpoints {
            asking.push(endpoint.client.status_at(&target).map(|answer| (*address, answer)));
        }
        let mut deadline = Instant::now() + POLL_LIMIT;
        let mut answers = BTreeMap::new();
        while let Ok(Some((address, answer))) = timeout_at(deadline, asking.next()).await {
            if answer.as_ref().is_ok_and(|status| Some(&status.start_id) == self.active.as_ref()) {
                deadline = deadline.min(Instant::now() + STANDBY_WAIT);
            }
            answers.insert(address, answer);
        }
        answers
    }

    /// Routes requests to the judger with this start id, as the last poll found it. Returns whether they now reach
    /// another judger, or one at all.
    pub fn follow(&mut self, active: Option<String>) -> bool {
        let is_other = active.is_some() && active != self.active;
        self.active = active.or(self.active.take());
        let addresses: Vec<SocketAddr> =
            self.active.iter().flat_map(|id| self.endpoints_of(id)).map(|(at, _)| *at).collect();
        if is_other || !addresses.is_empty() {
            self.active_at.clone_from(&addresses);
        }
        let route = if !addresses.is_empty() {
            Route::Judger(addresses)
        } else if self.endpoints.values().any(|endpoint| endpoint.polled.is_ok()) {
            Route::CutOff
        } else {
            Route::AnyAddress
        };
        let is_reached = matches!(route, Route::Judger(_));
        let before = self.controller.route.send_replace(route);
        is_reached && (is_other || !matches!(before, Route::Judger(_)))
    }

    /// Routes requests as for a judge that is no judger.
    pub fn follow_none(&mut self) {
        self.controller.route.send_replace(Route::AnyAddress);
    }

    fn endpoints_of(&self, start_id: &str) -> impl Iterator<Item = (&SocketAddr, &Endpoint)> {
        self.endpoints.iter().filter(move |(_, endpoint)| endpoint.polled.as_deref() == Ok(start_id))
    }

    /// A client of one judger that answered the last poll.
    pub fn client_of(&self, start_id: &str) -> Option<&Controller> {
        self.endpoints_of(start_id).next().map(|(_, endpoint)| &endpoint.client)
    }

    /// Where the active judger has answered, if there are other addresses too.
    pub fn chosen_address(&self) -> Option<SocketAddr> {
        self.active_at.first().copied().filter(|_| self.endpoints.len() > self.active_at.len())
    }

    /// Why the last poll has not heard the active judger, for operators.
    pub fn errors(&self) -> String {
        let failed =
            self.endpoints.iter().filter_map(|(address, endpoint)| Some((address, endpoint.polled.as_ref().err()?)));
        let errors: Vec<String> = match self.endpoints.len() {
            0 => vec![NoAddress::Unresolved.to_string()],
            1 => failed.map(|(_, why)| why.clone()).collect(),
            _ => failed.map(|(address, why)| format!("{why} at {address}")).collect(),
        };
        if errors.is_empty() {
            "the active judger is at none of this replica's addresses".to_owned()
        } else {
            errors.join("; ")
        }
    }
}

fn is_recent(at: Option<Instant>) -> bool {
    at.is_some_and(|at| at.elapsed() < UNLISTED_FOR)
}

/// Each `host:port` at which a judger may be.
fn authorities(config: &ControllerConfig) -> Vec<String> {
    if !config.addresses.is_empty() {
        return config.addresses.clone();
    }
    let of_url = |url: Url| Some(format!("{}:{}", url.host_str()?, url.port_or_known_default()?));
    Url::parse(&config.base_url).ok().and_then(of_url).into_iter().collect()
}
