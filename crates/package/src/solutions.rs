//! The labelled solutions, for `problems verify`. One that cannot be judged is listed with the reason.

use std::collections::BTreeMap;

use judge_relay_judging::job::SOURCE_BYTES_MAX;
use judge_relay_judging::languages::language_of_extension;
use judge_relay_judging::problem::{Expectation, Label, Program, SkippedSolution, Solution, SolutionFiles};

use crate::expectations::{Expectations, Expected};
use crate::programs::Source;
use crate::solution_folder::{self, Folder};
use crate::spool::Spool;
use crate::tree::{Tree, split_extension};
use crate::{Context, Error, programs, refuse, some_of};

pub const FOLDER: &str = "submissions/";

const SOLUTIONS_MAX: usize = 500;
const NO_VERDICT: &str = "its folder names no verdict";
const NO_TIME_LIMIT: &str = "no time limit is derived, because we only follow use_for_time_limit if it's \
                             lower or false in a readable file, for all cases of a solution that has to pass them";
const NEEDS_JUDGER: &str = "it has several files; upload again once you use `judge-relay judger`";

/// A solution as a layout lists it.
pub enum Candidate {
    Labelled {
        name: String,
        label: Label,
        source: Source,
        /// It replaces the language of the file's extension.
        language: Option<&'static str>,
        expectation: Option<Expectation>,
    },
    Folder {
        name: String,
        label: Label,
        /// With `/` at its end.
        folder: String,
        /// For a downloaded version: the start, which is beside the folder, and the other files.
        stored: Option<(Source, SolutionFiles)>,
        expectation: Option<Expectation>,
    },
    Skipped(SkippedSolution),
}

impl Candidate {
    pub fn labelled(name: String, label: Label, source: Source) -> Candidate {
        Candidate::Labelled { name, label, source, language: None, expectation: None }
    }

    pub fn skipped(name: String, reason: &str) -> Candidate {
        Candidate::Skipped(SkippedSolution { path: name, reason: reason.to_owned() })
    }
}

/// The solutions below `submissions/`.
pub fn in_folders(tree: &Tree) -> Result<Vec<Candidate>, Error> {
    // A solution is a file or a folder in the folder of its label.
    let mut found: BTreeMap<(&str, &str), Vec<&str>> = BTreeMap::new();
    for path in tree.below(FOLDER) {
        if let [_, label, name, ..] = path.splitn(4, '/').collect::<Vec<_>>()[..] {
            found.entry((label, name)).or_default().push(path);
        }
    }
    check_count(found.len())?;
    // No verdict depends on the file, so a mistake in it doesn't get the upload rejected.
    let read = Expectations::read(tree);
    let mut has_unsupported_timing = read.is_err() && Expectations::may_have_timing(tree);
    let unread = match &read {
        Ok(Expectations { unchecked, .. }) if unchecked.is_empty() => None,
        Ok(Expectations { unchecked, .. }) => {
            Some(format!("these keys aren't checked: {}", some_of(unchecked.iter().map(String::as_str))))
        }
        Err(error) => Some(format!("only the folders count, because {error}")),
    };
    let expectations = read.unwrap_or_default();
    let mut candidates = Vec::new();
    for ((folder, name), files) in found {
        let name = format!("{folder}/{name}");
        let expected = expectations.of(folder, &name);
        has_unsupported_timing |= expected.has_unsupported_timing;
        candidates.push(in_folder(folder, name, &files, expected));
    }
    candidates.extend(unread.map(|reason| Candidate::skipped(SkippedSolution::EXPECTATIONS_FILE.to_owned(), &reason)));
    if has_unsupported_timing {
        candidates.push(Candidate::skipped(SkippedSolution::TIME_LIMIT_KEY.to_owned(), NO_TIME_LIMIT));
    }
    Ok(candidates)
}

fn in_folder(folder: &str, name: String, files: &[&str], expected: Expected) -> Candidate {
    let Expected { expectation, is_python_2, .. } = expected;
    if is_python_2 {
        return Candidate::skipped(name, "it is Python 2");
    }
    // Only a solution that has to pass every case is a model for the time limit and for grading.
    let label = match (folder.parse::<Label>(), &expectation) {
        (_, Some(expectation)) if expectation.permitted == [Label::Accepted] => Label::Accepted,
        (Ok(Label::Accepted) | Err(_), Some(_)) => Label::Rejected,
        (Ok(label), _) => label,
        (Err(_), None) => return Candidate::skipped(name, NO_VERDICT),
    };
    match files {
        [file] => Candidate::Labelled { name, label, source: Source::at(*file), language: None, expectation },
        _ => Candidate::Folder { folder: format!("{FOLDER}{name}/"), name, label, stored: None, expectation },
    }
}

fn check_count(count: usize) -> Result<(), Error> {
    if count > SOLUTIONS_MAX {
        refuse!("there are {count} solutions, and a problem may have {SOLUTIONS_MAX}; remove some");
    }
    Ok(())
}

pub fn read(
    tree: &Tree,
    candidates: &[Candidate],
    is_scored: bool,
    context: Context<'_>,
    spool: &mut Spool,
    warnings: &mut Vec<String>,
) -> Result<(Vec<Solution>, Vec<SkippedSolution>), Error> {
    let is_note = |one: &&Candidate| matches!(one, Candidate::Skipped(one) if one.is_note());
    check_count(candidates.len() - candidates.iter().filter(is_note).take(2).count())?;
    // The package's scores mean nothing once an option replaces its points.
    let applied = |expectation: &Option<Expectation>| {
        expectation
            .clone()
            .map(|one| Expectation { score: one.score.filter(|_| context.options.points.is_none()), ..one })
    };
    let mut solutions = Vec::new();
    let mut skipped = Vec::new();
    for candidate in candidates {
        match candidate {
            Candidate::Skipped(solution) => skipped.push(solution.clone()),
            Candidate::Labelled { name, label: Label::PartiallyAccepted, expectation: None, .. }
            | Candidate::Folder { name, label: Label::PartiallyAccepted, expectation: None, .. }
                if !is_scored =>
            {
                skipped.push(SkippedSolution { path: name.clone(), reason: NO_VERDICT.to_owned() });
            }
            Candidate::Labelled { name, label, source, language, expectation } => {
                match program(tree, source, *language, spool, warnings)? {
                    Ok(program) => solutions.push(Solution {
                        path: name.clone(),
                        label: *label,
                        program,
                        files: None,
                        expectation: applied(expectation),
                    }),
                    Err(reason) => skipped.push(SkippedSolution { path: name.clone(), reason }),
                }
            }
            Candidate::Folder { name, .. } if context.destination.is_heng => {
                skipped.push(SkippedSolution { path: name.clone(), reason: NEEDS_JUDGER.to_owned() });
            }
            Candidate::Folder { name, label, folder, stored, expectation } => {
                let read = match stored {
                    Some((source, files)) => {
                        let files = Some(solution_folder::restore(tree, folder, files, spool)?);
                        program(tree, source, None, spool, warnings)?.map(|program| Folder { program, files })
                    }
                    None => solution_folder::read(tree, folder, spool, warnings)?,
                };
                match read {
                    Ok(Folder { program, files }) => {
                        solutions.push(Solution {
                            path: name.clone(),
                            label: *label,
                            program,
                            files,
                            expectation: applied(expectation),
                        });
                    }
                    Err(reason) => skipped.push(SkippedSolution { path: name.clone(), reason }),
                }
            }
        }
    }
    for SkippedSolution { reason, .. } in skipped.iter().filter(|one| one.is_note()) {
        warnings.push(format!("submissions.yaml isn't fully used: {reason}"));
    }
    Ok((solutions, skipped))
}

/// The inner error is the reason to skip the file.
fn program(
    tree: &Tree,
    source: &Source,
    language: Option<&str>,
    spool: &mut Spool,
    warnings: &mut Vec<String>,
) -> Result<Result<Program, String>, Error> {
    if let Some(program) = source.restore(tree, spool)? {
        return Ok(Ok(program));
    }
    let path = &source.path;
    let skip = |reason: &str| Ok(Err(reason.to_owned()));
    let language = match language.or(language_of_extension(split_extension(path).1)) {
        _ if tree.broken_link(path).is_some() => return skip("its link leads to no file of the problem"),
        _ if split_extension(path).1 == "py2" => return skip("it is Python 2"),
        None => return skip("its language is not supported"),
        Some(_) if tree.size(path) > SOURCE_BYTES_MAX as u64 => return skip("it is too large for a request"),
        Some(language) => language,
    };
    let text = match solution_folder::text(tree, path, warnings)? {
        Ok(text) => text,
        Err(reason) => return Ok(Err(reason)),
    };
    Ok(match programs::options_for(tree, path, language, &text) {
        Ok(options) => Ok(Program { language: language.to_owned(), options, source: spool.add(&text)? }),
        Err(reason) => Err(reason.to_owned()),
    })
}
