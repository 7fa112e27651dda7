//! The labelled solutions in `submissions/`, for `problems verify`. One that cannot be judged is listed with the reason.

use std::collections::BTreeMap;

use judge_relay_protocol::heng::request::REQUEST_BYTES_MAX;
use judge_relay_protocol::problem::{Label, Program, SkippedSolution, Solution};

use crate::spool::Spool;
use crate::tree::{Tree, split_extension};
use crate::{Error, programs, refuse};

pub const FOLDER: &str = "submissions/";

const SOLUTIONS_MAX: usize = 500;

/// The keys of `submissions.yaml` that change what is expected of a solution, or how it is run.
const EXPECTATIONS: [&str; 6] = ["permitted", "required", "score", "message", "language", "entrypoint"];

pub fn read(tree: &Tree, spool: &mut Spool) -> Result<(Vec<Solution>, Vec<SkippedSolution>), Error> {
    // A solution is a file or a folder in the folder of its label.
    let mut found: BTreeMap<(&str, &str), Vec<&str>> = BTreeMap::new();
    for path in tree.below(FOLDER) {
        if let [_, label, name, ..] = path.splitn(4, '/').collect::<Vec<_>>()[..] {
            found.entry((label, name)).or_default().push(path);
        }
    }
    if found.len() > SOLUTIONS_MAX {
        refuse!("{FOLDER} has {} solutions, and may have {SOLUTIONS_MAX}; remove some", found.len());
    }
    let (mut solutions, mut skipped) = (Vec::new(), Vec::new());
    for ((label, name), files) in found {
        let path = format!("{label}/{name}");
        let judged = match (label.parse::<Label>(), &files[..]) {
            (Err(_), _) => Err("its folder names no verdict"),
            (Ok(label), [file]) => program(tree, file, spool)?.map(|program| (label, program)),
            (Ok(_), _) => Err("it has several files"),
        };
        match judged {
            Ok((label, program)) => solutions.push(Solution { path, label, program }),
            Err(reason) => skipped.push(SkippedSolution { path, reason: reason.to_owned() }),
        }
    }
    let settings = format!("{FOLDER}submissions.yaml");
    if tree.has(&settings) {
        let text = tree.text(&settings, 1 << 20)?;
        if EXPECTATIONS.iter().any(|key| text.contains(&format!("{key}:"))) {
            let reason = "its expectations are not checked; only the folders count".to_owned();
            skipped.push(SkippedSolution { path: "submissions.yaml".to_owned(), reason });
        }
    }
    Ok((solutions, skipped))
}

/// The inner error is the reason to skip the file.
fn program(tree: &Tree, path: &str, spool: &mut Spool) -> Result<Result<Program, &'static str>, Error> {
    let language = match programs::language_of(path) {
        _ if split_extension(path).1 == "py2" => return Ok(Err("it is Python 2")),
        None => return Ok(Err("its language is not supported")),
        Some(_) if tree.size(path) > REQUEST_BYTES_MAX as u64 => return Ok(Err("it is too large for a request")),
        Some(language) => language,
    };
    let source = tree.text(path, REQUEST_BYTES_MAX)?;
    Ok(match programs::options_for(tree, path, language, &source) {
        Ok(options) => Ok(Program { language: language.to_owned(), options, source: spool.add(&source)? }),
        Err(reason) => Err(reason),
    })
}
