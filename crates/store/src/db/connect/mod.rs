//! Chooses the server: the hosts of `DATABASE_URL` in turn, each under one time limit, until one is the current primary.
//!
//! All pools of a process share one [`Connector`], so what one connection finds out holds for all.

mod barred;
mod error;
mod link;
mod liveness;
mod primaries;
mod requirements;
mod scarcity;
mod session;
mod socket;
mod target;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Instant;

use judge_relay_base::dns::{Dns, DnsFault};
use judge_relay_protocol::position::Timeline;
use judge_relay_protocol::rivals::Rivals;
use tokio_postgres::config::{Host, TargetSessionAttrs};

pub use self::error::{ConnectCause, ConnectError};
pub(crate) use self::link::Owner;
use self::link::{Link, Server};
use self::primaries::Usage;
pub use self::requirements::ServerFacts;
use self::session::Login;
pub(crate) use self::session::Purpose;
pub use self::session::ReadyConnection;
pub use self::target::Target;
use crate::StoreError;

/// Opens connections to one database. Clones share what they know.
#[derive(Clone)]
pub struct Connector(Arc<Shared>);

struct Shared {
    target: Target,
    dns: Dns,
    known: Mutex<Known>,
    probing: tokio::sync::Mutex<()>,
    first_connections_wanted: tokio::sync::Notify,
}

#[derive(Default)]
struct Known {
    /// The server that worked last.
    preferred: Option<Server>,
    links: Vec<Weak<Link>>,
    /// The highest timeline of each system that a replica has used. The last is that of the server in use.
    timelines: Vec<Timeline>,
    /// Set while the only primary that can be found is an old one.
    outdated: Option<Timeline>,
    /// When all hosts were last asked, and those that took writes if there were several.
    survey: Option<(Instant, Vec<String>)>,
    rivals: Rivals,
    /// The last refusal for a connection limit.
    refusal: Option<(Instant, ConnectError)>,
    /// The parts of pools that keep a connection open.
    keepers: Vec<Owner>,
    /// Why pools hand out no connections yet.
    on_hold: Option<StoreError>,
}

impl Connector {
    /// Connects to nothing yet. The error continues a sentence that begins with the variable's name.
    pub fn new(url: &str) -> Result<Connector, String> {
        let target = Target::parse(url)?;
        let shared = Shared {
            target,
            dns: Dns::default(),
            known: Mutex::default(),
            probing: Default::default(),
            first_connections_wanted: Default::default(),
        };
        Ok(Connector(Arc::new(shared)))
    }

    /// A connection outside every pool and without a statement limit.
    pub async fn single(&self) -> Result<ReadyConnection, ConnectError> {
        self.open(Purpose::SINGLE).await
    }

    /// While a reason is set, all pools fail with it at once.
    pub fn hold_pools(&self, reason: Option<StoreError>) {
        self.known().on_hold = reason;
    }

    pub(crate) fn on_hold(&self) -> Option<StoreError> {
        self.known().on_hold.clone()
    }

    async fn open(&self, purpose: Purpose) -> Result<ReadyConnection, ConnectError> {
        let (login, deadline) = self.login(purpose).await?;
        self.until(deadline, login.into_session(self, purpose)).await
    }

    /// Also returns when the time limit of that server ends.
    async fn login(&self, purpose: Purpose) -> Result<(Login, tokio::time::Instant), ConnectError> {
        let (target, last) = (self.target(), self.known().preferred);
        let preferred = last.unwrap_or_default();
        let (mut failures, mut read_only, mut outdated) = (Vec::new(), None, None);
        // Writable servers that no replica is known to have used, and hosts that may be in use and have refused the login.
        let (mut unused, mut refusing) = (Vec::new(), Vec::new());
        for endpoint in (preferred.endpoint..target.endpoints.len()).chain(0..preferred.endpoint) {
            let mut failed = |error: ConnectError| {
                let is_refusal = matches!(
                    error.cause,
                    ConnectCause::TooManyConnections | ConnectCause::PoolerFull | ConnectCause::Rejected
                );
                if is_refusal && last.is_none_or(|last| last.endpoint == endpoint) {
                    refusing.push(endpoint);
                }
                failures.push(error.after(&target.endpoints[endpoint]));
            };
            let mut servers = self.resolve(endpoint).await.map_err(&mut failed).unwrap_or_default();
            servers.sort_by_key(|server| *server != preferred);
            let has_choice = target.endpoints.len() > 1 || servers.len() > 1;
            for server in servers {
                let deadline = self.deadline();
                let examined = async {
                    let login = Login::to(target, server, purpose).await?;
                    self.refuse_barred(&login)?;
                    let usage = if has_choice { self.usage(&login).await? } else { Usage::Used };
                    Ok((login, usage))
                };
                let Ok((login, usage)) = self.until(deadline, examined).await.map_err(&mut failed) else {
                    continue;
                };
                if let Err(error) = self.admit(&login.link, usage) {
                    outdated = login.link.state().timeline;
                    failed(error);
                } else if !login.is_read_only
                    || target.common.get_target_session_attrs() == TargetSessionAttrs::ReadOnly
                {
                    if usage == Usage::Used {
                        self.choose(&login.link);
                        return Ok((login, deadline));
                    }
                    unused.push((usage, login));
                } else if login.is_standby && target.endpoints.len() > 1 {
                    failed(ConnectError::new(ConnectCause::NotPrimary, "it is a standby"));
                } else {
                    read_only = Some(login);
                }
            }
        }
        match self.fail_over(unused, &refusing) {
            Ok(Some(login)) => return Ok((login, self.deadline())),
            Ok(None) => {}
            Err(error) => failures.push(error),
        }
        self.known().outdated = outdated;
        // Without a writable server, reads still work.
        read_only.map(|login| (login, self.deadline())).ok_or_else(|| {
            let all = failures.into_iter().reduce(ConnectError::and);
            all.unwrap_or_else(|| ConnectError::new(ConnectCause::Unreachable, "the host has no address"))
        })
    }

    async fn resolve(&self, endpoint: usize) -> Result<Vec<Server>, ConnectError> {
        let given = &self.target().endpoints[endpoint];
        let (Host::Tcp(name), None) = (&given.host, given.address) else {
            return Ok(vec![Server { endpoint, address: given.address }]);
        };
        match self.0.dns.addresses(name).await {
            Ok(found) => Ok(found.into_iter().map(|address| Server { endpoint, address: Some(address) }).collect()),
            Err(error) => Err(ConnectError::new(ConnectCause::Unreachable, error.to_string())),
        }
    }

    /// The hosts whose last lookup has failed or was slow.
    pub fn dns_faults(&self) -> Vec<DnsFault> {
        self.0.dns.faults()
    }

    /// Makes this the server in use. Older timelines are refused from now on.
    fn choose(&self, link: &Link) {
        let (server, timeline) = (link.server, link.state().timeline);
        let mut known = self.known();
        if let Some(timeline) = timeline {
            known.require(timeline);
            known.timelines.sort_by_key(|other| other.system == timeline.system);
        }
        known.outdated = None;
        // Kept connections have no age limit, so they would stay with the previous server for as long as it runs.
        let started = link.state().server_started.clone();
        for other in known.links.iter().filter_map(Weak::upgrade) {
            if other.owner.is_some() && other.state().server_started != started {
                other.retire();
            }
        }
        if known.preferred.replace(server).is_some_and(|before| before.endpoint != server.endpoint) {
            log::info!("PostgreSQL's primary is now {}", self.target().endpoints[server.endpoint]);
        }
    }

    /// Registers a new connection, unless its server is on an older timeline than one that was used. A server that was used itself
    /// makes older ones outdated.
    fn admit(&self, link: &Arc<Link>, usage: Usage) -> Result<(), ConnectError> {
        let timeline = link.state().timeline;
        let mut known = self.known();
        known.links.retain(|link| link.strong_count() > 0);
        known.links.push(Arc::downgrade(link));
        let Some(timeline) = timeline else { return Ok(()) };
        if usage == Usage::Used {
            known.require(timeline);
        }
        let is_newer = |other: &&Timeline| other.system == timeline.system && other.number > timeline.number;
        let Some(highest) = known.timelines.iter().find(is_newer).map(|newer| newer.number) else { return Ok(()) };
        let text = format!(
            "it is an old primary (timeline {}, but {highest} was in use), so nothing is written to it; see `judge-relay status`",
            timeline.number
        );
        Err(ConnectError::new(ConnectCause::Outdated, text))
    }

    /// Refuses servers of this system with a lower timeline from now on, and closes the connections to them.
    pub fn require_timeline(&self, timeline: Timeline) {
        self.known().require(timeline);
    }

    /// Forgets that this system had a higher timeline.
    pub fn accept_timeline(&self, timeline: Timeline) {
        let mut known = self.known();
        known.timelines.retain(|other| other.system != timeline.system);
        known.require(timeline);
        known.outdated.take_if(|outdated| *outdated == timeline);
    }

    /// The highest timeline known of the system in use.
    pub fn known_timeline(&self) -> Option<Timeline> {
        self.known().timelines.last().copied()
    }

    /// The timeline of the only primary that the last attempt found, if that was an old one.
    pub fn outdated_server(&self) -> Option<Timeline> {
        self.known().outdated
    }

    async fn limited<T>(&self, exchange: impl Future<Output = Result<T, ConnectError>>) -> Result<T, ConnectError> {
        self.until(self.deadline(), exchange).await
    }

    fn deadline(&self) -> tokio::time::Instant {
        tokio::time::Instant::now() + self.target().connect_limit
    }

    async fn until<T>(
        &self,
        deadline: tokio::time::Instant,
        exchange: impl Future<Output = Result<T, ConnectError>>,
    ) -> Result<T, ConnectError> {
        let silent = |_| ConnectError::no_answer(self.target().connect_limit);
        tokio::time::timeout_at(deadline, exchange).await.map_err(silent)?
    }

    fn target(&self) -> &Target {
        &self.0.target
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.0.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn links(&self) -> Vec<Arc<Link>> {
        self.known().links.iter().filter_map(Weak::upgrade).collect()
    }
}

impl Known {
    fn require(&mut self, timeline: Timeline) {
        match self.timelines.iter_mut().find(|known| known.system == timeline.system) {
            Some(known) if known.number >= timeline.number => return,
            Some(known) => *known = timeline,
            None => self.timelines.insert(0, timeline),
        }
        let is_older = |other: Timeline| other.system == timeline.system && other.number < timeline.number;
        let links = self.links.iter().filter_map(Weak::upgrade);
        links.filter(|link| link.state().timeline.is_some_and(is_older)).for_each(|link| link.close());
    }
}
