//! Decides the submissions of one hand-in, and accounts for each of its files that could have been one.

mod assembly;
mod planner;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use self::planner::Planner;
use super::problem_files::ProblemFiles;
use super::search::File;
use super::starts::Starts;
use super::tries::{Project, Try};
use super::uses::Uses;
use crate::download::zips::ReadError;
use crate::hand_ins::skip::Skip;

/// Reads a file of the hand-in.
pub type Read<'a> = &'a mut dyn FnMut(&Path) -> Result<Vec<u8>, ReadError>;

/// Only a pattern or a platform says that each program of a user is meant for this problem.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Counting {
    OneProgram,
    EachProgram,
}

#[derive(Default)]
pub struct Plan {
    pub projects: Vec<Project>,
    /// The files that no first try has.
    pub skipped: BTreeMap<PathBuf, Skip>,
}

impl Plan {
    pub fn of(user: &str, files: &[File], problem: &ProblemFiles, counting: Counting, read: Read<'_>) -> Plan {
        let uses = Uses::of(files);
        let starts = Starts { files, uses: &uses, problem };
        let mut plan = Planner { user, starts: &starts, counting, read, skipped: BTreeMap::new() }.plan();
        if counting == Counting::OneProgram && plan.projects.len() > 1 {
            for mut project in plan.projects.drain(..) {
                let Try { start, used, .. } = project.tries.remove(0);
                plan.skipped.extend(used.into_iter().map(|file| (file, Skip::BesideProgram)));
                plan.skipped.insert(start, Skip::SeveralPrograms);
            }
        }
        plan.projects.sort_by(|one, other| one.tries[0].start.cmp(&other.tries[0].start));
        plan
    }

    /// Names those of these programs that the plan has never seen, because a tool has made them.
    pub fn skip_the_rest<'a>(&mut self, programs: impl Iterator<Item = &'a PathBuf>) {
        let first_tries = self.projects.iter().map(|project| &project.tries[0]);
        let submitted: BTreeSet<&PathBuf> = first_tries.flat_map(|one| one.used.iter().chain([&one.start])).collect();
        for program in programs.filter(|program| !submitted.contains(program)) {
            self.skipped.entry(program.clone()).or_insert(Skip::Hidden);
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

    /// Adds a try of an earlier run that has accepted the hand-in. It then lacks nothing, whatever the search guesses.
    pub fn keep(&mut self, earlier: Try) {
        self.skipped.values_mut().filter(|why| why.is_failure()).for_each(|why| *why = Skip::BesideProgram);
        match self.projects.iter_mut().find(|project| project.tries.iter().any(|one| one.start == earlier.start)) {
            Some(project) => project.tries.push(earlier),
            None => self.projects.push(Project::of(earlier)),
        }
    }
}

#[cfg(test)]
mod tests;
