//! The cases of an ICPC package, and the settings of their groups.

use std::collections::BTreeMap;

use super::Kind;
use crate::draft::Case;
use crate::layouts::unread;
use crate::tree::Tree;
use crate::yaml::Settings;
use crate::{Error, options, refuse, some_of, unsupported};

/// Keys of a group or a case, with the feature that they ask for.
const UNSUPPORTED_KEYS: [(&str, &str); 3] = [
    ("args", "arguments for the submission"),
    ("static_validation_score", "static validation"),
    ("static_validator_args", "static validation"),
];

/// For the `.out` files together. Each job of the problem carries them.
const SHOWN_BYTES_MAX: usize = 64 << 10;

const SCORING_KEYS: [&str; 3] = ["max_score", "require_pass", "score_aggregation"];

/// No verdict of a pass-fail problem depends on these.
const HARMLESS_KEYS: &str = "accept_score description full_feedback hint input_validator_args input_validator_flags \
                             input_visualizer_args on_reject output_visualizer_args range reject_score";

/// A verdict or a score can depend on these.
const JUDGING_KEYS: &str = "accept_score grader_flags grading on_reject output_validator_args output_validator_flags \
                            range reject_score";
const GRADERS_ELSEWHERE: &str = "graders in a package that is pass-fail, or not in the legacy format";

/// These flags of the default grader accept a submission although a case has failed.
const LENIENT_FLAGS: [&str; 3] = ["accept_if_any_accepted", "always_accept", "ignore_sample"];

pub fn read(tree: &Tree, is_interactive: bool, warnings: &mut Vec<String>) -> Result<Vec<Case>, Error> {
    let paths = || tree.below("data/sample/").chain(tree.below("data/secret/"));
    if let Some(path) = paths().find(|path| path.contains(".files/")) {
        return Err(unsupported(path, "files beside the submission (.files)"));
    }
    if let Some(finding) = unread::misnamed_cases(tree, paths()) {
        refuse!("{finding}");
    }
    let mut stems: Vec<&str> = paths().filter_map(|path| path.strip_suffix(".in")).collect();
    stems.sort_by(|one, other| one.split('/').cmp(other.split('/')));
    let case = |stem: &&str| Case {
        name: stem["data/".len()..].to_owned(),
        input: format!("{stem}.in"),
        answer: Some(format!("{stem}.ans")).filter(|path| tree.has(path)),
        is_sample: stem.starts_with("data/sample/"),
    };
    let cases: Vec<Case> = stems.iter().map(case).collect();
    // An interactor may need no answers. But if some secret cases have one, the others have lost theirs.
    let needs_answers = !is_interactive || cases.iter().any(|case| !case.is_sample && case.answer.is_some());
    let unanswered =
        some_of(cases.iter().filter(|case| needs_answers && case.answer.is_none()).map(|case| &*case.input));
    if !unanswered.is_empty() {
        refuse!(
            "the answer is missing for {unanswered}; in an ICPC package it has the same name with .ans, and may be empty"
        );
    }
    if cases.is_empty() {
        refuse!(
            "there is no case: an ICPC package has its .in and .ans files below data/sample and data/secret, and \
             generators are not run; to upload plain pairs, give the option layout=pairs"
        );
    }
    let lacks_input = |path: &&str| path.strip_suffix(".ans").is_some_and(|stem| !tree.has(&format!("{stem}.in")));
    let lone_answers = some_of(tree.below("data/secret/").filter(lacks_input));
    if !lone_answers.is_empty() {
        return Err(Error::Refused(unread::missing_inputs(&lone_answers)));
    }
    let lone_answers = some_of(tree.below("data/sample/").filter(lacks_input));
    if !lone_answers.is_empty() {
        warnings.push(format!("these answers have no input and are not used: {lone_answers}"));
    }
    Ok(cases)
}

/// By the index of a sample, the text of its `.out`, which submitters see in place of its `.ans`.
pub fn shown_answers(tree: &Tree, cases: &[Case], warnings: &mut Vec<String>) -> BTreeMap<usize, String> {
    let mut shown = BTreeMap::new();
    let mut unused = Vec::new();
    let mut room = SHOWN_BYTES_MAX;
    for (index, case) in cases.iter().enumerate() {
        let path = format!("data/{}.out", case.name);
        if !case.is_sample || !tree.has(&path) {
            continue;
        }
        match tree.text(&path, room).ok().filter(|text| text.len() <= room && !text.contains('\0')) {
            Some(text) => {
                room -= text.len();
                shown.insert(index, text);
            }
            None => unused.push(path),
        }
    }
    if !unused.is_empty() {
        warnings.push(format!(
            "submitters do not see {}; the .out files must be text of at most {SHOWN_BYTES_MAX} bytes together",
            some_of(unused.iter().map(String::as_str))
        ));
    }
    shown
}

/// The format's default for samples does not count, because a package that says nothing may have a secret driver.
pub fn asks_for_full_feedback(tree: &Tree) -> Result<bool, Error> {
    let value = Settings::read(tree, "data/sample/test_group.yaml")?.text("full_feedback")?;
    Ok(value.is_some_and(|value| value.eq_ignore_ascii_case("true")))
}

/// For each case, the validator's arguments from the nearest settings. Adds keys without effect to `unknown`.
pub fn arguments(
    tree: &Tree,
    cases: &[Case],
    kind: Kind,
    unknown: &mut Vec<String>,
    warnings: &mut Vec<String>,
) -> Result<Vec<Vec<String>>, Error> {
    let mut by_file: BTreeMap<String, Option<Vec<String>>> = BTreeMap::new();
    let mut repeated = Vec::new();
    let mut all = Vec::new();
    for case in cases {
        let mut nearest = None;
        for path in settings_of(case).filter(|path| tree.has(path)) {
            if !by_file.contains_key(&path) {
                let settings = Settings::read(tree, &path)?;
                let bearing = settings.repeated.iter().filter(|key| JUDGING_KEYS.split(' ').any(|one| one == *key));
                repeated.extend(bearing.map(|key| settings.place(key)));
                by_file.insert(path.clone(), read_settings(settings, &path, kind, unknown)?);
            }
            nearest = nearest.or_else(|| by_file.get(&path).cloned().flatten());
        }
        all.push(nearest.unwrap_or_default());
    }
    if !repeated.is_empty() {
        let keys = some_of(repeated.iter().map(String::as_str));
        warnings.push(format!("these keys are there twice with different values, and the last one counts: {keys}"));
    }
    Ok(all)
}

/// The files that may have settings for a case, the nearest first.
fn settings_of(case: &Case) -> impl Iterator<Item = String> {
    let folders = case.input.rmatch_indices('/').map(|(at, _)| &case.input[..=at]);
    let groups = folders.flat_map(|folder| [format!("{folder}test_group.yaml"), format!("{folder}testdata.yaml")]);
    std::iter::once(format!("data/{}.yaml", case.name)).chain(groups)
}

/// Checks one such file, and returns its arguments for the validator.
fn read_settings(
    mut settings: Settings,
    path: &str,
    kind: Kind,
    unknown: &mut Vec<String>,
) -> Result<Option<Vec<String>>, Error> {
    let is_scored = kind.is_scored;
    match settings.text("grading")?.as_deref() {
        None | Some("default") => {}
        Some("custom") if kind.has_legacy_scores => {}
        Some("custom") => return Err(unsupported(&format!("{path}: grading"), GRADERS_ELSEWHERE)),
        Some(other) => refuse!("{path}: grading must be default or custom, not {other:.40}"),
    }
    let flags = settings.words("grader_flags")?.unwrap_or_default();
    if let Some(flag) = flags.iter().find(|flag| !is_scored && LENIENT_FLAGS.contains(&flag.as_str())) {
        return Err(unsupported(&format!("{path}: grader_flags"), &format!("graders ({flag}) in a pass-fail problem")));
    }
    for key in SCORING_KEYS {
        if settings.fields.remove(key).is_some_and(|value| !value.is_off()) && !is_scored {
            refuse!("{path}: {key} asks for scoring; add `type: scoring` to problem.yaml");
        }
    }
    settings.fields.retain(|key, _| !is_scored || key != "scoring");
    let arguments = settings.words("output_validator_args")?.or(settings.words("output_validator_flags")?);
    options::check_arguments(arguments.as_deref().unwrap_or_default())?;
    let keys = settings.finish(&UNSUPPORTED_KEYS, HARMLESS_KEYS)?;
    // The warning names only the first few, and a package may have thousands of such files.
    unknown.extend(keys.into_iter().take(100_usize.saturating_sub(unknown.len())));
    Ok(arguments)
}
