//! The plain layout: files such as `1.in`, each with its `1.out` or `1.ans`, at any depth.

use std::collections::BTreeSet;

use judge_relay_protocol::problem::{Convention, Policy, UploadOptions};

use crate::draft::{Case, Defaults, Draft, Way};
use crate::tree::{Tree, common_folder, split_extension, split_folder};
use crate::{Error, programs, refuse, solutions, some_of};

const DEFAULTS: Defaults = Defaults { policy: Policy::All, memory_mib: 256, output_mib: 64 };

pub fn read(tree: &Tree, options: &UploadOptions, warnings: &mut Vec<String>) -> Result<Draft, Error> {
    let paths = || tree.below("").filter(|path| !path.starts_with(solutions::FOLDER));
    let mut stems: Vec<&str> = paths().filter_map(|path| path.strip_suffix(".in")).collect();
    if stems.is_empty() {
        let found = if tree.has_below("") { some_of(tree.below("")) } else { "no file".to_owned() };
        refuse!("there is no case: a case is a file such as 1.in with its 1.out or 1.ans; found {found}");
    }
    stems.sort_by_cached_key(|stem| (natural_order(stem), *stem));
    let (folder, mut cases, mut unanswered) = (common_folder(stems.iter().copied()), Vec::new(), Vec::new());
    for stem in stems {
        let (input, out, ans) = (format!("{stem}.in"), format!("{stem}.out"), format!("{stem}.ans"));
        let name = stem[folder.len()..].to_owned();
        match (tree.has(&out), tree.has(&ans)) {
            (true, true) => refuse!("{input} has two answers, {out} and {ans}; remove one"),
            (true, false) => cases.push(Case { name, input, answer: out }),
            (false, true) => cases.push(Case { name, input, answer: ans }),
            (false, false) => unanswered.push(input),
        }
    }
    if !unanswered.is_empty() {
        let inputs = some_of(unanswered.iter().map(String::as_str));
        refuse!(
            "the answer is missing for {inputs}; add a file of the same name with .out or .ans, which may be empty"
        );
    }
    let used: BTreeSet<&str> = cases.iter().flat_map(|case| [&*case.input, &*case.answer]).collect();
    let program = options.checker.as_ref().or(options.interactor.as_ref());
    let is_of_program = |path: &str| {
        let is_named = |written: &str| written.to_lowercase().ends_with(&split_folder(path).1.to_lowercase());
        program.is_some_and(|written| is_named(written) || programs::HEADERS.contains(&split_extension(path).1))
    };
    let unused = some_of(paths().filter(|path| !used.contains(path) && !is_of_program(path)));
    if !unused.is_empty() {
        warnings.push(format!("these files are not used: {unused}; limits and a checker are given as options"));
    }
    let (way, arguments) = (Way::Comparison(Convention::Heng), Vec::new());
    Ok(Draft { cases, defaults: DEFAULTS, time: None, memory: None, output: None, way, arguments })
}

/// A key that sorts numbers by value, however long they are, and letters regardless of case.
fn natural_order(name: &str) -> String {
    let (mut key, mut rest) = (String::new(), name);
    while !rest.is_empty() {
        let (letters, from_digits) = rest.split_at(rest.find(|c: char| c.is_ascii_digit()).unwrap_or(rest.len()));
        rest = from_digits.trim_start_matches(|c: char| c.is_ascii_digit());
        key += &letters.to_lowercase();
        if !from_digits.is_empty() {
            let number = from_digits[..from_digits.len() - rest.len()].trim_start_matches('0');
            key += &format!("{:04}{number}", number.len());
        }
    }
    key
}
