//! The labelled solutions, for `problems verify`. One that cannot be judged is listed with the reason.

use std::collections::BTreeMap;

use judge_relay_judging::job::{Feature, SOURCE_BYTES_MAX};
use judge_relay_judging::languages::language_of_extension;
use judge_relay_judging::problem::{Label, Program, SkippedSolution, Solution, SolutionFiles};

use crate::programs::Source;
use crate::solution_folder::{self, Folder};
use crate::spool::Spool;
use crate::tree::{Tree, split_extension};
use crate::{Context, Error, programs, refuse};

pub const FOLDER: &str = "submissions/";
/// It's listed among the skipped solutions if it changes what's expected of them.
pub const EXPECTATIONS_FILE: &str = "submissions.yaml";

const SOLUTIONS_MAX: usize = 500;
const NO_VERDICT: &str = "its folder names no verdict";
const NEEDS_JUDGER: &str = "it has several files; upload again once the judger and all replicas are current";

/// The keys of `submissions.yaml` that change what is expected of a solution, or how it is run.
const EXPECTATIONS: [&str; 6] = ["permitted", "required", "score", "message", "language", "entrypoint"];

/// A solution as a layout lists it.
pub enum Candidate {
    Labelled {
        name: String,
        label: Label,
        source: Source,
        /// It replaces the language of the file's extension.
        language: Option<&'static str>,
    },
    Folder {
        name: String,
        label: Label,
        /// With `/` at its end.
        folder: String,
        /// For a downloaded version: the start, which is beside the folder, and the other files.
        stored: Option<(Source, SolutionFiles)>,
    },
    Skipped(SkippedSolution),
}

impl Candidate {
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
    let mut candidates = Vec::new();
    for ((label, name), files) in found {
        let name = format!("{label}/{name}");
        candidates.push(match (label.parse::<Label>(), &files[..]) {
            (Err(_), _) => Candidate::skipped(name, NO_VERDICT),
            (Ok(label), [file]) => Candidate::Labelled { name, label, source: Source::at(*file), language: None },
            (Ok(label), _) => Candidate::Folder { folder: format!("{FOLDER}{name}/"), name, label, stored: None },
        });
    }
    let settings = format!("{FOLDER}{EXPECTATIONS_FILE}");
    if tree.has(&settings) {
        let text = tree.text(&settings, 1 << 20)?;
        if EXPECTATIONS.iter().any(|key| text.contains(&format!("{key}:"))) {
            let reason = "its expectations are not checked; only the folders count";
            candidates.push(Candidate::skipped(EXPECTATIONS_FILE.to_owned(), reason));
        }
    }
    Ok(candidates)
}

pub fn read(
    tree: &Tree,
    candidates: &[Candidate],
    is_scored: bool,
    context: Context<'_>,
    spool: &mut Spool,
) -> Result<(Vec<Solution>, Vec<SkippedSolution>), Error> {
    if candidates.len() > SOLUTIONS_MAX {
        refuse!("there are {} solutions, and a problem may have {SOLUTIONS_MAX}; remove some", candidates.len());
    }
    let mut solutions = Vec::new();
    let mut skipped = Vec::new();
    for candidate in candidates {
        match candidate {
            Candidate::Skipped(solution) => skipped.push(solution.clone()),
            Candidate::Labelled { name, label: Label::PartiallyAccepted, .. }
            | Candidate::Folder { name, label: Label::PartiallyAccepted, .. }
                if !is_scored =>
            {
                skipped.push(SkippedSolution { path: name.clone(), reason: NO_VERDICT.to_owned() });
            }
            Candidate::Labelled { name, label, source, language } => match program(tree, source, *language, spool)? {
                Ok(program) => solutions.push(Solution { path: name.clone(), label: *label, program, files: None }),
                Err(reason) => skipped.push(SkippedSolution { path: name.clone(), reason: reason.to_owned() }),
            },
            Candidate::Folder { name, .. } if context.lacks(Feature::FurtherFiles) => {
                skipped.push(SkippedSolution { path: name.clone(), reason: NEEDS_JUDGER.to_owned() });
            }
            Candidate::Folder { name, label, folder, stored } => {
                let read = match stored {
                    Some((source, files)) => {
                        let files = Some(solution_folder::restore(tree, folder, files, spool)?);
                        program(tree, source, None, spool)?
                            .map(|program| Folder { program, files })
                            .map_err(str::to_owned)
                    }
                    None => solution_folder::read(tree, folder, spool)?,
                };
                match read {
                    Ok(Folder { program, files }) => {
                        solutions.push(Solution { path: name.clone(), label: *label, program, files });
                    }
                    Err(reason) => skipped.push(SkippedSolution { path: name.clone(), reason }),
                }
            }
        }
    }
    Ok((solutions, skipped))
}

/// The inner error is the reason to skip the file.
fn program(
    tree: &Tree,
    source: &Source,
    language: Option<&str>,
    spool: &mut Spool,
) -> Result<Result<Program, &'static str>, Error> {
    if let Some(program) = source.restore(tree, spool)? {
        return Ok(Ok(program));
    }
    let path = &source.path;
    let language = match language.or(language_of_extension(split_extension(path).1)) {
        _ if tree.broken_link(path).is_some() => return Ok(Err("its link leads to no file of the problem")),
        _ if split_extension(path).1 == "py2" => return Ok(Err("it is Python 2")),
        None => return Ok(Err("its language is not supported")),
        Some(_) if tree.size(path) > SOURCE_BYTES_MAX as u64 => return Ok(Err("it is too large for a request")),
        Some(language) => language,
    };
    let text = tree.text(path, SOURCE_BYTES_MAX)?;
    Ok(match programs::options_for(tree, path, language, &text) {
        Ok(options) => Ok(Program { language: language.to_owned(), options, source: spool.add(&text)? }),
        Err(reason) => Err(reason),
    })
}
