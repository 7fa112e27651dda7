//! The search only guesses a program's start and files. So a program is submitted in several ways, one after the other,
//! until one is accepted. The best try is its one result.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::PathBuf;

use judge_relay_protocol::Verdict;
use judge_relay_protocol::problem::FurtherFiles;
use judge_relay_protocol::problem::scoring::Points;

use super::doubts::Doubt;
use super::graded::Graded;
use crate::download::file_types;
use crate::download::zips::{ReadError, Reader};

/// One way to submit a program. It holds no texts, because the tries of all hand-ins wait at the same time.
#[derive(Default)]
pub struct Try {
    pub start: PathBuf,
    /// The path of the start in the submission, unless it gets the usual name.
    pub source_path: Option<String>,
    /// The other files to submit, by their paths in the submission.
    pub further_files: BTreeMap<String, PathBuf>,
    /// The other files of the hand-in that it has, with the copies of the problem's files.
    pub used: Vec<PathBuf>,
    pub extent: Extent,
    pub progress: Progress,
}

/// Which files a try has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Extent {
    /// Only the sources that the search has found, in case the data is what an earlier run has saved.
    NoData,
    /// Those that the search has found.
    #[default]
    Found,
    /// Those and all data, for a project in which a stray source does not compile.
    AllData,
    /// The project without what lies outside their folder, so that the program runs in that folder.
    OwnFolder,
    Whole,
}

#[derive(Default)]
pub enum Progress {
    #[default]
    Untried,
    /// An earlier run has submitted it, so its result costs nothing.
    SubmittedEarlier,
    /// The service or the judge does not take it.
    Refused,
    Ended(Box<Graded>),
}

impl Try {
    /// `None` if the start is submitted alone.
    pub fn read_further_files(&self, reader: &mut Reader) -> Result<Option<FurtherFiles>, ReadError> {
        let mut texts = BTreeMap::new();
        for (path, file) in &self.further_files {
            texts.insert(path.clone(), file_types::text(reader.read(file)?));
        }
        Ok(FurtherFiles::new(self.source_path.clone(), texts))
    }

    pub fn result(&self) -> Option<&Graded> {
        match &self.progress {
            Progress::Ended(result) => Some(result),
            _ => None,
        }
    }
}

/// One program of a hand-in.
#[derive(Default)]
pub struct Project {
    /// The likeliest first. There is at least one.
    pub tries: Vec<Try>,
    pub doubts: Vec<Doubt>,
}

impl Project {
    pub fn of(only: Try) -> Project {
        Project { tries: vec![only], doubts: Vec::new() }
    }

    pub fn results(&self) -> impl Iterator<Item = &Graded> {
        self.tries.iter().filter_map(Try::result)
    }

    pub fn is_accepted(&self) -> bool {
        self.results().any(|result| result.has_verdict(Verdict::Accepted))
    }

    /// The index of the try to submit now, when no other awaits its verdict.
    pub fn next_try(&self, is_hand_in_accepted: bool) -> Option<usize> {
        if let Some(earlier) = self.tries.iter().position(|one| matches!(one.progress, Progress::SubmittedEarlier)) {
            return Some(earlier);
        }
        // A new try would count although the teacher has excluded or cancelled the program.
        if self.results().any(|result| is_hand_in_accepted || result.is_excluded || result.verdict.is_none()) {
            return None;
        }
        let compiles = |start: &PathBuf, extent: Extent| {
            let tries = self.tries.iter().filter(|one| one.start == *start && one.extent == extent);
            tries.filter_map(Try::result).any(Graded::has_compiled)
        };
        let may_help = |Try { start, extent, .. }: &Try| match extent {
            Extent::NoData => compiles(start, Extent::Found),
            Extent::AllData => compiles(start, Extent::Found) && !compiles(start, Extent::Whole),
            Extent::Found | Extent::OwnFolder | Extent::Whole => true,
        };
        self.tries.iter().position(|one| matches!(one.progress, Progress::Untried) && may_help(one))
    }

    /// The result that counts. `None` if every try was refused.
    pub fn best(&self) -> Option<Graded> {
        let rank = |(one, result): &(&Try, &Graded)| Rank {
            is_accepted: result.has_verdict(Verdict::Accepted),
            is_unjudged: result.verdict.is_none(),
            score: result.score.unwrap_or_default(),
            start: Reverse(self.tries.iter().position(|other| other.start == one.start)),
            has_compiled: result.has_compiled(),
            extent: (!result.has_points()).then_some(one.extent),
        };
        let ended = self.tries.iter().filter_map(|one| Some((one, one.result()?)));
        let (_, best) = ended.min_by_key(|pair| Reverse(rank(pair)))?;
        Some(Graded {
            other_tries: self.results().map(|result| result.id).filter(|id| *id != best.id).collect(),
            is_unchanged: self.results().all(|result| result.is_unchanged),
            ..best.clone()
        })
    }
}

/// The better try is the greater. Of equal ones the first counts, as in the table of results.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    is_accepted: bool,
    /// A parked try may yet be the best, so the program has no result.
    is_unjudged: bool,
    score: Points,
    start: Reverse<Option<usize>>,
    has_compiled: bool,
    /// Only without points: the try with the most files shows the student's own mistake, and not a missing file.
    extent: Option<Extent>,
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    /// Ends the tries of two starts with these verdicts and scores. A submission's id is the index of its try.
    fn after(results: &[(&str, f64)]) -> Project {
        let tries = [("a", Extent::Found), ("b", Extent::Found), ("a", Extent::Whole), ("a", Extent::AllData)];
        let tries = tries.map(|(start, extent)| Try { start: start.into(), extent, ..Try::default() });
        let mut project = Project { tries: tries.into(), doubts: Vec::new() };
        for (verdict, score) in results {
            let at = project.next_try(project.is_accepted()).unwrap();
            project.tries[at].progress = Progress::Ended(Box::new(Graded {
                id: Uuid::from_u128(at as u128),
                verdict: (*verdict != "parked").then(|| verdict.to_string()),
                score: (*score).try_into().ok(),
                is_excluded: *verdict == "excluded",
                ..Graded::default()
            }));
        }
        project
    }

    #[test]
    fn tries_end_and_the_best_counts() {
        let crash = ("runtime_error", 0.0);
        let uncompiled = ("compile_error", 0.0);
        let half = ("wrong_answer", 5.0);
        let accepted = ("accepted", 10.0);
        for (results, best) in [
            (&[accepted][..], 0),
            (&[half, accepted], 1),
            (&[crash, half, crash], 1),
            (&[half, half, half], 0),
            (&[crash, crash, crash], 2),
            (&[uncompiled, crash, uncompiled], 2),
            (&[crash, crash, uncompiled, crash], 3),
            (&[half, ("parked", 0.0)], 1),
            (&[("excluded", 0.0)], 0),
        ] {
            let project = after(results);
            assert_eq!(project.next_try(project.is_accepted()), None, "{results:?}");
            let result = project.best().unwrap();
            assert_eq!((result.id.as_u128(), result.other_tries.len()), (best, results.len() - 1), "{results:?}");
        }
    }

    #[test]
    fn an_earlier_try_is_always_read() {
        for mut project in [after(&[]), after(&[("accepted", 10.0)])] {
            project.tries[2].progress = Progress::SubmittedEarlier;
            assert_eq!(project.next_try(true), Some(2));
        }
    }
}
