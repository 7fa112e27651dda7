//! Folds the notices of one incident into one, for people. Programs get all notices.
//!
//! A folded notice that outlasts its cause is then shown by itself, so nothing that needs an operator is lost.

use super::Notice;

/// What a notice is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Subject {
    /// Anything without a variant of its own. Such a notice can stand for those about any subject.
    Service,
    /// The problems whose checkers fail.
    FailedCheckers,
    /// It explains none of the reader's own parked items.
    OtherTenantsChecker,
    Endpoint {
        tenant: String,
        name: String,
    },
    Slot(String),
    /// A consumer group, with its stream.
    Group(String),
}

fn stands_for(notice: &Notice, other: &Notice) -> bool {
    let covers_subject = notice.subject == Subject::Service || notice.subject == other.subject;
    covers_subject && notice.stands_for.contains(&other.code)
}

/// One notice for each incident: the urgent ones first, and then by their harm.
pub fn incidents(notices: &[Notice]) -> Vec<Notice> {
    let is_shown = |notice: &&Notice| !notices.iter().any(|other| stands_for(other, notice));
    let mut shown: Vec<Notice> = notices.iter().filter(is_shown).map(|notice| with_folded(notice, notices)).collect();
    shown.sort_by_key(|notice| (!notice.urgent, notice.harm));
    shown
}

/// The notice, as urgent and as harmful as the worst that it stands for.
fn with_folded(notice: &Notice, notices: &[Notice]) -> Notice {
    let mut incident = notice.clone();
    for folded in notices.iter().filter(|other| stands_for(notice, other)) {
        incident.urgent |= folded.urgent;
        incident.harm = incident.harm.min(folded.harm);
        if incident.cause.is_none() && folded.code.is_reason() {
            incident.cause = Some(folded.phrase.clone());
        }
    }
    incident
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads `code` or `code@slot`; a `!` before it makes the case severe.
    fn notice(written: &str) -> Notice {
        let rest = written.trim_start_matches('!');
        let code = rest.split('@').next().unwrap().parse().unwrap();
        let subject = rest.split_once('@').map_or(Subject::Service, |(_, name)| Subject::Slot(name.to_owned()));
        Notice::new(code, []).severe_if(written.starts_with('!')).about(subject)
    }

    fn shown(written: &str) -> Vec<Notice> {
        incidents(&written.split(' ').map(notice).collect::<Vec<_>>())
    }

    #[test]
    fn each_incident_is_shown_once() {
        for (all, expected) in [
            ("!redis_full !actor_failing actor_failing gauges_missing consumer_lag@a", "!redis_full"),
            ("!postgres_unreachable !postgres_slow !actor_failing !redis_full", "!postgres_unreachable !redis_full"),
            ("!controller_silent !no_judger judgers_lost sandbox_failing sandbox_failing", "!no_judger"),
            ("!controller_unreachable !nothing_starts !dead_letters", "!controller_unreachable !dead_letters"),
            ("!webhook_failing@a consumer_lag@a consumer_lag@b", "!webhook_failing consumer_lag"),
            ("!checker_failing@a !dead_letters@a system_errors", "!checker_failing system_errors"),
            ("migration_waiting !no_replica consumer_lag", "!migration_waiting"),
            ("lane_paused !quarantine", "!quarantine lane_paused"),
        ] {
            let written = |notice: Notice| format!("{}{}", if notice.urgent { "!" } else { "" }, notice.code);
            assert_eq!(shown(all).into_iter().map(written).collect::<Vec<_>>().join(" "), expected);
        }
    }

    #[test]
    fn a_folded_reason_is_quoted() {
        assert!(shown("!no_judger sandbox_failing")[0].cause.is_some());
        assert!(shown("!no_judger judgers_lost")[0].cause.is_none());
    }
}
