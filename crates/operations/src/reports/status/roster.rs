//! Problems of the active `judge-relay judger` and its standbys.

use judge_relay_protocol::controller::roster::{Obstacle, UnreadyStandby};
use judge_relay_protocol::link::Link;
use judge_relay_store::delivery::controller::status::ControllerStatus;

use super::{Notice, NoticeCode as C, StatusText as T};
use crate::common::phrase::{Argument, Phrase};

pub(super) fn problems(controller: &ControllerStatus) -> Vec<Notice> {
    let mut found = Vec::new();
    if let Some(error) = &controller.service_error {
        let values = [Argument::message(error)];
        found.push(Notice::new(C::CallbacksBlocked, T::CallbacksAreBlocked, values, T::BlockedCallbacksAdvice));
    }
    if let Some(failure) = &controller.link_failure {
        let values = [failed_step(failure.link, &failure.error)];
        found.push(Notice::new(C::LinkFailing, T::LinkFails, values, advice(failure.link)));
    }
    if !controller.missing_languages.is_empty() {
        let values = [Argument::Verbatim(controller.missing_languages.join(", "))];
        let problem = Notice::new(C::LanguageMissing, T::LanguagesAreMissing, values, T::MissingLanguagesAdvice);
        found.push(problem.severe_if(controller.has_deferred_jobs));
    }
    found.extend(controller.unready_standbys.iter().map(unready));
    if controller.has_lost_standby {
        found.push(Notice::new(C::StandbyLost, T::StandbyIsLost, [], T::LostStandbyAdvice));
    }
    if controller.different_judgers {
        found.push(Notice::new(C::DifferentJudgers, T::JudgersDiffer, [], T::JudgersDifferAdvice));
    }
    found
}

fn unready(standby: &UnreadyStandby) -> Notice {
    let error = Argument::message(&standby.error);
    let (text, cause) = match &standby.obstacle {
        Obstacle::NoSandbox | Obstacle::Starting => (T::StandbyHasNoSandbox, error),
        Obstacle::NoService => (T::StandbyHasNoService, error),
        Obstacle::NoStatus | Obstacle::Unlisted => (T::StandbyGivesNoStatus, error),
        Obstacle::Fails(link) => {
            let values = [Argument::verbatim(&standby.address), failed_step(*link, &standby.error)];
            return Notice::new(C::StandbyUnready, T::StandbyHasFailed, values, advice(*link));
        }
        Obstacle::Lacks(languages) => (T::StandbyLacksLanguages, Argument::Verbatim(languages.join(", "))),
    };
    Notice::new(C::StandbyUnready, text, [Argument::verbatim(&standby.address), cause], T::UnreadyStandbyAdvice)
}

fn failed_step(link: Link, error: &str) -> Argument {
    let step = match link {
        Link::Jobs => T::StepReceiveJobs,
        Link::Downloads => T::StepDownload,
        Link::Disk => T::StepStore,
        Link::Sandbox => T::StepCopyToSandbox,
        Link::Results => T::StepDeliver,
        Link::Other => T::StepOther,
    };
    Argument::Phrase(Phrase::new(step, [Argument::message(error)]))
}

fn advice(link: Link) -> T {
    match link {
        Link::Jobs => T::JobsLinkAdvice,
        Link::Downloads | Link::Results | Link::Other => T::ServiceLinkAdvice,
        Link::Disk => T::DiskLinkAdvice,
        Link::Sandbox => T::SandboxLinkAdvice,
    }
}
