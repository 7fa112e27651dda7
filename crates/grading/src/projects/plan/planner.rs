//! Turns the candidates for a start into programs with their tries and doubts.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use super::assembly::{Assembly, assemble};
use super::{Counting, Plan, Read};
use crate::download::paths::file_name;
use crate::hand_ins::skip::Skip;
use crate::projects::doubts::{self, Doubt, Kind, Unfit};
use crate::projects::starts::{Candidate, Choice, Starts};
use crate::projects::tries::{Extent, Project, Try};
use crate::projects::uses::Used;
use crate::projects::{names, whole};

/// The most starts of one program that are tried.
const STARTS_MAX: usize = 3;
/// A hand-in with more programs is a collection, and no project. Each of them would get a copy of all its files.
pub(super) const PROGRAMS_MAX: usize = 10;

pub(super) struct Planner<'a, 'r> {
    pub user: &'a str,
    pub starts: &'a Starts<'a>,
    pub counting: Counting,
    pub read: Read<'r>,
    pub skipped: BTreeMap<PathBuf, Skip>,
}

/// A program whose tries are being added.
#[derive(Default)]
struct Draft<'a> {
    /// The starts to try, the likeliest first.
    candidates: Vec<Candidate<'a>>,
    /// The other files that may be its start, whether they are tried or not.
    rivals: Vec<usize>,
    tries: Vec<Try>,
    unfit: BTreeMap<usize, Unfit>,
}

impl<'a> Planner<'a, '_> {
    pub fn plan(mut self) -> Plan {
        let mut drafts: Vec<Draft<'a>> = self.starts.choose().into_iter().flat_map(|one| self.drafts(one)).collect();
        drafts.iter_mut().for_each(|draft| self.add_found(draft));
        drafts.retain(|draft| !draft.tries.is_empty());
        let all_starts = drafts.iter().flat_map(|draft| starts_of(&draft.candidates)).collect();
        if drafts.len() <= PROGRAMS_MAX {
            drafts.iter_mut().for_each(|draft| self.add_whole(draft, &all_starts));
        } else {
            self.name_untried(&mut drafts[0], &all_starts);
        }
        drafts.iter_mut().for_each(|draft| self.add_without_data(draft));
        let unused = self.account_for_the_rest(&drafts);
        let project = |draft: Draft<'_>| Project { doubts: self.doubts(&draft, &unused), tries: draft.tries };
        Plan { projects: drafts.into_iter().map(project).collect(), skipped: self.skipped }
    }

    fn paths(&self, files: impl IntoIterator<Item = usize>) -> Vec<PathBuf> {
        files.into_iter().map(|file| self.starts.files[file].path.clone()).collect()
    }

    fn skip(&mut self, file: usize, why: Skip) {
        self.skipped.entry(self.starts.files[file].path.clone()).or_insert(why);
    }

    fn drafts(&mut self, choice: Choice<'a>) -> Vec<Draft<'a>> {
        let starts_max = if self.counting == Counting::EachProgram { STARTS_MAX } else { 1 };
        let mut candidates: Vec<Candidate<'a>> = match choice {
            Choice::Start { chosen, rivals } => [chosen].into_iter().chain(rivals).collect(),
            Choice::Unclear(candidates) if candidates.len() > starts_max => return self.lone_drafts(candidates),
            Choice::Unclear(mut candidates) => {
                candidates.sort_by_key(|one| Reverse((is_lone(one), one.program.sources.len())));
                candidates
            }
        };
        let rivals = starts_of(&candidates[1..]);
        rivals.iter().for_each(|rival| self.skip(*rival, Skip::OtherStart));
        if candidates.len() > starts_max {
            candidates.truncate(1);
        } else {
            let callers = self.starts.callers(&candidates[0]).filter(|one| !rivals.contains(&one.start));
            let callers: Vec<_> = callers.take(starts_max - candidates.len()).collect();
            candidates.extend(callers);
        }
        vec![Draft { candidates, rivals, ..Draft::default() }]
    }

    /// For more candidates than can be tried: only those that need no other source are judged.
    fn lone_drafts(&mut self, candidates: Vec<Candidate<'a>>) -> Vec<Draft<'a>> {
        let (lone, others): (Vec<_>, Vec<_>) = candidates.into_iter().partition(is_lone);
        let rivals = starts_of(&others);
        let names = doubts::list(&self.paths(rivals.clone()));
        for rival in &rivals {
            self.skip(*rival, if lone.is_empty() { Skip::UnclearStart(names.clone()) } else { Skip::OtherStart });
        }
        for file in others.iter().flat_map(|one| &one.program.sources) {
            self.skip(*file, Skip::BesideProgram);
        }
        let draft = |one| Draft { candidates: vec![one], rivals: rivals.clone(), ..Draft::default() };
        lone.into_iter().map(draft).collect()
    }

    /// Adds a try for each start, with the files that the search has found.
    fn add_found(&mut self, draft: &mut Draft<'a>) {
        for candidate in std::mem::take(&mut draft.candidates) {
            match assemble(self.starts, &candidate, &Used::default(), self.read) {
                Ok(Assembly { result, unfit }) => {
                    unfit.keys().for_each(|file| self.skip(*file, Skip::UnfitData));
                    draft.unfit.extend(unfit);
                    draft.tries.push(result);
                    draft.candidates.push(candidate);
                }
                Err(why) => {
                    candidate.program.sources.iter().for_each(|file| self.skip(*file, Skip::BesideProgram));
                    let start = self.starts.files[candidate.start].path.clone();
                    self.skipped.insert(start, Skip::Refused(why.to_string()));
                }
            }
        }
    }

    /// Adds the tries with the rest of the project, as far as they differ from the others.
    fn add_whole(&mut self, draft: &mut Draft<'a>, all_starts: &BTreeSet<usize>) {
        let starts = self.starts;
        for candidate in draft.candidates.iter().filter(|one| starts.may_have_further_files(one.start)) {
            for (extent, added) in whole::additions(starts, candidate, all_starts) {
                let Ok(Assembly { result, unfit }) = assemble(starts, candidate, &added, self.read) else {
                    draft.unfit.extend(added.sources.union(&added.data).map(|file| (*file, Unfit::Unreadable)));
                    continue;
                };
                draft.unfit.extend(unfit);
                if !draft.tries.iter().any(|one| one.start == result.start && one.further_files == result.further_files)
                {
                    draft.tries.push(Try { extent, ..result });
                }
            }
        }
    }

    /// The judger may run a start in its subfolder, where it finds saved data that it would not find from the top.
    fn add_without_data(&mut self, draft: &mut Draft<'a>) {
        let Candidate { start, program } = &draft.candidates[0];
        let sources = Candidate { start: *start, program: program.only(|file| program.sources.contains(file)) };
        if draft.tries[0].source_path.as_ref().is_some_and(|path| path.contains('/'))
            && let Ok(Assembly { result, .. }) = assemble(self.starts, &sources, &Used::default(), self.read)
            && result.further_files.len() < draft.tries[0].further_files.len()
        {
            draft.tries.push(Try { extent: Extent::NoData, ..result });
        }
    }

    /// Names the files that the whole project would have added. One program does so for the hand-in.
    fn name_untried(&self, draft: &mut Draft<'a>, all_starts: &BTreeSet<usize>) {
        for (_, added) in whole::additions(self.starts, &draft.candidates[0], all_starts) {
            draft.unfit.extend(added.sources.union(&added.data).map(|file| (*file, Unfit::ManyPrograms)));
        }
    }

    /// Skips each source that no first try has. Returns those that nothing seems to use, and that are no programs.
    fn account_for_the_rest(&mut self, drafts: &[Draft<'_>]) -> Vec<usize> {
        let placed: BTreeSet<&usize> = drafts.iter().flat_map(|draft| &draft.candidates[0].program.sources).collect();
        let mut unused = Vec::new();
        for (index, file) in self.starts.files.iter().enumerate() {
            let is_source = file.start_language.is_some() || file.references.is_source();
            if placed.contains(&index) {
                self.skipped.remove(&file.path);
            } else if names::may_be_of_tool(&file.name) {
                self.skip(index, Skip::Hidden);
            } else if is_source && self.starts.is_test(index) {
                self.skip(index, Skip::Test);
            } else if is_source && !self.skipped.contains_key(&file.path) {
                self.skip(index, Skip::Unused);
                unused.extend((!file.references.is_program).then_some(index));
            }
        }
        unused
    }

    fn doubts(&self, draft: &Draft<'_>, unused: &[usize]) -> Vec<Doubt> {
        let files = self.starts.files;
        let Candidate { start, program } = &draft.candidates[0];
        let references = &files[*start].references;
        let related = unused.iter().copied().filter(|other| references.has_language_of(&files[*other].references));
        let mut doubts = vec![(Kind::UnclearStart, draft.rivals.clone()), (Kind::LeftOut, related.collect())];
        if !self.starts.may_have_further_files(*start) {
            let kind = if references.imports.is_empty() { Kind::UsesDeclarations } else { Kind::ImportsOthers };
            doubts.push((kind, self.starts.uses.direct[*start].sources.iter().copied().collect()));
        }
        let mut unfit = BTreeMap::from([(Unfit::TestData, self.named_inputs(program))]);
        draft.unfit.iter().for_each(|(file, why)| unfit.entry(*why).or_default().push(*file));
        doubts.extend(unfit.into_iter().map(|(why, others)| (Kind::Unfit(why), others)));
        let doubt = |(kind, others): (Kind, Vec<usize>)| Doubt {
            user: self.user.to_owned(),
            file: files[*start].path.clone(),
            others: self.paths(others),
            kind,
        };
        doubts.into_iter().filter(|(_, others)| !others.is_empty()).map(doubt).collect()
    }

    /// The test data that the program names, and may read.
    fn named_inputs(&self, program: &Used<'_>) -> Vec<usize> {
        let files = self.starts.files;
        let strings = program.sources.iter().flat_map(|file| &files[*file].references.strings);
        let is_input = |name: &&str| names::is_test_data(name) && !name.starts_with("out") && !name.ends_with(".out");
        let named: BTreeSet<&str> = strings.map(|path| file_name(path)).filter(is_input).collect();
        let is_named = |file: &usize| {
            let own = file_name(&files[*file].name).to_lowercase();
            // A name may have a placeholder, as in "input%d.txt".
            let fits = |name: &&str| match name.find(['{', '%', '$']) {
                Some(at) => own.starts_with(&name[..at]) && own.rsplit('.').next() == name.rsplit('.').next(),
                None => own == *name,
            };
            names::is_test_data(&own) && named.iter().any(fits)
        };
        let is_left_out = |file: &usize| !files[*file].references.is_source() && !program.sources.contains(file);
        (0..files.len()).filter(is_named).filter(is_left_out).collect()
    }
}

fn starts_of(candidates: &[Candidate<'_>]) -> Vec<usize> {
    candidates.iter().map(|one| one.start).collect()
}

/// A candidate that needs no other source is a whole program, which the others may only try out.
fn is_lone(candidate: &Candidate<'_>) -> bool {
    candidate.program.sources.len() == 1
}
