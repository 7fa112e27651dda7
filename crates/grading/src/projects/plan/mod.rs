//! Decides the submissions of one hand-in, and accounts for each of its files that could have been one.

mod assembly;
mod planner;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use self::planner::Planner;
use super::budget::Budget;
use super::problem_files::ProblemFiles;
use super::search::File;
use super::starts::Starts;
use super::tries::{Project, Start, Try};
use super::uses::Uses;
use crate::download::zips::{FILE_BYTES_MAX, ReadError};
use crate::hand_ins::skip::Skip;

/// Reads a file of the hand-in.
pub type Read<'a> = &'a mut dyn FnMut(&Path) -> Result<String, ReadError>;

/// Only a pattern or a platform says that each program of a user is meant for this problem.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Counting {
    OneProgram,
    EachProgram,
}

#[derive(Debug, thiserror::Error)]
#[error("the search for the program of its hand-in takes too long; remove the files that the program does not need")]
pub struct TooComplex;

#[derive(Default)]
pub struct Plan {
    pub project: Project,
    /// The reason for each file, in case the try that counts does not have it.
    pub skipped: BTreeMap<PathBuf, Skip>,
}

impl Plan {
    pub fn of(
        files: &[File],
        problem: &ProblemFiles,
        counting: Counting,
        budget: &Budget,
        read: Read<'_>,
    ) -> Result<Plan, TooComplex> {
        let read = &mut |path: &Path| {
            let content = read(path);
            budget.spend(content.as_ref().map_or(FILE_BYTES_MAX, String::len) >> 10);
            content
        };
        let uses = Uses::of(files, budget);
        let starts = Starts { files, uses: &uses, problem };
        let plan = Planner { starts: &starts, read, skipped: BTreeMap::new() }.plan(counting);
        if budget.is_exceeded() { Err(TooComplex) } else { Ok(plan) }
    }

    /// For a zip that may be the teacher's own: it is no failure that no one program is found in it.
    pub fn excuse(&mut self) {
        let excused = |why: Skip| match why {
            why if why.is_failure() && !matches!(why, Skip::Refused(_)) => Skip::LooseZip(Box::new(why)),
            why => why,
        };
        self.skipped = std::mem::take(&mut self.skipped).into_iter().map(|(file, why)| (file, excused(why))).collect();
    }

    /// Begins with a try that an earlier run has accepted, unless another file is the main file. The hand-in then lacks
    /// nothing, whatever the search guesses.
    pub fn keep(&mut self, file: &Path, earlier: Try) {
        let starts = &mut self.project.starts;
        let mut start = match starts.iter().position(|start| start.file == file) {
            // A start that was accepted need not read any input.
            Some(at) if starts[at].rank.apart_from_input() > starts[0].rank.apart_from_input() => return,
            Some(at) => Start { is_rival: false, ..starts.remove(at) },
            None if !starts.is_empty() => return,
            None => Start { file: file.to_owned(), name: super::inventory::name_of(file), ..Start::default() },
        };
        let used = start.tries.drain(..).find(|one| one.further_files == earlier.further_files).map(|one| one.used);
        start.tries.push(Try { used: used.unwrap_or_else(|| earlier.used.clone()), ..earlier });
        starts.insert(0, start);
        self.skipped.values_mut().filter(|why| why.is_failure()).for_each(|why| *why = Skip::BesideProgram);
    }
}

#[cfg(test)]
mod tests;
