//! The working sandboxes that have a job's languages. Their list is made once for all jobs in the same languages.

use std::collections::BTreeMap;

use super::sandbox_state::SandboxState;
use crate::job::AdmittedJob;
use crate::judging::Runner;
use crate::scheduling::Names;

pub struct AbleSandboxes<'a> {
    sandboxes: &'a BTreeMap<String, SandboxState>,
    /// Each list has one of the jobs that share it.
    lists: Vec<(&'a AdmittedJob, Names<'a>)>,
}

impl<'a> AbleSandboxes<'a> {
    pub fn among(sandboxes: &'a BTreeMap<String, SandboxState>) -> AbleSandboxes<'a> {
        AbleSandboxes { sandboxes, lists: Vec::new() }
    }

    pub fn runner(&self, sandbox: &str) -> Option<&Runner> {
        Some(&self.sandboxes.get(sandbox)?.runner)
    }

    /// Keeps the sandboxes with the most slots. One that is down still sets that number, because a smaller one would
    /// give the job less memory and possibly another verdict.
    pub fn with_most_slots(&self, job: &AdmittedJob, names: &Names<'a>) -> Names<'a> {
        let candidates = self.sandboxes.values().filter(|state| state.refusal(job).is_none());
        let most_slots = candidates.map(|state| state.slots).max();
        names.iter().copied().filter(|name| self.sandboxes.get(*name).map(|state| state.slots) == most_slots).collect()
    }

    /// With `only`, no other sandbox is looked at.
    pub fn for_job(&mut self, job: &'a AdmittedJob, only: Option<&str>) -> Names<'a> {
        let is_able = |state: &&SandboxState| !state.has_fault() && state.can_judge(job);
        if let Some(only) = only {
            return self.sandboxes.get(only).filter(is_able).map(|state| state.name.as_str()).into_iter().collect();
        }
        if let Some((_, names)) = self.lists.iter().find(|(other, _)| other.languages().eq(job.languages())) {
            return Names::clone(names);
        }
        let names: Names<'a> = self.sandboxes.values().filter(is_able).map(|state| state.name.as_str()).collect();
        self.lists.push((job, Names::clone(&names)));
        names
    }
}
