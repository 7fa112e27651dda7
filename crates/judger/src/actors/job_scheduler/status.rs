//! JobScheduler's part of the judger's status: jobs, sandboxes and languages.

use std::collections::{BTreeSet, HashMap};
use std::time::Instant;

use judge_relay_judging::languages::KnownLanguage;
use judge_relay_protocol::flow::deferral::Missing;
use judge_relay_protocol::judger_status::{HeldJob, JobState, JudgerStatus, SandboxStatus};
use judge_relay_protocol::link::FailedTries;

use super::sandbox_state::SandboxState;
use super::stuck::missing_language;
use super::{JobScheduler, UNRESOLVED};
use crate::languages::Language;
use crate::sandbox::LOCAL;

impl JobScheduler {
    pub(super) fn status(&self) -> JudgerStatus {
        let mut loads: HashMap<&str, usize> = HashMap::new();
        for sandbox in self.jobs.values().filter_map(|open| open.sandbox.as_deref()) {
            *loads.entry(sandbox).or_default() += 1;
        }
        let load = |state: &SandboxState| loads.get(state.name.as_str()).copied().unwrap_or(0);
        let all = self.sandboxes.values().map(|state| (state.is_unlisted, self.sandbox_status(state, load(state))));
        let (ended, sandboxes): (Vec<_>, Vec<_>) =
            all.partition(|(is_unlisted, status)| *is_unlisted && status.fault.is_some());
        let unresolved = self.unresolved.iter().map(|host| SandboxStatus {
            name: host.clone(),
            fault: Some(UNRESOLVED.to_owned()),
            ..SandboxStatus::default()
        });
        let (running, waiting): (Vec<_>, Vec<_>) = self.jobs.values().partition(|open| open.sandbox.is_some());
        let awaited = waiting.iter().filter_map(|open| self.transfer_of(open));
        let downloading = awaited.filter(|transfer| transfer.failing().is_none()).count();
        let failing = self.transfers.values().filter_map(|transfer| transfer.failing());
        let mut status = JudgerStatus {
            draining: self.is_draining,
            waits_for_transfers: self.slot_use.is_mostly_transfers(),
            // A window that is still growing holds jobs back too, but only for a moment.
            jobs_awaiting_link: if self.link_use.is_mostly_transfers() {
                self.schedule.awaiting_link().len()
            } else {
                0
            },
            queued: waiting.len() - downloading,
            running: running.len() + downloading + self.finishing.len(),
            sandboxes: sandboxes.into_iter().map(|(_, status)| status).chain(unresolved).collect(),
            removed_sandboxes: self
                .removed
                .keys()
                .cloned()
                .chain(ended.into_iter().map(|(_, status)| status.name))
                .collect(),
            languages: self.settings.languages.all().iter().map(|language| self.known(language)).collect(),
            link_failures: Vec::from_iter(FailedTries::worst(failing)),
            ..JudgerStatus::default()
        };
        let finishing = self.finishing.values().map(|(job, _)| &**job);
        for job in running.iter().map(|open| open.job()).chain(finishing) {
            status.jobs.push(HeldJob { id: job.spec.id, state: JobState::Running, missing: None });
        }
        let working = || self.sandboxes.values().filter(|state| !state.has_fault());
        let mut candidates: Vec<_> = working().filter(|state| load(state) < state.slots).collect();
        if candidates.is_empty() {
            candidates = working().collect();
        }
        for open in waiting {
            let awaited_language = missing_language(open.job(), candidates.iter().copied());
            if let Some(language) = awaited_language {
                *status.waiting_languages.entry(language.clone()).or_default() += 1;
                if !self.sandboxes.values().any(|state| state.may_soon_judge(open.job())) {
                    for other in open.job().languages().filter(|other| *other != language) {
                        status.split_languages.entry(language.clone()).or_default().insert(other.clone());
                    }
                }
            }
            let state = match awaited_language {
                _ if open.updates.has_started() => JobState::Yielded,
                Some(_) => JobState::Blocked,
                None if self.awaits_transfer(open) => JobState::Blocked,
                None if self.schedule.awaiting_link().contains(&self.numbers[&open.job().spec.id]) => JobState::Blocked,
                None => JobState::Queued,
            };
            let missing = self.missing_for(open).map(Missing::named);
            status.jobs.push(HeldJob { id: open.job().spec.id, state, missing });
        }
        let now = Instant::now();
        for (name, transfer) in &self.transfers {
            status.failing_transfers.extend(transfer.report(name, now));
        }
        status
    }

    fn sandbox_status(&self, state: &SandboxState, load: usize) -> SandboxStatus {
        let mut status = state.status(load);
        if state.name == LOCAL {
            status.warnings.extend(self.settings.local_warning.map(str::to_owned));
        }
        status.warnings.extend(status.languages.iter().filter_map(|language| self.version_warning(state, language)));
        status
    }

    /// Compares a sandbox's version of the language with that of the first sandbox that reports one.
    fn version_warning(&self, state: &SandboxState, language: &str) -> Option<String> {
        let version = |state: &SandboxState| state.version(language).filter(|version| !version.is_empty()).cloned();
        let own = version(state)?;
        let (first, other) = self.sandboxes.values().find_map(|state| Some((&state.name, version(state)?)))?;
        (own != other).then(|| {
            format!(
                "{language} is {own:?} here, but {other:?} in {first}, so a verdict can depend on the sandbox; \
                 install the same version in both, and restart the judger"
            )
        })
    }

    fn known(&self, language: &Language) -> KnownLanguage {
        let versions: BTreeSet<_> = self.sandboxes.values().filter_map(|state| state.version(&language.name)).collect();
        KnownLanguage {
            name: language.name.clone(),
            aliases: language.aliases.clone(),
            extensions: language.extensions.clone(),
            time_percent: Some(language.time_percent).filter(|percent| *percent != 100),
            versions: versions.into_iter().filter(|version| !version.is_empty()).cloned().collect(),
            is_unused: language.is_optional && !self.sandboxes.values().any(|state| state.has_worked(&language.name)),
        }
    }
}
