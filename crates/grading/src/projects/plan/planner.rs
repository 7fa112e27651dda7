//! Turns the candidates for a start into starts with their tries.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use super::assembly::{Assembly, assemble};
use super::{Counting, Plan, Read};
use crate::hand_ins::skip::Skip;
use crate::projects::doubts::{Clues, Unfit};
use crate::projects::search::File;
use crate::projects::starts::{Candidate, Rank, Starts};
use crate::projects::tries::{Extent, KINDS, Project, Start, Try};
use crate::projects::{names, whole};

/// The most starts that are tried. A hand-in may be a collection of all exercises of a course.
pub(super) const STARTS_MAX: usize = 20;

pub(super) struct Planner<'a, 'r> {
    pub starts: &'a Starts<'a>,
    pub read: Read<'r>,
    pub skipped: BTreeMap<PathBuf, Skip>,
}

impl<'a> Planner<'a, '_> {
    pub fn plan(mut self, counting: Counting) -> Plan {
        let files = self.starts.files;
        let candidates = self.starts.choose();
        let all_starts: BTreeSet<usize> = candidates.iter().map(|one| one.start).collect();
        self.account_for_sources(&candidates, &all_starts);
        let first = candidates.first().map(|one| one.rank).unwrap_or_default();
        let mains = Vec::from_iter(candidates.iter().filter(|one| one.rank == first));
        let is_used_by_all = |one: &&Candidate<'_>| mains.iter().all(|main| main.program.sources.contains(&one.start));
        let mut project = Project::default();
        if counting == Counting::OneProgram && !mains.iter().any(is_used_by_all) {
            self.skipped.extend(mains.iter().map(|one| (files[one.start].path.clone(), Skip::SeveralPrograms)));
            return Plan { project, skipped: self.skipped };
        }
        let are_others_tests = candidates.iter().skip(1).all(|one| one.rank.is_named_test);
        let is_obvious = mains.len() == 1 && (are_others_tests || first == Rank::default());
        project.is_choice_unclear = !is_obvious || first.is_named_draft;
        for (at, candidate) in candidates.iter().enumerate() {
            let File { path, name, .. } = &files[candidate.start];
            let name = name.strip_prefix(self.starts.uses.top).unwrap_or(name).to_owned();
            let is_rival = candidate.rank != first;
            let mut start = Start { file: path.clone(), name, rank: candidate.rank, is_rival, ..Start::default() };
            if at < STARTS_MAX && !self.starts.uses.budget.is_exceeded() {
                start.clues = self.clues(candidate);
                self.add_tries(&mut start, candidate, &all_starts);
            }
            project.starts.push(start);
        }
        Plan { project, skipped: self.skipped }
    }

    fn account_for_sources(&mut self, candidates: &[Candidate<'_>], all_starts: &BTreeSet<usize>) {
        let used: BTreeSet<&usize> = candidates.iter().flat_map(|one| &one.program.sources).collect();
        for (index, file) in self.starts.files.iter().enumerate() {
            let why = match index {
                _ if all_starts.contains(&index) => Skip::OtherStart,
                _ if used.contains(&index) => Skip::BesideProgram,
                _ if names::may_be_of_tool(&file.name) => Skip::Hidden,
                _ if file.start_language.is_none() && !file.references.is_source() => continue,
                _ if self.starts.is_test(index) => Skip::Test,
                _ => Skip::Unused,
            };
            self.skipped.insert(file.path.clone(), why);
        }
    }

    fn clues(&self, Candidate { start, program, .. }: &Candidate<'_>) -> Clues {
        let files = self.starts.files;
        let others = self.starts.uses.direct[*start].sources.iter().map(|file| files[*file].path.clone());
        let strings = program.sources.iter().flat_map(|file| &files[*file].references.literals);
        Clues {
            strings: strings.take_while(|string| self.starts.uses.budget.keep(string.len())).cloned().collect(),
            unfit: BTreeMap::new(),
            other_sources: others.filter(|_| !self.starts.may_have_further_files(*start)).collect(),
            has_imports: !files[*start].references.imports.is_empty(),
        }
    }

    /// Adds a try of each kind, as far as it differs from the earlier ones.
    fn add_tries(&mut self, start: &mut Start, candidate: &Candidate<'a>, all_starts: &BTreeSet<usize>) {
        let path = |file: &usize| self.starts.files[*file].path.clone();
        let rest = whole::rest(self.starts, candidate, all_starts);
        for (extent, _) in KINDS {
            let Some(added) = whole::part(self.starts, candidate, &rest, extent) else { continue };
            match assemble(self.starts, candidate, &added, self.read) {
                Ok(Assembly { result, unfit }) => {
                    start.clues.unfit.extend(unfit.iter().map(|(file, why)| (path(file), *why)));
                    if !start.tries.iter().any(|one| one.further_files == result.further_files) {
                        start.tries.push(Try { extent, ..result });
                    }
                }
                Err(why) if extent == Extent::Found => {
                    self.skipped
                        .extend((!start.is_rival).then(|| (start.file.clone(), Skip::Refused(why.to_string()))));
                    return;
                }
                Err(_) => start.clues.unfit.extend(added.data.iter().map(|file| (path(file), Unfit::Unreadable))),
            }
        }
    }
}
