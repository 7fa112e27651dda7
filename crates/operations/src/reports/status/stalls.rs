//! The notices about stages of the journey that make no progress, unless another notice says why.

use judge_relay_protocol::controller::judge::JudgeKind;
use judge_relay_protocol::stall::{Stage, Stall};

use super::{Facts, Harm, Notice, NoticeCode as C, StatusText as T};
use crate::common::phrase::{Argument, Phrase};
use crate::common::shell;

/// A fault that hits all problems or endpoints must not hide the other notices.
const PER_STAGE_MAX: usize = 10;

/// `found` has the notices about the stores, the replicas and the judge.
pub(super) fn problems(facts: &Facts, found: &[Notice]) -> Vec<Notice> {
    let stages = facts.stalls.all.chunk_by(|one, next| one.stage.label() == next.stage.label());
    let stalls = stages.flat_map(|stalls| stalls.iter().take(PER_STAGE_MAX));
    stalls.filter(|stall| !is_explained(facts, stall, found)).map(|stall| notice(facts, stall)).collect()
}

fn notice(facts: &Facts, stall: &Stall) -> Notice {
    let lasts = Argument::span(facts.now - stall.since);
    let actor = Argument::verbatim(stall.stage.actor().unwrap_or_default());
    let at = |place: T, name: &str| Argument::phrase(place, [actor.clone(), Argument::verbatim(name)]);
    let own = |name: &str, tenant: &str| match tenant == facts.tenant {
        true => name.to_owned(),
        false => format!("{name} ({tenant})"),
    };
    let (text, place, page) = match &stall.stage {
        Stage::Publishing { lane } => (T::JudgingStalls, at(T::StallInOutbox, lane), "lanes"),
        Stage::Dispatching { lane } => (T::JudgingStalls, at(T::StallInStream, lane), "lanes"),
        Stage::Sending => (T::JudgingStalls, at(T::StallInSending, ""), "lanes"),
        Stage::Judging => (T::JudgingStalls, Argument::text(T::StallInJudging), "lanes"),
        Stage::TestData { tenant, problem_id } => {
            (T::TestDataStalls, Argument::Verbatim(own(problem_id, tenant)), "submissions?state=judging")
        }
        Stage::Delivering => (T::JudgingStalls, at(T::StallInDelivering, ""), "lanes"),
        Stage::Storing => (T::ResultsStall, actor.clone(), "actors"),
        Stage::Logging => (T::EventsStall, at(T::StallInLogging, ""), "actors"),
        Stage::Webhook { tenant, name } => (T::EventsStall, at(T::StallInWebhook, &own(name, tenant)), "actors"),
    };
    let of_judge = Argument::optional(T::StallError, stall.judge_error.as_deref().map(Argument::message));
    let of_actor = stall.actor_error.as_ref().map_or(Argument::Nothing, |error| {
        let values = [Argument::verbatim(&error.actor), Argument::message(&error.text)];
        Argument::Phrase(Phrase::new(T::StallActorError, values))
    });
    let notice = Notice::new(C::BacklogOld, [lasts, place, of_judge, of_actor]).saying(text);
    let notice = notice.advising(advice(facts, stall)).with_commands(command(&stall.stage));
    let notice = facts.stores.with_locks(notice.severe_if(true).on(page));
    if stall.stage.stops_verdicts() { notice } else { Notice { harm: Harm::Many, ..notice } }
}

fn advice(facts: &Facts, stall: &Stall) -> T {
    match stall.stage {
        Stage::TestData { .. } => T::TestDataAdvice,
        _ if actor_fails(facts, stall) => T::StallErrorAdvice,
        // An actor that can take on no more work meets no new error.
        Stage::Dispatching { .. } | Stage::Publishing { .. } if stall.actor_error.is_some() => T::StallErrorAdvice,
        Stage::Dispatching { .. } | Stage::Publishing { .. } => T::StuckBacklogAdvice,
        Stage::Sending => T::JobsLinkAdvice,
        Stage::Judging if facts.controller.judge == JudgeKind::Judger => T::StuckJudgerAdvice,
        Stage::Judging => T::SilentAdvice,
        Stage::Delivering => T::ServiceLinkAdvice,
        Stage::Storing | Stage::Logging | Stage::Webhook { .. } => T::StuckActorAdvice,
    }
}

/// The command for those of a stage's advice texts that name one.
fn command(stage: &Stage) -> Option<String> {
    match stage {
        Stage::TestData { tenant, problem_id } => {
            let conditions = shell::option("problem", problem_id);
            Some(shell::command(&format!("rejudge batch {conditions} --outdated --state open"), tenant))
        }
        _ => stage.actor().map(|actor| format!("judge-relay actors restart {actor}")),
    }
}

fn actor_fails(facts: &Facts, stall: &Stall) -> bool {
    stall.actor_error.as_ref().is_some_and(|error| error.recurs(facts.now))
}

fn is_explained(facts: &Facts, stall: &Stall, found: &[Notice]) -> bool {
    let has = |codes: &[C]| found.iter().any(|notice| notice.urgent && codes.contains(&notice.code));
    if facts.stores.stops_postgres() || has(&[C::NoReplica, C::Starting, C::Migrating, C::MigrationWaiting]) {
        return true;
    }
    match stall.stage {
        Stage::Storing | Stage::Logging => false,
        Stage::Webhook { .. } => has(&[C::OriginalOrCopy]),
        Stage::TestData { .. } => has(&[C::LinkFailing, C::CallbacksBlocked]),
        _ if facts.stores.stops_judging() => true,
        // A fault in the service can look like one of the judge.
        _ if facts.stores.has_locks() || actor_fails(facts, stall) => false,
        _ => found.iter().any(|notice| notice.explains_stall),
    }
}
