//! Decides the submissions of one hand-in, and accounts for each of its files that could have been one.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use judge_relay_protocol::job::SOURCE_BYTES_MAX;
use judge_relay_protocol::problem::FurtherFiles;
use judge_relay_protocol::problem::further_files::{check_path, check_source_path, is_compiled};
use judge_relay_protocol::problem::included::RESERVED_IN_JAVA;

use super::doubts::{Doubt, Kind};
use super::names::may_be_of_tool;
use super::problem_files::ProblemFiles;
use super::search::File;
use super::starts::{Candidate, Choice, Starts};
use super::uses::Uses;
use crate::download::file_types;
use crate::download::paths::{common_folder, folder};
use crate::download::zips::ReadError;
use crate::hand_ins::skip::Skip;

/// Reads a file of the hand-in.
pub type Read<'a> = &'a mut dyn FnMut(&Path) -> Result<Vec<u8>, ReadError>;

pub struct Planned {
    pub start: PathBuf,
    pub further_files: Option<FurtherFiles>,
    /// The other files of the hand-in that the program uses, with the copies of the problem's files.
    pub used: Vec<PathBuf>,
}

#[derive(Default)]
pub struct Plan {
    pub submissions: Vec<Planned>,
    pub skipped: BTreeMap<PathBuf, Skip>,
    pub doubts: Vec<Doubt>,
}

impl Planned {
    pub fn alone(start: PathBuf) -> Planned {
        Planned { start, further_files: None, used: Vec::new() }
    }
}

impl Plan {
    pub fn of(user: &str, files: &[File], problem: &ProblemFiles, read: Read<'_>) -> Plan {
        let uses = Uses::of(files);
        let starts = Starts { files, uses: &uses, problem };
        let mut planner = Planner { user, starts: &starts, read, plan: Plan::default(), placed: BTreeSet::new() };
        for choice in starts.choose() {
            match choice {
                Choice::Start { chosen, rivals } => {
                    planner.submit(&chosen);
                    planner.pass_over(&[chosen.start], &rivals);
                }
                Choice::Unclear(candidates) => planner.add_unclear(candidates),
            }
        }
        planner.account_for_the_rest();
        planner.plan.submissions.sort_by(|one, other| one.start.cmp(&other.start));
        planner.plan
    }

    /// Names those of these programs that the plan has never seen, because a tool has made them.
    pub fn skip_the_rest<'a>(&mut self, programs: impl Iterator<Item = &'a PathBuf>) {
        let submitted: BTreeSet<&PathBuf> =
            self.submissions.iter().flat_map(|planned| planned.used.iter().chain([&planned.start])).collect();
        for program in programs.filter(|program| !submitted.contains(program)) {
            self.skipped.entry(program.clone()).or_insert(Skip::Hidden);
        }
    }

    /// Submits nothing, for a reason that holds for each submission.
    pub fn refuse(&mut self, why: impl Fn() -> Skip) {
        for Planned { start, used, .. } in self.submissions.drain(..) {
            self.skipped.extend(used.into_iter().map(|file| (file, Skip::BesideProgram)));
            self.skipped.insert(start, why());
        }
    }

    /// For a zip that may be the teacher's own: it is no failure that no one program is found in it.
    pub fn excuse(&mut self) {
        let excused = |why: Skip| match why {
            why if why.is_failure() && !matches!(why, Skip::Refused(_)) => Skip::LooseZip(Box::new(why)),
            why => why,
        };
        self.skipped = std::mem::take(&mut self.skipped).into_iter().map(|(file, why)| (file, excused(why))).collect();
    }

    /// Submits these files alone, as an earlier run did that has accepted the hand-in.
    pub fn keep(&mut self, earlier: Vec<PathBuf>) {
        for replaced in self.submissions.extract_if(.., |planned| earlier.contains(&planned.start)) {
            self.skipped.extend(replaced.used.into_iter().map(|file| (file, Skip::BesideProgram)));
        }
        self.skipped.values_mut().filter(|why| why.is_failure()).for_each(|why| *why = Skip::BesideProgram);
        self.skipped.retain(|file, _| !earlier.contains(file));
        self.submissions.extend(earlier.into_iter().map(Planned::alone));
        self.submissions.sort_by(|one, other| one.start.cmp(&other.start));
    }
}

struct Planner<'a, 'r> {
    user: &'a str,
    starts: &'a Starts<'a>,
    read: Read<'r>,
    plan: Plan,
    /// The files that are a part of a submission.
    placed: BTreeSet<usize>,
}

impl Planner<'_, '_> {
    fn paths(&self, files: impl IntoIterator<Item = usize>) -> Vec<PathBuf> {
        files.into_iter().map(|file| self.starts.files[file].path.clone()).collect()
    }

    fn skip(&mut self, file: usize, why: Skip) {
        self.plan.skipped.entry(self.starts.files[file].path.clone()).or_insert(why);
    }

    fn doubt(&mut self, file: usize, others: Vec<PathBuf>, kind: Kind) {
        if !others.is_empty() {
            let file = self.starts.files[file].path.clone();
            self.plan.doubts.push(Doubt { user: self.user.to_owned(), file, others, kind });
        }
    }

    fn submit(&mut self, candidate: &Candidate<'_>) {
        let start = candidate.start;
        match self.assemble(candidate) {
            Ok(planned) => {
                self.placed.extend(&candidate.program.sources);
                self.plan.submissions.push(planned);
            }
            Err(why) => {
                self.skip(start, Skip::Refused(why.to_string()));
                candidate.program.sources.iter().for_each(|file| self.skip(*file, Skip::BesideProgram));
            }
        }
        if !self.starts.may_have_further_files(start) {
            let has_imports = !self.starts.files[start].references.imports.is_empty();
            let used = self.paths(self.starts.uses.direct[start].sources.iter().copied());
            self.doubt(start, used, if has_imports { Kind::ImportsOthers } else { Kind::UsesDeclarations });
        }
    }

    fn pass_over(&mut self, submitted: &[usize], rivals: &[usize]) {
        rivals.iter().for_each(|rival| self.skip(*rival, Skip::OtherStart));
        for start in submitted {
            self.doubt(*start, self.paths(rivals.iter().copied()), Kind::UnclearStart);
        }
    }

    /// A candidate that needs no other file is a whole program, which the others may only try out. Its verdict tells.
    fn add_unclear(&mut self, candidates: Vec<Candidate<'_>>) {
        let (whole, others): (Vec<_>, Vec<_>) = candidates.into_iter().partition(|one| one.program.sources.len() == 1);
        let starts = |candidates: &[Candidate<'_>]| candidates.iter().map(|one| one.start).collect::<Vec<_>>();
        if whole.is_empty() {
            let names = super::doubts::list(&self.paths(starts(&others)));
            others.iter().for_each(|one| self.skip(one.start, Skip::UnclearStart(names.clone())));
        } else {
            whole.iter().for_each(|one| self.submit(one));
            self.pass_over(&starts(&whole), &starts(&others));
        }
        for file in others.iter().flat_map(|one| &one.program.sources) {
            self.skip(*file, Skip::BesideProgram);
        }
    }

    fn account_for_the_rest(&mut self) {
        let files = self.starts.files;
        let mut unused = Vec::new();
        for (index, file) in files.iter().enumerate() {
            let is_source = file.start_language.is_some() || file.references.is_source();
            if self.placed.contains(&index) {
                self.plan.skipped.remove(&file.path);
            } else if may_be_of_tool(&file.name) {
                self.skip(index, Skip::Hidden);
            } else if is_source && self.starts.is_test(index) {
                self.skip(index, Skip::Test);
            } else if is_source && !self.plan.skipped.contains_key(&file.path) {
                self.skip(index, Skip::Unused);
                unused.extend((!file.references.is_program).then_some(index));
            }
        }
        let starts: BTreeSet<PathBuf> = self.plan.submissions.iter().map(|planned| planned.start.clone()).collect();
        for (index, file) in files.iter().enumerate().filter(|(_, file)| starts.contains(&file.path)) {
            let related =
                unused.iter().copied().filter(|other| file.references.has_language_of(&files[*other].references));
            self.doubt(index, self.paths(related), Kind::LeftOut);
        }
    }

    /// Reads the program's files. Their paths begin at the deepest folder that keeps its imports working.
    fn assemble(&mut self, Candidate { start, program }: &Candidate<'_>) -> Result<Planned, ReadError> {
        let files = self.starts.files;
        let File { path, name, start_language, .. } = &files[*start];
        let language = start_language.as_deref().unwrap_or_default();
        let names = program.sources.iter().chain(&program.data).map(|file| files[*file].name.as_str());
        let root = names.chain(program.roots.iter().copied()).fold(folder(name), common_folder);
        let path_of = |file: &File| match &file.name[root.len()..] {
            path if path.starts_with(RESERVED_IN_JAVA) && language == "java" && is_compiled(language, path) => {
                format!("src/{path}")
            }
            path => path.to_owned(),
        };
        let given = self.starts.given(*start);
        let mut texts = BTreeMap::new();
        let mut used = Vec::new();
        let mut bytes = (self.read)(path)?.len();
        let further = program.sources.iter().chain(program.data.difference(&program.sources));
        for index in further.filter(|file| *file != start) {
            let file = &files[*index];
            let own_path = path_of(file);
            let text = (self.read)(&file.path).map(file_types::text);
            let is_fit = |text: &String| {
                !text.contains('\0')
                    && bytes + text.len() <= SOURCE_BYTES_MAX
                    && check_path(language, &own_path).is_ok()
            };
            if !program.sources.contains(index) && !text.as_ref().is_ok_and(is_fit) {
                self.skip(*index, Skip::UnfitData);
                continue;
            }
            let text = text?;
            used.push(file.path.clone());
            if !given.is_some_and(|given| given.has_copy(&own_path, &text)) {
                bytes += text.len();
                texts.insert(own_path, text);
            }
        }
        // The judger gives the start its usual name if its own is not allowed.
        let source_path = Some(path_of(&files[*start])).filter(|path| check_source_path(language, path).is_ok());
        Ok(Planned { start: path.clone(), further_files: FurtherFiles::new(source_path, texts), used })
    }
}

#[cfg(test)]
mod tests;
