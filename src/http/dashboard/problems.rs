//! Problems that an operator should know about, with advice, worst first.
//!
//! The overview, `GET /v1/status` and `judge-relay status` agree, on any replica or with none running, because they
//! derive the problems from the tables. Only the callback self-test is specific to a process.

use chrono::{DateTime, TimeDelta, Utc};
use maud::{Markup, html};
use serde::Serialize;
use utoipa::ToSchema;

use super::context::PageContext;
use super::labels::{Label as L, fill};
use super::panels::Panel;
use super::parts::{number, span};
use super::preferences::Preferences;
use super::store_problems::StoreFacts;
use crate::http::redaction::{Clearance, Redact};
use crate::protocol::controller::Availability;
use crate::self_test;
use crate::store::controller::status::{self, ControllerStatus};
use crate::store::dead_letters::{self, Filter, Group, TenantScope};
use crate::store::instances::actors::{self, ActorSnapshot, InstanceActors};
use crate::store::lanes::{self, LaneReport};
use crate::store::webhooks::endpoints::{self, WebhookEndpoint};
use crate::store::{Pool, StoreResult, clock, cutover, quarantine};

/// A backlog is reported when its oldest submission has waited this long without being blocked.
const SLOW_AFTER_SECONDS: f64 = 120.0;
/// Consecutive errors before an actor is reported. One or two occur whenever a store restarts.
const ERRORS: u64 = 3;
/// Rows in quarantine are counted up to this.
const QUARANTINE_COUNTED: i64 = 100;

/// A problem that an operator should know about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct Problem {
    /// True if it keeps submissions from getting verdicts; otherwise it is informational.
    pub urgent: bool,
    /// The description.
    pub text: String,
    /// The recommended action.
    pub advice: &'static str,
    /// Names a problem of the stores for programs, such as `data_loss`, `outdated_server` or `redis_full`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
    /// The error of the store; only for the environment's administrator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
    /// The page with details, below `/dashboard/`.
    #[serde(skip)]
    pub(super) place: Option<&'static str>,
}

/// The data from which problems are derived.
#[derive(Clone, Serialize)]
pub struct Facts {
    /// The database's time when this was read.
    now: DateTime<Utc>,
    /// The lanes, with what waits in them.
    pub lanes: Vec<LaneReport>,
    pub(super) dead_letters: Vec<Group>,
    pub(super) quarantined: i64,
    #[serde(skip)]
    webhooks: Vec<WebhookEndpoint>,
    #[serde(skip)]
    live_from: Option<DateTime<Utc>>,
    /// The controller, and the judgers behind it.
    pub controller: ControllerStatus,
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
        let open = Filter { is_open: Some(true), ..Filter::default() };
        let quarantined = quarantine::list(pool, whose.tenant, None, None, QUARANTINE_COUNTED).await?.len();
        let processes = actors::list(pool).await?;
        Ok(Facts {
            now: clock::now(pool).await?,
            webhooks: endpoints::list(pool, Some(whose.tenant)).await?,
            live_from: cutover::rule(pool, whose.tenant).await?.live_from,
            lanes: lanes::report(pool).await?,
            dead_letters: dead_letters::groups(pool, whose, &open).await?,
            quarantined: i64::try_from(quarantined).unwrap_or(i64::MAX),
            controller: status::read(pool).await?,
            stores: StoreFacts::read(pool, whose, !processes.is_empty()).await?,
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

    /// Everything that is wrong, in English.
    pub fn problems(&self) -> Vec<Problem> {
        self.problems_for(Preferences::DEFAULT)
    }

    /// Everything that is wrong.
    pub(super) fn problems_for(&self, preferences: Preferences) -> Vec<Problem> {
        let mut found = Found { preferences, problems: self.stores.problems_for(preferences) };
        self.processes_and_controller(&mut found);
        self.judgers(&mut found);
        self.waiting_for_people(&mut found);
        self.backlog(&mut found);
        self.webhooks(&mut found);
        self.actors(&mut found);
        if let Some(from) = self.live_from.filter(|from| *from > self.now) {
            found.known(L::WatermarkIsFuture, &[&preferences.time(from)], L::WatermarkAdvice, "cutover");
        }
        found.problems.sort_by_key(|problem| !problem.urgent);
        found.problems
    }

    fn processes_and_controller(&self, found: &mut Found) {
        let (preferences, controller) = (found.preferences, &self.controller);
        let since = |at| span(preferences, self.now - at);
        if self.processes.is_empty() && !self.stores.explains_missing_heartbeats() {
            found.urgent(L::NobodyRuns, &[], L::NobodyRunsAdvice, Some("actors"));
        }
        let lasts = since(controller.since.unwrap_or(self.now));
        let cause = &preferences.message(controller.cause.as_deref().unwrap_or_default());
        match controller.state {
            Availability::Available => {}
            Availability::Unreachable => {
                found.urgent(L::ControllerIsUnreachable, &[&lasts, cause], L::OutageAdvice, None)
            }
            Availability::Rejecting => found.urgent(L::ControllerRejects, &[&lasts, cause], L::OutageAdvice, None),
            Availability::Silent => found.urgent(L::ControllerIsSilent, &[&lasts], L::SilentAdvice, None),
            Availability::Failing => {
                found.urgent(L::JudgeFails, &[&lasts, &number(controller.held)], L::JudgeFailsAdvice, None)
            }
        }
        if !matches!(controller.state, Availability::Unreachable | Availability::Rejecting) {
            for (host, why) in self.blocked_replicas() {
                found.urgent(L::ReplicaIsBlocked, &[host, &preferences.message(why)], L::ReplicaAdvice, None);
            }
            if let Some(why) = &controller.observer_error {
                found.add(false, L::ObserverFails, &[&preferences.message(why)], L::ObserverAdvice, None);
            }
        }
        if let Some(why) = &self.would_not_arrive {
            found.known(L::WouldNotArrive, &[&preferences.message(why)], L::WouldNotArriveAdvice, "actors");
        }
    }

    fn judgers(&self, found: &mut Found) {
        let controller = &self.controller;
        match (controller.no_judger, &controller.judgers) {
            (true, Some(_)) => found.urgent(L::NoJudger, &[], L::NoJudgerAdvice, None),
            (true, None) => found.urgent(L::NothingStarts, &[], L::SilentAdvice, None),
            (false, _) => {}
        }
        match controller.failing_since {
            None if controller.judgers_at_fault => found.urgent(L::JudgerIsBroken, &[], L::BrokenJudgerAdvice, None),
            None if controller.failing > 1 => found.known(L::SystemErrors, &[], L::SystemErrorsAdvice, "submissions"),
            _ => {}
        }
        if let Some(undelivered) = controller.undelivered.filter(|_| controller.undelivered_pile_up) {
            found.urgent(L::ResultsPileUp, &[&number(undelivered)], L::PileAdvice, None);
        }
        if controller.updates_missing {
            found.known(L::UpdatesAreMissing, &[], L::UpdatesAdvice, "lanes");
        }
    }

    fn waiting_for_people(&self, found: &mut Found) {
        let dead_letters: i64 = self.dead_letters.iter().map(|group| group.count).sum();
        if dead_letters > 0 {
            found.urgent(L::DeadLettersWait, &[&number(dead_letters)], L::DeadLettersAdvice, Some("dead-letters"));
        }
        if self.quarantined > 0 {
            let more = if self.quarantined >= QUARANTINE_COUNTED { "+" } else { "" };
            let count = format!("{}{more}", self.quarantined);
            found.urgent(L::QuarantineWaits, &[&count], L::QuarantineAdvice, Some("quarantine"));
        }
    }

    fn webhooks(&self, found: &mut Found) {
        for endpoint in &self.webhooks {
            let mut report = |urgent, code: &str, text, count: i64, advice| {
                let text = fill(found.preferences.label(text), &[&endpoint.name, &number(count)]);
                let (advice, code) = (found.preferences.label(advice), Some(code.to_owned()));
                found.problems.push(Problem { urgent, text, advice, code, detail: None, place: Some("webhooks") });
            };
            let (urgent, pending) = (!endpoint.is_disabled_by_hand(), endpoint.pending);
            match endpoint.state.as_str() {
                "failing" => report(urgent, "webhook_failing", L::WebhookFails, pending, L::WebhookFailsAdvice),
                "disabled" => {
                    report(urgent, "webhook_disabled", L::WebhookIsDisabled, pending, L::WebhookIsDisabledAdvice)
                }
                _ => {}
            }
            if endpoint.parked > 0 {
                report(false, "webhook_parked", L::WebhookHasParked, endpoint.parked, L::WebhookHasParkedAdvice);
            }
        }
    }

    fn backlog(&self, found: &mut Found) {
        for lane in self.lanes.iter().filter(|lane| lane.paused) {
            let values = [lane.name.as_str(), &number(lane.waiting)];
            found.known(L::LaneIsPaused, &values, L::LaneIsPausedAdvice, "lanes");
        }
        // More judgers help only if nothing else explains the wait.
        let controller = &self.controller;
        let is_at_cap = |lane: &LaneReport| lane.in_flight_cap.is_some_and(|cap| lane.in_flight >= cap.into());
        let backlogs = || self.lanes.iter().filter(|lane| lane.waiting > 0);
        let is_capped = backlogs().any(is_at_cap);
        let was_changed = backlogs().any(|lane| (self.now - lane.updated_at).as_seconds_f64() < SLOW_AFTER_SECONDS);
        let is_full = controller.unstarted > 0 || is_capped;
        let advice = match (is_capped, was_changed) {
            (true, _) => L::CapAdvice,
            (false, true) => L::CatchUpAdvice,
            (false, false) => L::BacklogAdvice,
        };
        let is_explained = controller.state != Availability::Available
            || controller.no_judger
            || controller.judgers_at_fault
            || found.problems.iter().any(|problem| problem.urgent && problem.code.is_some())
            || self.blocked_replicas().count() == self.processes.len()
            || self.processes.iter().flat_map(|process| &process.actors).any(is_unhealthy)
            || controller.held > 0
            || !is_full
            || backlogs().any(|lane| lane.paused);
        match self.oldest_seconds {
            None => found.known(L::NumbersAreMissing, &[], L::NumbersAdvice, "actors"),
            Some(oldest) if oldest > SLOW_AFTER_SECONDS && !is_explained => {
                let waited = span(found.preferences, TimeDelta::seconds(oldest as i64));
                found.known(L::BacklogIsOld, &[&waited], advice, "lanes");
            }
            Some(_) => {}
        }
    }

    fn actors(&self, found: &mut Found) {
        for process in &self.processes {
            for actor in process.actors.iter().filter(|actor| is_unhealthy(actor)) {
                let values = [actor.name.as_str(), &process.hostname, &found.preferences.message(last_error(actor))];
                match actor.state.as_str() {
                    "failing" | "stopped" => found.urgent(L::ActorFails, &values, L::ActorAdvice, Some("actors")),
                    _ => found.known(L::ActorFails, &values, L::ActorAdvice, "actors"),
                }
            }
        }
    }
}

impl Redact for Facts {
    fn redact(&mut self, clearance: Clearance) {
        self.dead_letters.redact(clearance);
        self.controller.redact(clearance);
        self.processes.redact(clearance);
        clearance.service_text(self.would_not_arrive.as_mut());
    }
}

/// What has been found so far.
struct Found {
    preferences: Preferences,
    problems: Vec<Problem>,
}

impl Found {
    fn add(&mut self, urgent: bool, text: L, values: &[&str], advice: L, place: Option<&'static str>) {
        let (text, advice) = (fill(self.preferences.label(text), values), self.preferences.label(advice));
        self.problems.push(Problem { urgent, text, advice, code: None, detail: None, place });
    }

    fn urgent(&mut self, text: L, values: &[&str], advice: L, place: Option<&'static str>) {
        self.add(true, text, values, advice, place);
    }

    fn known(&mut self, text: L, values: &[&str], advice: L, place: &'static str) {
        self.add(false, text, values, advice, Some(place));
    }
}

/// Whether this actor should be reported.
fn is_unhealthy(actor: &ActorSnapshot) -> bool {
    matches!(actor.state.as_str(), "backing_off" | "failing" | "stopped") || actor.consecutive_errors >= ERRORS
}

/// The actor's last error.
fn last_error(actor: &ActorSnapshot) -> &str {
    let of_pass = actor.last_pass.as_ref().and_then(|pass| pass.error.as_deref());
    of_pass.or_else(|| actor.last_failure.as_ref().map(|failure| failure.text.as_str())).unwrap_or("–")
}

/// The problems of the last facts, and those that this process knows without PostgreSQL.
pub(super) fn of_panel(context: &PageContext, facts: &Panel<Facts>) -> Vec<Problem> {
    let mut stores = facts.last().map(|facts| facts.stores.clone()).unwrap_or_default();
    stores.add_own(&context.api, &context.caller);
    match facts.last() {
        Some(facts) => Facts { stores, ..facts.clone() }.problems_for(context.preferences),
        None => stores.problems_for(context.preferences),
    }
}

/// The panel. Its height is fixed, so that a new problem moves nothing; the heading says how many there are.
pub(super) fn list(context: &PageContext, facts: &Panel<Facts>, problems: &[Problem]) -> Markup {
    let count = if problems.is_empty() { String::new() } else { format!(" ({})", problems.len()) };
    html! {
        (facts.heading(context, &format!("{}{count}", context.label(L::Problems))))
        ul.problems tabindex="0" aria-label=(context.label(L::Problems)) {
            @if problems.is_empty() && facts.current().is_none() { li { b { (context.label(L::ProblemsUnknown)) } p { (context.label(L::PanelIsSlow)) } } }
            @else if problems.is_empty() { li.good { b { (context.label(L::AllIsWell)) } p { (context.label(L::AllIsWellMore)) } } }
            @for problem in problems {
                li.bad[problem.urgent] {
                    b { @if let Some(place) = problem.place { a href=(context.to(place)) { (problem.text) } } @else { (problem.text) } }
                    @if let Some(detail) = &problem.detail { p { (context.message(detail)) } }
                    p { (problem.advice) }
                }
            }
        }
    }
}
