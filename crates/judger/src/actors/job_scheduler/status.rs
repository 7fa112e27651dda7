//! JobScheduler's part of the judger's status: jobs, sandboxes and languages.

use std::collections::BTreeSet;

use judge_relay_protocol::judger_status::{HeldJob, JobState, JudgerStatus, KnownLanguage, SandboxStatus};

use super::member::Member;
use super::{JobScheduler, UNRESOLVED};
use crate::job::AdmittedJob;
use crate::languages::Language;

impl JobScheduler {
    pub(super) fn status(&self) -> JudgerStatus {
        let members = self.members.values().map(|member| member.status(self.settings.slots, self.load(member)));
        let unresolved = self.unresolved.iter().map(|host| SandboxStatus {
            name: host.clone(),
            fault: Some(UNRESOLVED.to_owned()),
            ..SandboxStatus::default()
        });
        let mut status = JudgerStatus {
            draining: self.is_draining,
            queued: self.queue.len(),
            running: self.running.len() + self.finishing.len(),
            sandboxes: members.chain(unresolved).collect(),
            languages: self.settings.languages.all().iter().map(|language| self.known(language)).collect(),
            ..JudgerStatus::default()
        };
        for held in self.running.values().map(|running| &running.held).chain(self.finishing.values()) {
            status.jobs.push(HeldJob { id: held.job.spec.id, state: JobState::Running });
        }
        let mut candidates = self.free_members();
        if candidates.is_empty() {
            candidates = self.members.values().filter(|member| !member.has_fault()).collect();
        }
        for held in self.queue.values() {
            let missing = missing_language(&held.job, &candidates);
            if let Some(language) = missing {
                *status.waiting_languages.entry(language.clone()).or_default() += 1;
            }
            let state = match missing {
                _ if held.has_started() => JobState::Yielded,
                Some(_) => JobState::Blocked,
                None => JobState::Queued,
            };
            status.jobs.push(HeldJob { id: held.job.spec.id, state });
        }
        status
    }

    fn known(&self, language: &Language) -> KnownLanguage {
        let versions: BTreeSet<_> = self.members.values().filter_map(|member| member.version(&language.name)).collect();
        KnownLanguage {
            name: language.name.clone(),
            aliases: language.aliases.clone(),
            versions: versions.into_iter().filter(|version| !version.is_empty()).cloned().collect(),
            is_unused: language.is_optional && !self.members.values().any(|member| member.has_worked(&language.name)),
        }
    }
}

/// The language for which the job waits, if none of these sandboxes can judge it.
fn missing_language<'a>(job: &'a AdmittedJob, members: &[&Member]) -> Option<&'a String> {
    if members.iter().any(|member| member.can_judge(job)) {
        return None;
    }
    job.languages().find(|language| members.iter().any(|member| member.version(language).is_none()))
}
