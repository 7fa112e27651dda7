//! Chooses among several writable servers. A promotion alone proves no failover: somebody may be trying out a standby.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use judge_relay_protocol::position::Timeline;
use tokio_postgres::error::SqlState;

use super::link::Server;
use super::session::{Login, Purpose, set_all};
use super::{ConnectCause, ConnectError, Connector};

/// A server that has answered a statement within this time is reachable. The heartbeat alone sends one every two seconds.
const ANSWERS_WITHIN: Duration = Duration::from_secs(3);
/// A running process asks the other hosts this often while none takes writes, and waits this long for each.
const SURVEY_EVERY: Duration = Duration::from_secs(10);
const SURVEY_LIMIT: Duration = Duration::from_secs(2);

/// What a server's newest watermark says about it, from the worst choice to the best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Usage {
    /// There is none, or it was written on another system.
    Never,
    /// It was written before the server's promotion.
    BeforePromotion,
    /// It cannot be read now.
    Unknown,
    /// A replica has written on this timeline.
    Used,
}

/// A server that takes writes.
struct Writable {
    server: Server,
    /// The time of its start identifies a server behind two hosts.
    started: String,
    /// Its clock, in Unix seconds.
    now: i64,
    timeline: Option<Timeline>,
}

impl Connector {
    /// A server without a timeline cannot be compared with others, and counts as used.
    pub(super) async fn usage(&self, login: &Login) -> Result<Usage, ConnectError> {
        let Some(timeline) = login.link.state().timeline else { return Ok(Usage::Used) };
        let is_preferred = self.known().preferred == Some(login.link.server);
        if is_preferred && self.known_timeline() == Some(timeline) {
            return Ok(Usage::Used);
        }
        // The URL may set the search path. The statements are one transaction, so no setting stays behind in a pooler.
        let sql = format!(
            "{}SELECT WHERE set_config('lock_timeout', '500ms', true) IS NULL; \
             SELECT system, timeline FROM watermarks ORDER BY number DESC LIMIT 1",
            set_all(self.target().settings.iter(), true)
        );
        match login.row(&sql).await {
            Ok([system, _]) if system != timeline.system.to_string() => Ok(Usage::Never),
            Ok([_, number]) if number != timeline.number.to_string() => Ok(Usage::BeforePromotion),
            Ok(_) => Ok(Usage::Used),
            Err(error) if error.code() == Some(&SqlState::UNDEFINED_TABLE) => Ok(Usage::Never),
            Err(error) if error.code().is_some() => Ok(Usage::Unknown),
            Err(error) => Err(error.into()),
        }
    }

    /// Chooses the best of the `unused` servers, after no used one has accepted a login. It refuses a promoted standby while the
    /// server in use answers: on its open connections, or as one of the `refusing` hosts.
    pub(super) fn fail_over(
        &self,
        unused: Vec<(Usage, Login)>,
        refusing: &[usize],
    ) -> Result<Option<Login>, ConnectError> {
        let rank =
            |(usage, login): &(Usage, Login)| (*usage, login.link.state().timeline.map(|timeline| timeline.number));
        // Reversed, so that the first of equals wins.
        let Some((usage, login)) = unused.into_iter().rev().max_by_key(rank) else { return Ok(None) };
        let (endpoint, in_use) = (login.link.server.endpoint, self.known().preferred);
        // A name that has moved to another server is a failover, whatever the old server does.
        let answers = self.links().iter().any(|link| {
            let state = link.state();
            let is_recent = state.answered_at.is_some_and(|at| at.elapsed() < ANSWERS_WITHIN);
            Some(link.server) == in_use && link.server.endpoint != endpoint && is_recent && !state.is_retired
        });
        if usage == Usage::BeforePromotion && (answers || refusing.iter().any(|other| *other != endpoint)) {
            let text = format!(
                "{}: it was promoted, but is not used while another host answers; for a failover, stop the old primary",
                self.target().endpoints[endpoint]
            );
            return Err(ConnectError::new(ConnectCause::NotPrimary, text));
        }
        self.choose(&login.link);
        Ok(Some(login))
    }

    /// Asks all hosts, so that a new process skips an old primary even if it has no other record of the failover.
    pub(super) async fn learn_timelines(&self) {
        // A slow lookup must not use up the survey's time. The survey then has its result.
        join_all((0..self.target().endpoints.len()).map(|endpoint| self.resolve(endpoint))).await;
        let writable = self.survey(self.target().connect_limit, None, true).await;
        self.note_writable(writable);
    }

    /// Renews [`Connector::rival_primaries`] if that is due. It never changes the server in use.
    pub async fn look_for_primaries(&self) {
        if self.known().survey.as_ref().is_some_and(|(at, rivals)| rivals.is_empty() && at.elapsed() < SURVEY_EVERY) {
            return;
        }
        // The server in use is spared the extra connection, unless there is another one to compare it with.
        let in_use = self.known().preferred;
        let mut writable = self.survey(SURVEY_LIMIT, in_use, false).await;
        if !writable.is_empty() {
            writable = self.survey(SURVEY_LIMIT, None, false).await;
            self.note_rivals(&writable);
        }
        self.note_writable(writable);
    }

    /// The hosts of the servers that take writes, if there are several.
    pub fn rival_primaries(&self) -> Vec<String> {
        self.known().survey.as_ref().map(|(_, hosts)| hosts.clone()).unwrap_or_default()
    }

    /// Counts the time for which other servers take writes beside the one in use.
    fn note_rivals(&self, writable: &[Writable]) {
        let mut known = self.known();
        let Some(in_use) = writable.iter().find(|one| Some(one.server) == known.preferred) else { return };
        for other in writable.iter().filter(|other| other.server.endpoint != in_use.server.endpoint) {
            let host = self.target().endpoints[other.server.endpoint].to_string();
            // An old primary is refused for its timeline, which has its own command.
            let timelines = other.timeline.zip(in_use.timeline);
            let is_outdated =
                timelines.is_some_and(|(its, ours)| its.system == ours.system && its.number < ours.number);
            if other.started == in_use.started {
                known.rivals.clear(&host);
            } else if !is_outdated {
                known.rivals.saw_writable(&host, other.now);
            }
        }
    }

    fn note_writable(&self, writable: Vec<Writable>) {
        let by_start: BTreeMap<String, Server> = writable.into_iter().map(|one| (one.started, one.server)).collect();
        let host = |server: Server| self.target().endpoints[server.endpoint].to_string();
        let mut hosts: Vec<String> = by_start.into_values().map(host).collect();
        if hosts.len() < 2 {
            hosts.clear();
        } else if hosts != self.rival_primaries() {
            log::warn!("several PostgreSQL servers take writes: {}; see `judge-relay status`", hosts.join(", "));
        }
        self.known().survey = Some((Instant::now(), hosts));
    }

    /// Asks all hosts at once.
    async fn survey(&self, limit: Duration, except: Option<Server>, learns: bool) -> Vec<Writable> {
        let endpoints = &self.target().endpoints;
        if endpoints.len() < 2 {
            return Vec::new();
        }
        let deadline = tokio::time::Instant::now() + limit;
        let ask = |server| self.until(deadline, self.examine(server, learns));
        let ask_host = |endpoint| async move {
            let servers = self.until(deadline, self.resolve(endpoint)).await.unwrap_or_default();
            join_all(servers.into_iter().filter(|server| Some(*server) != except).map(ask)).await
        };
        let answers = join_all((0..endpoints.len()).map(ask_host)).await;
        answers.into_iter().flatten().filter_map(|answer| answer.ok()?).collect()
    }

    async fn examine(&self, server: Server, learns: bool) -> Result<Option<Writable>, ConnectError> {
        let login = Login::to(self.target(), server, Purpose::SINGLE).await;
        if login.as_ref().map_or_else(|error| error.is_standby, |login| login.is_standby) {
            self.clear_rival(&self.target().endpoints[server.endpoint].to_string());
        }
        let login = login?;
        // A trial installation may have written to a barred copy, which makes it look used.
        if learns && self.refuse_barred(&login).is_ok() {
            drop(self.admit(&login.link, self.usage(&login).await?));
        }
        let [now] = login.row("SELECT extract(epoch FROM clock_timestamp())::bigint").await?;
        let started = login.link.state().server_started.clone();
        let timeline = login.link.state().timeline;
        Ok((!login.is_read_only).then(|| Writable { server, started, now: now.parse().unwrap_or_default(), timeline }))
    }
}
