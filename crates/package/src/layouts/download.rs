//! Writes a stored version as a zip, and reads that zip again. No other layout can say all that a definition says.
//!
//! The zip has `judge-relay.json`, the cases as `cases/1.in` and so on, the programs and `include/`. The hashes in the
//! settings are not used, so files may be edited. Such zips must open in every later version.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Write;
use std::time::SystemTime;

use judge_relay_judging::languages::extension_of;
use judge_relay_judging::problem::stored::{LANGUAGE_CHARACTERS_MAX, OPTIONS_BYTES_MAX};
use judge_relay_judging::problem::{
    AfterInteractor, Definition, Details, FileHash, Judging, JuryProgram, Program, Solution, UploadOptions, case_files,
};
use serde::{Deserialize, Serialize};

use crate::draft::{Case, DEFAULT_TIME_MS, Defaults, Draft, Stated};
use crate::flat_zip::Packer;
use crate::judging::{After, Jury, Way};
use crate::programs::Source;
use crate::solutions::{self, Candidate};
use crate::tree::{Tree, split_extension, split_folder, unreadable};
use crate::{Error, check_case_count, included, languages, refuse, some_of};

pub const SETTINGS: &str = "judge-relay.json";
const SETTINGS_BYTES_MAX: usize = 4 << 20;
const NAME_BYTES_MAX: usize = 1024;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Settings {
    definition: Definition,
    details: Details,
}

/// Writes the zip. `data` is the version's flat zip, and `sources` has its other files. They all get the date
/// `uploaded_at`, so that every download of a version is the same.
pub fn write_zip(
    definition: &Definition,
    details: &Details,
    data: File,
    sources: &BTreeMap<FileHash, Vec<u8>>,
    uploaded_at: SystemTime,
    out: impl Write,
) -> Result<(), Error> {
    let mut packer = Packer::for_people(out, uploaded_at);
    let details = Details { options: None, stated: BTreeMap::new(), ..details.clone() };
    let settings = Settings { definition: definition.clone(), details };
    packer.add(SETTINGS, format!("{:#}\n", serde_json::json!(settings)).as_bytes(), SETTINGS)?;
    packer.copy_all(data, "cases")?;
    let programs = programs(definition).into_iter().map(|(path, program)| (path, program.source));
    let included = definition.included_files().map(|(path, hash)| (format!("{}{path}", included::FOLDER), hash));
    let further = definition.solutions.iter().enumerate().flat_map(|(index, solution)| {
        let hashes = solution.files.iter().flat_map(|files| &files.hashes);
        hashes.map(move |(path, hash)| (format!("{}/{path}", solution_stem(index, solution)), *hash))
    });
    for (path, hash) in programs.chain(further).chain(included) {
        let source = sources.get(&hash).ok_or_else(|| unreadable(&path, "it is not stored"))?;
        packer.add(&path, source.as_slice(), &path)?;
    }
    Ok(packer.finish()?.flush()?)
}

pub fn is_among(all: &Tree) -> bool {
    all.below("").any(|path| split_folder(path).1 == SETTINGS)
}

pub fn read(tree: &Tree, options: &UploadOptions) -> Result<Draft, Error> {
    let Settings { definition, details } = match serde_json::from_str(&tree.text(SETTINGS, SETTINGS_BYTES_MAX)?) {
        Ok(settings) => settings,
        Err(error) => refuse!("{SETTINGS} cannot be read: {:.300}", error.to_string()),
    };
    check(&definition)?;
    let case = |(index, name): (usize, &String)| {
        let (input, answer) = case_files(index);
        let is_sample = details.samples.contains(&index);
        Case { name: name.clone(), input: format!("cases/{input}"), answer: Some(format!("cases/{answer}")), is_sample }
    };
    let cases: Vec<Case> = definition.cases.iter().enumerate().map(case).collect();
    let listed: BTreeSet<&str> = cases.iter().map(|case| &*case.input).collect();
    let is_of_program = |path: &str| path.starts_with(included::FOLDER) || path.starts_with(solutions::FOLDER);
    let inputs = tree.below("").filter(|path| path.ends_with(".in") && !is_of_program(path));
    let unlisted = some_of(inputs.filter(|path| !listed.contains(path)));
    if !unlisted.is_empty() {
        refuse!("{SETTINGS} lacks {unlisted}; number new files on in cases/, and add names to definition.cases");
    }
    let labelled = definition.solutions.iter().enumerate().map(|(index, solution)| candidate(index, solution));
    let limits = definition.limits;
    let limit = |key: &str, number: f64| Some(Stated::number(format!("{SETTINGS}: {key}"), Some(number)));
    let is_guess = details.is_time_limit_guessed && limits.time_ms == DEFAULT_TIME_MS;
    let factor = |(language, percent): (&String, &u32)| format!("{language}={},", f64::from(*percent) / 100.0);
    Ok(Draft {
        name: details.name,
        cases,
        shown_answers: details.shown_answers,
        defaults: Defaults { policy: definition.policy, ..Defaults::default() },
        time: limit("time_ms, once converted,", f64::from(limits.time_ms) / 1e3).filter(|_| !is_guess),
        time_rule: details.time_rule,
        is_icpc_2025: details.is_icpc_2025,
        is_user_io_unstated: false,
        time_factors: Some(definition.time_percent.iter().map(factor).collect()),
        memory: limit("memory_mib", limits.memory_mib.into()),
        output: limit("output_mib", limits.output_mib.into()),
        way: way(&definition),
        arguments: match &definition.judging {
            Judging::IcpcComparison { arguments } => arguments.clone(),
            other => other.jury_program().map(|jury| jury.arguments.clone()).unwrap_or_default(),
        },
        folders: definition.folders.as_ref().map(|folders| folders.with_grader(grader(&definition))),
        solutions: labelled.chain(definition.skipped_solutions.iter().cloned().map(Candidate::Skipped)).collect(),
        included: included_files(tree, &definition, options)?,
        include_in_runs: details.include_in_runs,
        has_full_feedback: details.has_full_feedback,
        checker_points: definition.checker_points,
        case_arguments: definition.case_arguments,
        passes: definition.passes,
        languages: definition.languages,
        defines_eval: definition.defines_eval,
        named_files: definition.named_files,
        groups: definition.groups,
        stated_points: None,
        score_mode: Some(details.score_mode),
        is_open: details.is_open,
        is_download: true,
        omits_online_judge: !details.online_judge,
        jury_files: details.jury_files,
        is_pairs: false,
    })
}

fn included_files(
    tree: &Tree,
    definition: &Definition,
    options: &UploadOptions,
) -> Result<included::ByLanguage, Error> {
    let mut all = included::ByLanguage::new();
    for (language, stored) in &definition.included {
        let mut files = stored.map(|name, _| {
            let path = format!("{}{language}/{name}", included::FOLDER);
            tree.find(&path).unwrap_or(path)
        });
        if let Some((name, stem)) = files.submission.as_mut().zip(options.submission_name.as_ref()) {
            *name = format!("{stem}.{}", split_extension(name).1);
        }
        all.insert(language.clone(), files);
    }
    let listed: BTreeSet<&str> = all.values().flat_map(|one| one.files.values()).map(String::as_str).collect();
    let unlisted = some_of(tree.below(included::FOLDER).filter(|path| !listed.contains(path)));
    if !unlisted.is_empty() {
        refuse!("{SETTINGS} lacks {unlisted}; add new files to definition.included, with any hash");
    }
    Ok(all)
}

/// Checks what the other layouts cannot get wrong.
fn check(definition: &Definition) -> Result<(), Error> {
    check_case_count(definition.cases.len())?;
    languages::check_names(definition.languages.iter().map(String::as_str))?;
    languages::check_names(definition.included.keys().map(String::as_str))?;
    if definition.cases.iter().any(|name| name.len() > NAME_BYTES_MAX || name.contains(char::is_control)) {
        refuse!("{SETTINGS}: the name of a case may have {NAME_BYTES_MAX} bytes, and no control character");
    }
    if definition.judging.processes().is_some() && definition.after_interactor.is_some() {
        return Err(super::cms::checker_beside_manager(&format!("{SETTINGS}: after_interactor")));
    }
    let grouped: BTreeSet<&usize> = definition.groups.iter().flat_map(|group| &group.cases).collect();
    if let Some(index) = (0..definition.cases.len()).find(|index| !grouped.is_empty() && !grouped.contains(index)) {
        refuse!("{SETTINGS}: the case {} is in no group; add its index {index} to one", definition.cases[index]);
    }
    for (path, Program { language, options, .. }) in programs(definition) {
        let is_name = (1..=LANGUAGE_CHARACTERS_MAX).contains(&language.len()) && language.is_ascii();
        let is_plain = options.values().all(|value| value.is_string() || value.is_boolean());
        if !is_name || !is_plain || serde_json::json!(options).to_string().len() > OPTIONS_BYTES_MAX {
            refuse!("{SETTINGS}: {path} needs a language, and at most {OPTIONS_BYTES_MAX} bytes of plain options");
        }
    }
    Ok(())
}

fn way(definition: &Definition) -> Way {
    let jury = |role, jury: &JuryProgram| Jury {
        source: Source { had_whole_words: jury.whole_words, ..source(role, &jury.program) },
        convention: Some(jury.convention),
    };
    let after = match &definition.after_interactor {
        None => After::Nothing,
        Some(AfterInteractor::Comparison) => After::Default,
        Some(AfterInteractor::Checker(checker)) => After::Checker(jury("checker", checker)),
    };
    match &definition.judging {
        Judging::HengComparison => Way::HengComparison,
        Judging::CmsComparison => Way::CmsComparison,
        Judging::IcpcComparison { .. } => Way::IcpcComparison,
        Judging::Checker(checker) => Way::Checker(jury("checker", checker)),
        Judging::Interactor(interactor) => Way::Interactor(jury("interactor", interactor), after),
        Judging::Manager { manager, processes } => Way::Manager(jury("manager", manager), *processes),
    }
}

fn grader(definition: &Definition) -> Option<Source> {
    definition.grader().map(|grader| source("grader", &grader.program))
}

/// All programs, with their paths in the zip.
fn programs(definition: &Definition) -> Vec<(String, Program)> {
    let way = way(definition);
    let jury = way.programs().into_iter().map(|jury| jury.source.clone());
    let solutions = definition.solutions.iter().enumerate().map(|(index, solution)| solution_source(index, solution));
    jury.chain(grader(definition)).chain(solutions).filter_map(|source| Some((source.path, source.stored?))).collect()
}

fn solution_source(index: usize, solution: &Solution) -> Source {
    source(&solution_stem(index, solution), &solution.program)
}

/// The path of a solution's source without its extension, and of the folder with its further files.
fn solution_stem(index: usize, solution: &Solution) -> String {
    format!("{}{}/{}", solutions::FOLDER, solution.label, index + 1)
}

fn candidate(index: usize, solution: &Solution) -> Candidate {
    let name = solution.path.clone();
    let label = solution.label;
    let source = solution_source(index, solution);
    let expectation = solution.expectation.clone();
    match solution.files.clone() {
        None => Candidate::Labelled { name, label, source, language: None, expectation },
        Some(files) => Candidate::Folder {
            name,
            label,
            folder: solution_stem(index, solution) + "/",
            stored: Some((source, files)),
            expectation,
        },
    }
}

fn source(stem: &str, program: &Program) -> Source {
    let extension = extension_of(&program.language);
    Source { stored: Some(program.clone()), ..Source::at(format!("{stem}.{extension}")) }
}
