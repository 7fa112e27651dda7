//! The search only guesses a program's start and files. So a hand-in is submitted in several ways, one after the other,
//! until one is accepted. The best try of a main file is its one result.

use std::collections::BTreeMap;
use std::path::PathBuf;

use judge_relay_judging::Verdict;
use judge_relay_judging::problem::FurtherFiles;

use super::causes::Diagnosis;
use super::doubts::{self, Clues};
use super::failure::shortened;
use super::graded::Graded;
use super::starts::Rank;
use crate::download::zips::{ReadError, Reader};

/// A remark explains the failure of up to this many other main files.
const OTHER_STARTS_MAX: usize = 2;

/// What a try adds to the files that the search has found.
#[derive(Clone, Copy, Default, PartialEq)]
pub enum Extent {
    #[default]
    Found,
    /// The rest of their folder, so that the program runs in that folder.
    OwnFolder,
    /// The rest of the project.
    Whole,
    /// Its data, for a project in which a stray source does not compile.
    AllData,
}

/// Whether a try may do better than those that have ended.
type Condition = fn(&Start) -> bool;

/// The kinds of try, in their order.
pub(super) const KINDS: [(Extent, Condition); 4] = [
    (Extent::Found, |_| true),
    (Extent::OwnFolder, Start::may_lack_files),
    (Extent::Whole, Start::may_lack_files),
    (Extent::AllData, |start| start.may_lack_files() && start.ended().any(|(_, one)| start.has_stray_source(one))),
];

/// One way to submit a start. It holds no texts, because the tries of all hand-ins wait at the same time.
#[derive(Default)]
pub struct Try {
    /// The path of the start in the submission, unless it gets the usual name.
    pub source_path: Option<String>,
    /// The other files to submit, by their paths in the submission.
    pub further_files: BTreeMap<String, PathBuf>,
    /// The other files of the hand-in that it has, with the copies of the problem's files.
    pub used: Vec<PathBuf>,
    pub extent: Extent,
    pub progress: Progress,
}

#[derive(Default)]
pub enum Progress {
    #[default]
    Untried,
    /// With the reason why the service or the judge does not take it.
    Refused(String),
    Ended(Box<Graded>),
}

impl Try {
    /// `None` if the start is submitted alone.
    pub fn read_further_files(&self, reader: &mut Reader) -> Result<Option<FurtherFiles>, ReadError> {
        let mut texts = BTreeMap::new();
        for (path, file) in &self.further_files {
            texts.insert(path.clone(), reader.read(file)?);
        }
        Ok(FurtherFiles::new(self.source_path.clone(), texts))
    }
}

/// A file at which the program may begin.
#[derive(Default)]
pub struct Start {
    pub file: PathBuf,
    /// Its path below the folder that has all sources.
    pub name: String,
    pub(super) rank: Rank,
    /// A rival is less likely than the main files. It is only compared with them, and earns nothing.
    pub is_rival: bool,
    /// Empty if the hand-in has too many starts.
    pub tries: Vec<Try>,
    pub clues: Clues,
}

impl Start {
    fn ended(&self) -> impl Iterator<Item = (&Try, &Graded)> {
        self.tries.iter().filter_map(|one| match &one.progress {
            Progress::Ended(result) => Some((one, &**result)),
            _ => None,
        })
    }

    /// The ended tries that tell something about the program.
    pub(super) fn results(&self) -> impl Iterator<Item = (&Try, &Graded)> {
        self.ended().filter(|(_, result)| !self.has_stray_source(result))
    }

    pub(super) fn best(&self) -> Option<&Graded> {
        self.results().map(|(_, result)| result).max_by_key(|result| result.rank())
    }

    /// Whether this result's try does not compile although the first one does.
    pub fn has_stray_source(&self, result: &Graded) -> bool {
        result.has_verdict(Verdict::CompileError) && self.ended().next().is_some_and(|(_, first)| first.has_compiled())
    }

    /// A program lacks nothing if the whole project has ended its crash, or if its compiler misses no definition.
    fn may_lack_files(&self) -> bool {
        let has_crashed = |(_, result): (&Try, &Graded)| result.has_verdict(Verdict::RuntimeError);
        self.results().last().is_some_and(|last @ (one, result)| match result.verdict {
            None => false,
            Some(_) if !result.has_compiled() => result.failure.lacks_source(),
            Some(_) if result.is_accepted() => false,
            Some(_) => one.extent == Extent::OwnFolder || has_crashed(last) || !self.results().any(has_crashed),
        })
    }

    fn next_try(&self) -> Option<usize> {
        let may_help = |one: &Try| KINDS.iter().any(|(extent, condition)| *extent == one.extent && condition(self));
        self.tries.iter().position(|one| matches!(one.progress, Progress::Untried) && may_help(one))
    }
}

/// The starts of one hand-in.
#[derive(Default)]
pub struct Project {
    /// The main files come first. Several are equally likely.
    pub starts: Vec<Start>,
    /// Whether the teacher may expect another main file.
    pub is_choice_unclear: bool,
}

impl Project {
    pub(super) fn main_files(&self) -> impl Iterator<Item = &Start> {
        self.starts.iter().filter(|start| !start.is_rival)
    }

    fn results(&self) -> impl Iterator<Item = &Graded> {
        self.main_files().flat_map(Start::results).map(|(_, result)| result)
    }

    /// The indices of the start and the try to submit now, when no other awaits its verdict.
    pub fn next_try(&self) -> Option<(usize, usize)> {
        // A new try would count although the teacher has excluded or cancelled the program.
        if self.results().any(|result| result.is_excluded || result.verdict.is_none() || result.is_perfect()) {
            return None;
        }
        let needs_rivals = self.results().next().is_some() && !self.results().any(Graded::is_accepted);
        let mut starts = self.starts.iter().enumerate().filter(|(_, start)| needs_rivals || !start.is_rival);
        starts.find_map(|(at, start)| Some((at, start.next_try()?)))
    }

    /// The result that counts. `None` if every try was refused.
    pub fn best(&self) -> Option<Graded> {
        let mut by_start = Vec::from_iter(self.main_files().filter_map(|start| Some((start, start.best()?))));
        by_start.sort_by_key(|(_, result)| result.rank());
        let (start, best) = by_start.pop()?;
        let others = self.starts.iter().filter(|other| other.file != start.file).map(|other| other.name.clone());
        let choice = match doubts::list(others) {
            others if others.is_empty() => format!("graded {}", start.name),
            others => format!("graded {}, not {others}", start.name),
        };
        let failure_of =
            |(other, result): &(&Start, &Graded)| Some((other.name.clone(), result.diagnosis.first_cause()?.clone()));
        let other_starts = by_start.iter().rev().filter_map(failure_of).take(OTHER_STARTS_MAX).collect();
        Some(Graded {
            other_tries: self.results().map(|result| result.id).filter(|id| *id != best.id).collect(),
            is_unchanged: self.results().all(|result| result.is_unchanged),
            // Any try may be the best once it is judged with the current version.
            withheld: self.results().filter(|result| !result.is_excluded).filter_map(|result| result.withheld).min(),
            choice: self.is_choice_unclear.then(|| shortened(&choice)),
            diagnosis: Diagnosis { other_starts, ..best.diagnosis.clone() },
            ..best.clone()
        })
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    /// A main file has the tries 0 to 2, an equally likely one has 3, and a rival has 4. Each is its submission's id.
    fn after(results: &[(&str, f64)]) -> Project {
        let start = |is_rival, extents: &[Extent]| {
            let tries = extents.iter().map(|extent| Try { extent: *extent, ..Try::default() }).collect();
            Start { is_rival, tries, ..Start::default() }
        };
        let main = start(false, &[Extent::Found, Extent::Whole, Extent::AllData]);
        let starts = vec![main, start(false, &[Extent::Found]), start(true, &[Extent::Found])];
        let mut project = Project { starts, ..Project::default() };
        for (verdict, score) in results {
            let (start, at) = project.next_try().unwrap();
            let mut result = Graded {
                id: Uuid::from_u128([0, 3, 4][start] + at as u128),
                verdict: (*verdict != "parked").then(|| verdict.replace("undefined reference", "compile_error")),
                score: (*score).try_into().ok(),
                max_score: 10.0_f64.try_into().ok(),
                is_excluded: *verdict == "excluded",
                ..Graded::default()
            };
            result.failure.compile_message = verdict.to_string();
            project.starts[start].tries[at].progress = Progress::Ended(Box::new(result));
        }
        project
    }

    #[test]
    fn tries_end_and_the_best_main_file_counts() {
        let crash = ("runtime_error", 0.0);
        let typo = ("compile_error", 0.0);
        let half = ("wrong_answer", 5.0);
        let accepted = ("accepted", 10.0);
        for (results, best) in [
            (&[accepted][..], 0),
            (&[("undefined reference", 0.0), accepted], 1),
            (&[crash, typo, accepted], 2),
            (&[typo, accepted], 3),
            (&[("accepted", 5.0), accepted], 3),
            (&[half, half, half, accepted], 0),
            (&[crash, crash, crash, accepted], 3),
            (&[half, ("parked", 0.0)], 1),
            (&[("excluded", 0.0)], 0),
        ] {
            let project = after(results);
            assert_eq!((project.next_try(), project.best().unwrap().id.as_u128()), (None, best), "{results:?}");
        }
        assert_eq!(after(&[crash, typo]).best().unwrap().id.as_u128(), 0);
    }
}
