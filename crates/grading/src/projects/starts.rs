//! Chooses the files at which the programs of a hand-in start.

use std::collections::BTreeSet;

use judge_relay_protocol::problem::further_files::{is_compiled, is_source, work_in};

use super::names;
use super::problem_files::{Given, ProblemFiles};
use super::search::File;
use super::uses::{Used, Uses};
use crate::download::paths::{file_name, stem};

/// A file that may be a start, with its program.
pub(super) struct Candidate<'a> {
    pub start: usize,
    pub program: Used<'a>,
}

/// What is known of the start of files that belong together.
pub(super) enum Choice<'a> {
    /// `rivals` are the other candidates, as far as the program does not use them.
    Start {
        chosen: Candidate<'a>,
        rivals: Vec<Candidate<'a>>,
    },
    Unclear(Vec<Candidate<'a>>),
}

/// Why a file may be a start. Only the files with the first reason that a hand-in has are candidates.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Reason {
    /// It has the name that the driver asks for.
    Asked,
    /// It does something when it is started, or has what the driver calls.
    Program,
    /// It is a program, but has the name of a test.
    NamedLikeTest,
    /// No other file uses it.
    Unused,
    LastResort,
}

pub(super) struct Starts<'a> {
    pub files: &'a [File],
    pub uses: &'a Uses<'a>,
    pub problem: &'a ProblemFiles,
}

impl<'a> Starts<'a> {
    pub fn choose(&self) -> Vec<Choice<'a>> {
        let users = (0..self.files.len()).filter(|file| {
            !self.is_test(*file)
                && !self.has_problems_name(*file, *file)
                && !names::may_be_of_tool(&self.files[*file].name)
        });
        let used: BTreeSet<usize> = users.flat_map(|file| self.uses.direct[file].sources.iter().copied()).collect();
        let possible = (0..self.files.len()).filter(|file| self.files[*file].start_language.is_some());
        let reasons: Vec<(Reason, usize)> = possible.map(|file| (self.reason(file, &used), file)).collect();
        let first = reasons.iter().map(|(reason, _)| *reason).min();
        let mut groups: Vec<Vec<Candidate<'a>>> = Vec::new();
        for (_, start) in reasons.into_iter().filter(|(reason, _)| Some(*reason) == first) {
            let candidate = self.candidate(start);
            let shares_file = |other: &Candidate<'_>| !other.program.sources.is_disjoint(&candidate.program.sources);
            let (related, mut others): (Vec<_>, Vec<_>) =
                groups.into_iter().partition(|group| group.iter().any(shares_file));
            others.push(related.into_iter().flatten().chain([candidate]).collect());
            groups = others;
        }
        groups.into_iter().map(|group| self.choose_among(group)).collect()
    }

    /// The scripts that import this candidate, but do not look like programs. A line such as `game = Game()` may
    /// still make one of them the start.
    pub fn callers(&self, candidate: &Candidate<'_>) -> impl Iterator<Item = Candidate<'a>> {
        let is_caller = move |file: &usize| {
            let File { name, start_language, references, .. } = &self.files[*file];
            self.uses.direct[*file].sources.contains(&candidate.start)
                && start_language.as_ref().is_some_and(|language| work_in(language) && !is_compiled(language, name))
                && self.given(*file).is_none_or(|given| given.driver.is_none())
                && !references.is_program
                && !self.is_test(*file)
                && !candidate.program.sources.contains(file)
        };
        (0..self.files.len()).filter(is_caller).map(|file| self.candidate(file))
    }

    /// What the problem puts beside this start.
    pub fn given(&self, start: usize) -> Option<&'a Given> {
        self.problem.0.get(self.files[start].start_language.as_deref()?)
    }

    pub fn may_have_further_files(&self, start: usize) -> bool {
        let File { name, start_language, .. } = &self.files[start];
        start_language.as_ref().is_some_and(|language| work_in(language) && is_source(language, name))
    }

    /// A file that only looks like a test, and uses no other, may be the program.
    pub fn is_test(&self, file: usize) -> bool {
        let File { name, references, .. } = &self.files[file];
        let looks_like_test = names::is_test(name, self.uses.top) || references.uses_test_framework;
        looks_like_test && !is_named_main(name) && !self.uses.direct[file].sources.is_empty()
    }

    /// Whether the problem puts a file of the same name beside this start.
    pub fn has_problems_name(&self, start: usize, file: usize) -> bool {
        let mut paths = self.given(start).into_iter().flat_map(|given| given.included.files.keys());
        paths.any(|path| file_name(path) == file_name(&self.files[file].name))
    }

    /// `used` are the files that another one uses.
    fn reason(&self, file: usize, used: &BTreeSet<usize>) -> Reason {
        let File { name, references, .. } = &self.files[file];
        let given = self.given(file);
        let is_program = match given.and_then(|given| given.driver.as_ref().zip(given.included.submission.as_ref())) {
            Some((_, asked)) if file_name(name) == asked => return Reason::Asked,
            Some((driver, _)) => !driver.undeclared.is_disjoint(&references.offered),
            None => references.is_program,
        };
        let is_test = self.is_test(file);
        if !self.may_have_further_files(file) || (is_program && !is_test) {
            Reason::Program
        } else if is_program && !references.uses_test_framework {
            Reason::NamedLikeTest
        } else if !is_test && !used.contains(&file) && !self.has_problems_name(file, file) {
            Reason::Unused
        } else {
            Reason::LastResort
        }
    }

    fn candidate(&self, start: usize) -> Candidate<'a> {
        if self.may_have_further_files(start) {
            Candidate { start, program: self.uses.program(start, self.given(start)) }
        } else {
            Candidate { start, program: Used { sources: [start].into(), ..Used::default() } }
        }
    }

    fn choose_among(&self, mut group: Vec<Candidate<'a>>) -> Choice<'a> {
        group.sort_by_key(|candidate| candidate.start);
        let file = |candidate: &Candidate<'_>| &self.files[candidate.start];
        let uses_all = |one: &Candidate<'_>| group.iter().all(|other| one.program.sources.contains(&other.start));
        let only = |holds: &dyn Fn(&Candidate<'_>) -> bool| {
            let mut fitting = (0..group.len()).filter(|at| holds(&group[*at]));
            fitting.next().filter(|_| fitting.next().is_none())
        };
        let reads_input = |file: &usize| self.files[*file].references.reads_input;
        // A module may do something when it is loaded, but only a program needs the input.
        let others_are_modules = |one: &Candidate<'_>| {
            let is_module = |other: &Candidate<'_>| {
                !reads_input(&other.start)
                    && (reads_input(&one.start) || !other.program.sources.iter().any(reads_input))
            };
            group.iter().filter(|other| other.start != one.start).all(is_module)
        };
        let has_driver = self.given(group[0].start).is_some_and(|given| given.driver.is_some());
        let chosen = if has_driver || !group.iter().any(|one| file(one).references.is_program) {
            group.iter().position(uses_all)
        } else {
            only(&|one| is_named_main(&file(one).name))
                .or_else(|| only(&|one| uses_all(one) && others_are_modules(one)))
        };
        let Some(at) = chosen else { return Choice::Unclear(group) };
        let chosen = group.remove(at);
        group.retain(|one| !chosen.program.sources.contains(&one.start));
        Choice::Start { chosen, rivals: group }
    }
}

fn is_named_main(name: &str) -> bool {
    matches!(stem(file_name(name)).to_lowercase().as_str(), "main" | "__main__")
}
