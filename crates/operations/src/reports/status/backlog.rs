//! The notices about each lane: its pause, or a backlog that no other notice explains.

use chrono::TimeDelta;
use judge_relay_protocol::controller::Availability;
use judge_relay_store::delivery::lanes::LaneReport;

use super::{Facts, Harm, Notice, NoticeCode as C, StatusText as T, is_unhealthy};
use crate::common::phrase::Argument;

/// A backlog is reported when its oldest submission has waited this long.
const OLD_AFTER: TimeDelta = TimeDelta::minutes(2);
/// A judge without jobs is idle once it has sent no callback for this long. A busy one can be empty between two jobs.
const IDLE_AFTER: TimeDelta = TimeDelta::seconds(10);
/// Every lane waits while one of these actors fails.
const SENDERS: [&str; 3] = ["OutboxPoller", "StreamPublisher", "JudgeDispatcher"];

pub(super) fn problems(facts: &Facts) -> Vec<Notice> {
    let is_explained = has_outage(facts);
    let of_lane = |lane: &LaneReport| {
        let notice = if lane.paused { paused(lane) } else { old(facts, lane).filter(|_| !is_explained)? };
        // No contestant waits for the lane of rejudges.
        let harm = if lane.name == "rejudge" && !notice.urgent { Harm::Nobody } else { notice.harm };
        Some(Notice { harm, ..notice.on("lanes") })
    };
    facts.lanes.iter().filter_map(of_lane).collect()
}

fn paused(lane: &LaneReport) -> Notice {
    let values = [Argument::verbatim(&lane.name), Argument::count(lane.waiting)];
    Notice::new(C::LanePaused, T::LaneIsPaused, values, T::LaneIsPausedAdvice)
}

fn old(facts: &Facts, lane: &LaneReport) -> Option<Notice> {
    let waited = Some(facts.now - lane.waiting_since?).filter(|waited| *waited > OLD_AFTER)?;
    let values = [Argument::verbatim(&lane.name), Argument::span(waited)];
    let unchanged_for = facts.now - lane.updated_at;
    let advice = if lane.in_flight_cap.is_some_and(|cap| lane.in_flight >= cap.into()) {
        T::CapAdvice
    } else if is_judge_idle(facts) && unchanged_for > IDLE_AFTER {
        return Some(Notice::new(C::BacklogOld, T::BacklogIsStuck, values, T::StuckBacklogAdvice).severe_if(true));
    } else if unchanged_for < OLD_AFTER {
        T::CatchUpAdvice
    } else {
        T::BacklogAdvice
    };
    Some(Notice::new(C::BacklogOld, T::BacklogIsOld, values, advice))
}

fn is_judge_idle(facts: &Facts) -> bool {
    facts.lanes.iter().all(|lane| lane.in_flight == 0)
        && facts.controller.unstarted == 0
        && facts.controller.last_heard_at.is_none_or(|at| facts.now - at > IDLE_AFTER)
}

/// Does another notice say why all lanes wait?
fn has_outage(facts: &Facts) -> bool {
    let controller = &facts.controller;
    let mut actors = facts.processes.iter().flat_map(|process| &process.actors);
    controller.state != Availability::Available
        || controller.no_judger
        || controller.judgers_at_fault
        || facts.stores.stops_judging()
        || facts.blocked_replicas().count() == facts.processes.len()
        || actors.any(|actor| SENDERS.contains(&&*actor.name) && is_unhealthy(actor))
}
