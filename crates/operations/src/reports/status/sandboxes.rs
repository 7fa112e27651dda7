//! Problems of the sandboxes of `judge-relay judger`.

use std::collections::BTreeSet;

use judge_relay_protocol::judger_status::{LanguageHealth, SandboxStatus};
use judge_relay_store::delivery::controller::status::ControllerStatus;

use super::{Notice, NoticeCode as C, StatusText as T};
use crate::common::phrase::Argument;

/// Sandboxes that get no jobs, or none in some language, or whose set-up should change.
pub(super) fn problems(sandboxes: &[SandboxStatus]) -> Vec<Notice> {
    let working: BTreeSet<&String> = sandboxes.iter().flat_map(|sandbox| &sandbox.languages).collect();
    let problem = |sandbox: &SandboxStatus| {
        let name = Argument::verbatim(&sandbox.name);
        if let Some(fault) = &sandbox.fault {
            let values = [name, Argument::message(fault)];
            return Some(Notice::new(C::SandboxFailing, values));
        }
        // A language that no sandbox has is probably not offered. A request in it is parked with the reason.
        let failed = sandbox.failed_languages.iter();
        let failed: Vec<_> =
            failed.filter(|failed| sandbox.languages.is_empty() || working.contains(&failed.language)).collect();
        let languages: Vec<&str> = failed.iter().map(|failed| &*failed.language).collect();
        let values = [name, Argument::verbatim(languages.join(", ")), Argument::message(&failed.first()?.reason)];
        Some(Notice::new(C::LanguageFailing, values))
    };
    let tested = sandboxes.iter().filter(|sandbox| !sandbox.is_starting());
    tested.filter_map(problem).chain(sandboxes.iter().flat_map(warnings)).collect()
}

fn warnings(sandbox: &SandboxStatus) -> impl Iterator<Item = Notice> {
    sandbox.warnings.iter().map(|warning| {
        let values = [Argument::verbatim(&sandbox.name), Argument::message(warning)];
        Notice::new(C::SandboxWarning, values)
    })
}

/// Languages whose jobs wait while other jobs can start. That is urgent if no sandbox can run those jobs.
pub(super) fn waiting_languages(controller: &ControllerStatus) -> impl Iterator<Item = Notice> {
    controller.waiting_languages.iter().filter_map(|(language, jobs)| {
        let mut sandboxes = controller.sandboxes.iter().flatten();
        let reason = sandboxes.find_map(|sandbox| sandbox.failure_of(language)).map(Argument::message);
        let values = [Argument::verbatim(language), Argument::count(*jobs), Argument::optional(T::StallError, reason)];
        let notice = Notice::new(C::LanguageWaiting, values);
        match controller.health_of(language) {
            LanguageHealth::Working => Some(match controller.split_languages.get(language) {
                Some(others) => split(language, others, *jobs),
                None => notice.saying(T::LanguageIsBusy).advising(T::BusyLanguageAdvice),
            }),
            LanguageHealth::Untested => None,
            LanguageHealth::Failing => Some(notice.severe_if(true)),
        }
    })
}

fn split(language: &str, others: &BTreeSet<String>, jobs: usize) -> Notice {
    let others: Vec<&str> = others.iter().map(String::as_str).collect();
    let values = [Argument::verbatim(language), Argument::verbatim(others.join(", ")), Argument::count(jobs)];
    let notice = Notice::new(C::LanguageWaiting, values);
    notice.saying(T::LanguagesAreSplit).advising(T::SplitLanguagesAdvice).severe_if(true)
}

#[cfg(test)]
mod tests {
    use judge_relay_protocol::judger_status::FailedLanguage;

    use super::*;

    #[test]
    fn a_warning_is_not_urgent() {
        let warnings = vec!["add a flag".to_owned()];
        let found = problems(&[SandboxStatus { name: "a".to_owned(), warnings, ..SandboxStatus::default() }]);
        assert_eq!(found[0].text, "Sandbox a needs a change: add a flag");
        assert!(!found[0].urgent);
    }

    #[test]
    fn a_language_is_a_problem_where_it_is_missed() {
        let sandbox = |name: &str, works: &[&str], fails: &[&str]| SandboxStatus {
            name: name.to_owned(),
            languages: works.iter().map(|language| (*language).to_owned()).collect(),
            failed_languages: fails
                .iter()
                .map(|language| FailedLanguage {
                    language: (*language).to_owned(),
                    reason: "not found".to_owned(),
                    not_installed: true,
                })
                .collect(),
            ..SandboxStatus::default()
        };
        let all = [
            sandbox("a", &["c", "java"], &["rust"]),
            sandbox("b", &["c"], &["java", "rust"]),
            sandbox("c", &[], &["go"]),
        ];
        let texts: Vec<String> = problems(&all).into_iter().map(|problem| problem.text).collect();
        assert_eq!(texts, ["Sandbox b can't judge java: not found", "Sandbox c can't judge go: not found"]);
    }
}
