//! What the judge reports of itself: heng-controller to a key of role `observer`, and `judge-relay judger` to any replica.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use judge_relay_judging::languages::KnownLanguage;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use super::connections::Connections;
use super::judge::JudgeKind;
use super::lost_judgers::{Increase, LostJudgers, REMEMBERED};
use super::roster::{Poll, Roster};
use super::starts::{Starts, Succession};
use super::{Time, elapsed, is_recent};
use crate::flow::faults::failing_languages;
use crate::flow::waiting_jobs::WaitingJobs;
use crate::judger_status::{JudgerStatus, KIND, LanguageHealth, SandboxStatus, ServiceProbe};
use crate::link::FailingTransfer;

/// An older report decides nothing and is not shown.
const FRESH: Duration = Duration::from_secs(5);
/// An idle judger's unchanged report is stored again after this long.
pub(super) const IDLE_KEPT: Duration = Duration::from_millis(6_500);
/// More undelivered results than this, for this long, are a problem. Workers report every 3 s, so a few are only noise.
const PILE: usize = 20;
const PILE_FOR: Duration = Duration::from_secs(60);
const NAME_CHARACTERS_MAX: usize = 64;

/// A worker that heng-controller considers connected, or a sandbox of `judge-relay judger`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Judger {
    /// The name that the worker gave itself. It isn't necessarily unique.
    pub name: String,
    /// The number of jobs that it can run concurrently, or 0 if it's disabled.
    pub capacity: usize,
    /// The number of jobs that it had when it last reported, which can be up to 3 seconds ago.
    pub load: usize,
}

/// The latest status. The counts include the jobs of other clients.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SystemStatus {
    /// Just before it was requested.
    pub at: Time,
    /// Jobs that wait for a worker.
    pub queued: usize,
    /// The judger's busy slots mostly wait for test data or outputs.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub waits_for_transfers: bool,
    /// See [`JudgerStatus::jobs_awaiting_link`].
    pub jobs_awaiting_link: usize,
    /// Callbacks that wait for their first try.
    pub callbacks_queued: usize,
    /// Jobs that neither wait nor run: undelivered results and lost jobs.
    pub undelivered: usize,
    /// The workers, by name.
    pub judgers: Vec<Judger>,
    /// Workers that worked recently and no longer do.
    pub lost_judgers: Option<LostJudgers>,
    /// Empty for the judger, which never lists a sandbox twice.
    #[serde(skip_serializing_if = "Connections::is_empty")]
    connections: Connections,
    /// None for the judger, which says which sandboxes were removed on purpose.
    #[serde(skip_serializing_if = "Option::is_none")]
    increase: Option<Increase>,
    /// When the judge last held no job at all.
    pub empty_at: Option<Time>,
    pile_since: Option<Time>,
    /// Empty for heng-controller.
    pub languages: Vec<KnownLanguage>,
    /// The languages that worked until the judger restarted and that it's still testing, with their earlier versions.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    retested_languages: BTreeMap<String, Vec<String>>,
    /// None for heng-controller.
    pub sandboxes: Option<Vec<SandboxStatus>>,
    /// Empty for heng-controller.
    pub starts: Starts,
    /// None unless the judge lists its jobs. Read it through [`Queue`](super::judge::Queue).
    pub(crate) waiting: Option<WaitingJobs>,
    /// The number of jobs that wait for a sandbox with their language, by language.
    pub waiting_languages: BTreeMap<String, usize>,
    /// See [`JudgerStatus::split_languages`].
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub split_languages: BTreeMap<String, BTreeSet<String>>,
    /// The error of a step that the judger is repeating.
    pub last_error: Option<String>,
    pub failing_transfers: Vec<FailingTransfer>,
    /// Since when each of these languages has failed in all sandboxes.
    pub(crate) failing_languages: BTreeMap<String, Time>,
}

impl SystemStatus {
    /// Reads an answer of `GET /judger/systemStatus` that follows the report `before`; none if it lacks the counts.
    pub fn read(body: &[u8], before: &SystemStatus, at: Time) -> Option<SystemStatus> {
        let status: Value = serde_json::from_slice(body).ok()?;
        let task = &status["controller"]["task"];
        let (known, queued) = (count(&task["inDb"])?, count(&task["inQueue"])?);
        let is_open = |listed: &&Value| matches!(listed["status"].as_str(), Some("online" | "disabled"));
        let open: Vec<&Value> = status["judgers"].as_array()?.iter().filter(is_open).collect();
        let connections = before.connections.after(&open, at);
        let mut judgers: Vec<Judger> =
            open.into_iter().filter(|listed| !connections.is_replaced(listed)).map(judger).collect();
        judgers.sort_by(|one, other| one.name.cmp(&other.name));
        let undelivered = known.saturating_sub(queued + judgers.iter().map(|judger| judger.load).sum::<usize>());
        Some(SystemStatus {
            at,
            queued,
            callbacks_queued: count(&task["cbQueue"])?,
            undelivered,
            lost_judgers: before.lost_with(&judgers, &[], at),
            connections,
            increase: before.increase_with(&judgers, at),
            judgers,
            empty_at: if known == 0 { Some(at) } else { before.empty_at },
            pile_since: before.pile_with(undelivered, at),
            ..SystemStatus::default()
        })
    }

    /// Adds a poll to the roster, and returns the report that follows this one; none unless the active judger has
    /// answered. What the others report proves nothing about its jobs.
    pub fn with_poll(mut self, roster: &mut Roster, poll: &Poll, at: Time, now: Time) -> Option<SystemStatus> {
        let succession = roster.follow(poll, now);
        let status = poll.of(roster.active()?)?.status.clone();
        if let Some(succession) = succession.filter(|succession| *succession != Succession::Restart) {
            self.starts.take_over(&status.start_id, succession, now);
        }
        Some(self.with_judger(status, at, now))
    }

    /// The report that follows this one, from a status that was requested after `at` and arrived before `now`.
    pub fn with_judger(&self, status: JudgerStatus, at: Time, now: Time) -> SystemStatus {
        let mut starts = self.starts.clone();
        starts.hear(&status.start_id, Duration::from_millis(status.uptime_ms), now);
        // While several judgers answer, one that is empty says nothing about the jobs of the others.
        let is_empty = [status.queued, status.running, status.undelivered] == [0; 3] && !starts.are_concurrent(now);
        let lists_jobs = !starts.are_concurrent(now);
        let waiting = lists_jobs.then(|| WaitingJobs::after(self.waiting.as_ref(), &status));
        let judger = |sandbox: &SandboxStatus| Judger {
            name: sandbox.name.clone(),
            capacity: if sandbox.fault.is_none() { sandbox.slots } else { 0 },
            load: sandbox.load,
        };
        let judgers: Vec<Judger> = status.sandboxes.iter().map(judger).collect();
        // A judger that has restarted or taken over begins without faults.
        let failed_before =
            if starts.changed_at == self.starts.changed_at { &self.failing_languages } else { &BTreeMap::new() };
        SystemStatus {
            at,
            queued: status.queued,
            waits_for_transfers: status.waits_for_transfers,
            jobs_awaiting_link: status.jobs_awaiting_link,
            callbacks_queued: status.undelivered,
            undelivered: status.undelivered,
            lost_judgers: self.lost_with(&judgers, &status.removed_sandboxes, at),
            connections: Connections::default(),
            increase: None,
            judgers,
            empty_at: if is_empty { Some(at) } else { self.empty_at },
            pile_since: self.pile_with(status.undelivered, at),
            failing_languages: failing_languages(failed_before, &status, at),
            retested_languages: self.retested_in(&status),
            languages: status.languages,
            sandboxes: Some(status.sandboxes),
            starts,
            waiting,
            waiting_languages: status.waiting_languages,
            split_languages: status.split_languages,
            last_error: status.link_failures.into_iter().next().map(|failure| failure.error),
            failing_transfers: status.failing_transfers,
        }
    }

    fn retested_in(&self, next: &JudgerStatus) -> BTreeMap<String, Vec<String>> {
        let is_retested = |language: &KnownLanguage| {
            next.languages.iter().any(|known| known.name == language.name)
                && LanguageHealth::of(&language.name, &next.sandboxes) == LanguageHealth::Untested
        };
        self.working_languages().filter(is_retested).map(|language| (language.name, language.versions)).collect()
    }

    /// The languages that work in some sandbox. Those that are being retested count until they fail.
    pub fn working_languages(&self) -> impl Iterator<Item = KnownLanguage> {
        self.languages.iter().filter_map(|language| match self.retested_languages.get(&language.name) {
            Some(versions) => Some(KnownLanguage { versions: versions.clone(), ..language.clone() }),
            None => (self.health_of(language) == LanguageHealth::Working).then(|| language.clone()),
        })
    }

    /// Is there a language that doesn't work yet, and whose self-test hasn't ended?
    pub fn is_testing_languages(&self) -> bool {
        self.languages.iter().any(|language| self.health_of(language) == LanguageHealth::Untested)
    }

    fn health_of(&self, language: &KnownLanguage) -> LanguageHealth {
        LanguageHealth::of(&language.name, self.sandboxes.as_deref().unwrap_or_default())
    }

    /// The workers that `removed` names count as if they had never been there.
    fn lost_with(&self, judgers: &[Judger], removed: &[String], at: Time) -> Option<LostJudgers> {
        let remaining: Vec<Judger> = self.judgers.iter().filter(|one| !removed.contains(&one.name)).cloned().collect();
        let lost = self.lost_judgers.map(|lost| lost.without(working(&self.judgers) - working(&remaining)));
        let previous = if is_recent(Some(self.at), REMEMBERED, at) { working(&remaining) } else { 0 };
        let previous = self.increase.map_or(previous, |increase| previous.min(increase.from));
        LostJudgers::after(lost, previous, working(judgers), at)
    }

    fn increase_with(&self, judgers: &[Judger], at: Time) -> Option<Increase> {
        let expected = self.lost_judgers.map_or(working(&self.judgers), |lost| lost.before);
        Increase::after(self.increase, expected, working(judgers), at)
    }

    fn pile_with(&self, undelivered: usize, at: Time) -> Option<Time> {
        (undelivered > PILE).then(|| self.pile_since.unwrap_or(at))
    }

    pub(super) fn author(&self) -> JudgeKind {
        if self.sandboxes.is_some() { JudgeKind::Judger } else { JudgeKind::Heng }
    }

    /// The usable slots of `judge-relay judger`. None for heng-controller, which can list dead workers.
    pub fn slots(&self) -> Option<usize> {
        match self.author() {
            JudgeKind::Judger => Some(self.capacity()),
            JudgeKind::Heng => None,
        }
    }

    /// How many jobs all verifications of problems may have together. One slot stays free, unless it is the only one.
    pub fn slots_for_verifications(&self) -> usize {
        self.capacity().saturating_sub(1).max(1)
    }

    pub(crate) fn capacity(&self) -> usize {
        self.judgers.iter().map(|judger| judger.capacity).fold(0, usize::saturating_add)
    }

    /// Does it still describe the judge?
    pub fn is_fresh(&self, now: Time) -> bool {
        is_recent(Some(self.at), if self.is_idle_judger() { IDLE_KEPT + FRESH } else { FRESH }, now)
    }

    /// Is it from `judge-relay judger`, which held no job?
    pub fn is_idle_judger(&self) -> bool {
        self.author() == JudgeKind::Judger && self.empty_at == Some(self.at)
    }

    /// Can it stay stored in place of `next`? Both must be of an idle judger, and differ only in their times.
    pub fn can_stand_for(&self, next: &SystemStatus) -> bool {
        let starts = next.starts.answered_like(&self.starts);
        self.is_idle_judger()
            && next.is_idle_judger()
            && is_recent(Some(self.at), IDLE_KEPT, next.at)
            && *self == SystemStatus { at: self.at, empty_at: self.empty_at, starts, ..next.clone() }
    }

    /// Does any worker take jobs?
    pub fn has_judger(&self) -> bool {
        working(&self.judgers) > 0
    }

    /// Does any worker hold a job?
    pub(crate) fn is_busy(&self) -> bool {
        self.judgers.iter().any(|judger| judger.load > 0)
    }

    /// Have undelivered results piled up?
    pub fn has_pile(&self) -> bool {
        self.pile_since.is_some_and(|since| elapsed(since, self.at) >= PILE_FOR)
    }
}

/// How many of them take jobs.
pub fn working(judgers: &[Judger]) -> usize {
    judgers.iter().filter(|judger| judger.capacity > 0).count()
}

/// Reads the status of `judge-relay judger`; none if it is something else. Its texts quote compilers and sandboxes, and lose
/// U+0000, which PostgreSQL cannot store.
pub fn read_judger_status(body: &[u8]) -> Option<JudgerStatus> {
    let mut status: JudgerStatus = serde_json::from_slice(body).ok()?;
    for sandbox in &mut status.sandboxes {
        let reasons = sandbox.failed_languages.iter_mut().map(|failed| &mut failed.reason);
        reasons.chain(&mut sandbox.fault).for_each(|text| text.retain(|character| character != '\0'));
    }
    if let Some(ServiceProbe::Failed { reason }) = &mut status.service {
        reason.retain(|character| character != '\0');
    }
    for version in status.languages.iter_mut().flat_map(|language| &mut language.versions) {
        version.retain(|character| !character.is_control());
    }
    (status.kind == KIND && !status.start_id.is_empty()).then_some(status)
}

fn count(value: &Value) -> Option<usize> {
    usize::try_from(u32::try_from(value.as_u64()?).ok()?).ok()
}

/// heng-controller passes on unchecked what a worker says of itself.
fn judger(listed: &Value) -> Judger {
    let capacity = count(&listed["info"]["maxTaskCount"]).filter(|_| listed["status"] == "online").unwrap_or(0);
    let name = listed["info"]["name"].as_str().unwrap_or("unnamed");
    let jobs = |field| count(&listed["report"]["judge"][field]).unwrap_or(0);
    Judger {
        name: name.chars().filter(|character| !character.is_control()).take(NAME_CHARACTERS_MAX).collect(),
        capacity,
        load: jobs("total").saturating_sub(jobs("finished")),
    }
}
