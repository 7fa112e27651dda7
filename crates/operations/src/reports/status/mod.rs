//! Problems that an operator should know about, with advice, worst first.
//!
//! The overview, `GET /v1/status` and `judge-relay status` agree, on any replica or with none running, because they
//! derive the problems from the tables. Only the callback self-test is specific to a process.

mod backlog;
mod code;
mod declarations;
mod incidents;
mod judging;
mod missed_events;
mod notice;
mod other_tenants;
mod roster;
mod sandboxes;
mod stalls;
mod storage;
mod stores;
mod texts;
mod tokens;
mod webhooks;

use chrono::{DateTime, Utc};
use judge_relay_base::telemetry::{METRICS, by_label};
use judge_relay_protocol::Destination;
use judge_relay_protocol::controller::Availability;
use judge_relay_protocol::controller::failures::FailedChecker;
use judge_relay_protocol::controller::judge::JudgeKind;
use judge_relay_protocol::states::ReportedState;
use judge_relay_store::db::clock;
use judge_relay_store::db::migrations::releases::{self, OtherRelease};
use judge_relay_store::delivery::controller::status::ControllerStatus;
use judge_relay_store::delivery::instances::actors::{ActorSnapshot, InstanceActors};
use judge_relay_store::delivery::lanes::LaneReport;
use judge_relay_store::events::quarantine;
use judge_relay_store::events::webhooks::endpoints::{self, WebhookEndpoint};
use judge_relay_store::operator::dead_letters::{self, DeadLetterFilter, Group, TenantScope};
use judge_relay_store::operator::rejudge_batches::undecided::{self, Undecided};
use judge_relay_store::operator::tokens::{self as stored_tokens, ExpiringToken};
use judge_relay_store::operator::user_changes::{self, ChangeKind, UserChange};
use judge_relay_store::reports::stalls::Stalls;
use judge_relay_store::{Pool, StoreResult, cutover};
use serde::Serialize;

use self::code::NoticeCode as C;
pub use self::code::{Harm, NoticeCode};
use self::incidents::Subject;
pub use self::incidents::incidents;
pub use self::judging::JudgingFacts;
pub use self::notice::Notice;
pub use self::stores::{StoreFacts, code_of};
pub use self::texts::StatusText;
use self::texts::StatusText as T;
use crate::common::phrase::Argument;
use crate::common::redaction::{Clearance, Redact};
use crate::delivery::self_test;

/// Consecutive errors before an actor is reported. One or two occur whenever a store restarts.
const ERRORS: u64 = 3;
/// Rows in quarantine are counted up to this.
const QUARANTINE_COUNTED: i64 = 100;

/// The data from which notices are derived.
#[derive(Clone, Serialize)]
pub struct Facts {
    /// The database's time when this was read.
    now: DateTime<Utc>,
    /// The reader's tenant.
    #[serde(skip)]
    tenant: String,
    /// The lanes, with what waits in them.
    pub lanes: Vec<LaneReport>,
    pub dead_letters: Vec<Group>,
    /// How many of the dead letters are for a language that the judger does not offer.
    #[serde(skip)]
    unknown_languages: i64,
    /// How many of them a checker has caused that is reported as failing.
    #[serde(skip)]
    parked_by_checkers: i64,
    pub quarantined: i64,
    #[serde(skip)]
    webhooks: Vec<WebhookEndpoint>,
    #[serde(skip)]
    tokens: Vec<ExpiringToken>,
    #[serde(skip)]
    comparisons: Vec<Undecided>,
    #[serde(skip)]
    stuck_changes: Vec<UserChange>,
    #[serde(skip)]
    live_from: Option<DateTime<Utc>>,
    /// Of all tenants; `controller` has only the reader's.
    #[serde(skip)]
    all_failed_checkers: Vec<FailedChecker>,
    /// Empty until [`Facts::add_other_tenants`] is called.
    #[serde(skip)]
    of_other_tenants: Vec<Notice>,
    #[serde(skip)]
    other_release: Option<OtherRelease>,
    /// The controller, and the judgers behind it.
    pub controller: ControllerStatus,
    /// Work that is due while nothing progresses, as far as it concerns the reader.
    #[serde(skip)]
    pub stalls: Stalls,
    /// Every live process, with its actors.
    pub processes: Vec<InstanceActors>,
    /// What is wrong with the stores.
    #[serde(skip)]
    pub stores: StoreFacts,
    /// The failure of this process's callback self-test, if any.
    #[serde(skip)]
    would_not_arrive: Option<String>,
    /// The age in seconds of the oldest submission that waits in PostgreSQL; `None`: the collector failed.
    pub oldest_seconds: Option<f64>,
}

impl Facts {
    /// Reads everything except `oldest_seconds`, which needs a scan of the backlog that the collector does anyway.
    pub async fn read(pool: &Pool, whose: TenantScope<'_>, oldest_seconds: Option<f64>) -> StoreResult<Facts> {
        Facts::read_beside(pool, whose, oldest_seconds, JudgingFacts::read(pool).await?).await
    }

    /// The same for a caller that has just read `judging`.
    pub async fn read_beside(
        pool: &Pool,
        whose: TenantScope<'_>,
        oldest_seconds: Option<f64>,
        judging: JudgingFacts,
    ) -> StoreResult<Facts> {
        let open = DeadLetterFilter { is_open: Some(true), ..DeadLetterFilter::default() };
        let quarantined = quarantine::list(pool, whose.tenant, None, None, QUARANTINE_COUNTED).await?.len();
        let mut stores = StoreFacts::read(pool, whose, &judging).await?;
        let JudgingFacts { mut controller, lanes, mut stalls, processes, .. } = judging;
        let all_failed_checkers = controller.failed_checkers.clone();
        controller.failed_checkers.retain(|checker| checker.tenant == whose.tenant);
        let broken: Vec<String> = controller.failed_checkers.iter().map(|checker| checker.problem_id.clone()).collect();
        let parked_by_checkers =
            if broken.is_empty() { 0 } else { dead_letters::count_spent_budgets(pool, whose.tenant, &broken).await? };
        stalls.all.retain(|stall| whose.include_unowned || stall.stage.tenant().is_none_or(|one| one == whose.tenant));
        if !stalls.all.is_empty() || processes.is_empty() || stores.stops_postgres() {
            stores.read_locks(pool, &stalls.endpoint_lockers).await?;
        }
        let other_release = releases::other(&mut *pool.get().await?).await?;
        Ok(Facts {
            now: clock::now(pool).await?,
            tenant: whose.tenant.to_owned(),
            webhooks: endpoints::list(pool, Some(whose.tenant)).await?,
            tokens: stored_tokens::expiring(pool, Some(whose.tenant)).await?,
            comparisons: undecided::list(pool, whose.tenant).await?,
            stuck_changes: user_changes::stuck(pool, whose.tenant).await?,
            live_from: cutover::rule(pool, whose.tenant).await?.live_from,
            all_failed_checkers,
            of_other_tenants: Vec::new(),
            other_release,
            lanes,
            dead_letters: dead_letters::groups(pool, whose, &open).await?,
            unknown_languages: dead_letters::count_unknown_languages(pool, whose.tenant).await?,
            parked_by_checkers,
            quarantined: i64::try_from(quarantined).unwrap_or(i64::MAX),
            stalls,
            controller,
            stores,
            processes,
            would_not_arrive: self_test::found().problem,
            oldest_seconds,
        })
    }

    /// The replicas that send no job, and why.
    fn blocked_replicas(&self) -> impl Iterator<Item = (&str, &str)> {
        self.processes.iter().filter_map(|process| {
            let why = process.actors.iter().find_map(|actor| actor.blocked_by.as_deref())?;
            Some((process.hostname.as_str(), why))
        })
    }

    /// Everything that is wrong. What harms contestants most comes first.
    pub fn problems(&self) -> Vec<Notice> {
        let mut found = self.stores.problems();
        self.processes_and_controller(&mut found);
        self.judgers(&mut found);
        self.waiting_for_people(&mut found);
        self.actors(&mut found);
        found.extend(stalls::problems(self, &found));
        found.extend(backlog::problems(self));
        if self.oldest_seconds.is_none() {
            found.push(Notice::new(C::GaugesMissing, []).on("actors"));
        }
        found.extend(self.webhooks.iter().flat_map(webhooks::problems));
        found.extend(self.tokens.iter().map(|token| tokens::problem(token, self.now)));
        if let Some(from) = self.live_from.filter(|from| *from > self.now) {
            found.push(Notice::new(C::CutoverInFuture, [Argument::Time(from)]).on("cutover"));
        }
        found.extend_from_slice(&self.of_other_tenants);
        notice::ranked(found)
    }

    fn processes_and_controller(&self, found: &mut Vec<Notice>) {
        let controller = &self.controller;
        if self.processes.is_empty() && !self.stores.explains_missing_heartbeats() {
            let notice = Notice::new(C::NoReplica, []);
            found.push(self.stores.with_locks(notice.on("actors")));
        }
        found.extend(self.other_release.as_ref().map(|other| match other {
            OtherRelease::Older(hosts) => {
                Notice::new(C::OlderReplica, [Argument::Verbatim(hosts.join(", "))]).on("relay")
            }
            OtherRelease::Newer(release) => Notice::new(C::NewerDatabase, [Argument::Verbatim(release.to_string())]),
        }));
        let lasts = Argument::span(self.now - controller.since.unwrap_or(self.now));
        let cause = Argument::message(controller.cause.as_deref().unwrap_or_default());
        found.extend(match controller.state {
            Availability::Available => None,
            Availability::Unreachable => Some(Notice::new(C::ControllerUnreachable, [lasts, cause])),
            Availability::Rejecting => Some(Notice::new(C::ControllerRejecting, [lasts, cause])),
            Availability::Silent => Some(Notice::new(C::ControllerSilent, [lasts])),
            Availability::Failing => {
                let values = [lasts, Argument::count(controller.held)];
                Some(Notice::new(C::ControllerFailing, values))
            }
        });
        if !matches!(controller.state, Availability::Unreachable | Availability::Rejecting) {
            for (host, why) in self.blocked_replicas().filter(|_| !controller.has_just_returned) {
                let values = [Argument::verbatim(host), Argument::message(why)];
                found.push(Notice::new(C::ReplicaBlocked, values));
            }
            if let Some(why) = &controller.observer_error {
                let values = [Argument::message(why)];
                found.push(match controller.judge {
                    JudgeKind::Judger => Notice::new(C::JudgerFrozen, values),
                    JudgeKind::Heng => Notice::new(C::ObserverFailing, values),
                });
            }
        }
        if let Some(why) = &self.would_not_arrive {
            let values = [Argument::message(why)];
            found.push(Notice::new(C::CallbackTestFailed, values).on("actors"));
        }
    }

    fn judgers(&self, found: &mut Vec<Notice>) {
        let controller = &self.controller;
        match (controller.no_judger, &controller.judgers) {
            (true, Some(_)) if controller.judge == JudgeKind::Judger => {
                found.push(Notice::new(C::NoJudger, []).saying(T::NoSandbox).advising(T::NoSandboxAdvice))
            }
            (true, Some(_)) => found.push(Notice::new(C::NoJudger, [])),
            (true, None) => found.push(Notice::new(C::NothingStarts, [])),
            (false, _) => {}
        }
        if let Some(lost) = controller.lost_judgers.filter(|_| !controller.no_judger) {
            let values =
                [Argument::count(lost.count()), Argument::count(lost.before), Argument::span(self.now - lost.at)];
            let notice = Notice::new(C::JudgersLost, values).severe_if(lost.are_many());
            found.push(match controller.judge {
                JudgeKind::Judger => notice.saying(T::SandboxesAreLost),
                JudgeKind::Heng => notice,
            });
        }
        found.extend(roster::problems(controller));
        found.extend(sandboxes::problems(controller.sandboxes.as_deref().unwrap_or_default()));
        found.extend(sandboxes::waiting_languages(controller));
        found.extend(controller.failed_checkers.iter().map(|checker| self.of_checker(checker)));
        match controller.failing_since {
            None if controller.judgers_at_fault => found.push(Notice::new(C::JudgerBroken, [])),
            None if controller.failing > 1 => found.push(Notice::new(C::SystemErrors, []).on("submissions")),
            _ => {}
        }
        if let Some(undelivered) = controller.undelivered.filter(|_| controller.undelivered_pile_up) {
            found.push(Notice::new(C::ResultsUndelivered, [Argument::count(undelivered)]));
        }
        if controller.updates_missing {
            found.push(Notice::new(C::UpdatesMissing, []).on("lanes"));
        }
    }

    fn of_checker(&self, checker: &FailedChecker) -> Notice {
        let values = [Argument::verbatim(&checker.problem_id), Argument::span(self.now - checker.at)];
        let encoded_id: String = checker.problem_id.bytes().map(|byte| format!("%{byte:02X}")).collect();
        let problem = Notice::new(C::CheckerFailing, values);
        problem.about(Subject::FailedCheckers).on(&format!("submissions?problem_id={encoded_id}"))
    }

    fn waiting_for_people(&self, found: &mut Vec<Notice>) {
        let dead_letters: i64 = self.dead_letters.iter().map(|group| group.count).sum();
        if dead_letters > self.unknown_languages {
            let values = [Argument::count(dead_letters)];
            let problem = Notice::new(C::DeadLetters, values);
            let has_other_causes = dead_letters > self.unknown_languages + self.parked_by_checkers;
            let subject = if has_other_causes { Subject::Service } else { Subject::FailedCheckers };
            found.push(problem.about(subject).on("dead-letters"));
        }
        if self.unknown_languages > 0 {
            let values = [Argument::count(self.unknown_languages)];
            let problem = Notice::new(C::LanguageUnknown, values);
            found.push(problem.on("submissions?state=parked"));
        }
        if self.quarantined > 0 {
            let more = if self.quarantined >= QUARANTINE_COUNTED { "+" } else { "" };
            let values = [Argument::Verbatim(format!("{}{more}", self.quarantined))];
            found.push(Notice::new(C::Quarantine, values).on("quarantine"));
        }
        for change in &self.stuck_changes {
            // People copy the status to places that an erasure doesn't reach, so it doesn't name that user.
            let (code, name) = if change.kind == ChangeKind::Erase {
                (C::ErasureUnfinished, &change.created_by)
            } else {
                (C::ExclusionsUnfinished, &change.user_id)
            };
            let values = [Argument::verbatim(name), Argument::span(self.now - change.created_at)];
            found.push(Notice::new(code, values).on("actors"));
        }
        for batch in &self.comparisons {
            let name = Argument::verbatim(&batch.name);
            let values = [name, Argument::span(self.now - batch.since), Argument::count(batch.unfinished)];
            let notice = Notice::new(C::ComparisonWaiting, values).on(&format!("rejudges/{}", batch.id));
            found.push(match batch.unfinished {
                0 => notice,
                _ => notice.saying(T::ComparisonIsUnfinished).advising(T::UnfinishedAdvice),
            });
        }
    }

    fn actors(&self, found: &mut Vec<Notice>) {
        for process in &self.processes {
            for actor in process.actors.iter().filter(|actor| is_unhealthy(actor)) {
                let values = [
                    Argument::verbatim(&actor.name),
                    Argument::verbatim(&process.hostname),
                    Argument::message(last_error(actor)),
                ];
                let is_down = matches!(actor.state, ReportedState::Failing | ReportedState::Stopped);
                let problem = Notice::new(C::ActorFailing, values);
                found.push(problem.severe_if(is_down).on("actors"));
            }
        }
    }
}

impl Redact for Facts {
    fn redact(&mut self, clearance: Clearance) {
        self.dead_letters.redact(clearance);
        self.controller.redact(clearance);
        self.processes.redact(clearance);
        for stall in &mut self.stalls.all {
            clearance.service_text(stall.judge_error.as_mut());
            clearance.service_text(stall.actor_error.as_mut().map(|error| &mut error.text));
        }
        clearance.service_text(self.would_not_arrive.as_mut());
    }
}

/// Whether this actor should be reported.
fn is_unhealthy(actor: &ActorSnapshot) -> bool {
    matches!(actor.state, ReportedState::BackingOff | ReportedState::Failing | ReportedState::Stopped)
        || actor.consecutive_errors >= ERRORS
}

/// The actor's last error.
fn last_error(actor: &ActorSnapshot) -> &str {
    let of_pass = actor.last_pass.as_ref().and_then(|pass| pass.error.as_deref());
    of_pass.or_else(|| actor.last_failure.as_ref().map(|failure| failure.text.as_str())).unwrap_or("–")
}

/// The age of the oldest submission that waits in PostgreSQL, by this process's gauges. `None`: their last collection failed.
pub fn oldest_seconds() -> Option<f64> {
    let of_lanes =
        |values: Vec<(String, f64)>| values.into_iter().filter(|(name, _)| Destination::named(name).is_lane());
    of_lanes(by_label(&METRICS.stream_length)).next()?;
    of_lanes(by_label(&METRICS.outbox_pending)).next()?;
    Some(of_lanes(by_label(&METRICS.outbox_oldest_seconds)).map(|(_, age)| age).fold(0.0, f64::max))
}
