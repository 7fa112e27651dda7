//! ICPC problem packages, in the legacy format and in that of 2025-09. What could change a verdict is either read or refused.

mod cases;

use std::collections::BTreeMap;

use judge_relay_protocol::problem::{Convention, Policy};

use crate::draft::{Defaults, Draft, Stated, Way};
use crate::tree::{Tree, split_extension, split_folder};
use crate::yaml::Settings;
use crate::{Error, programs, refuse, some_of};

const DEFAULTS: Defaults = Defaults { policy: Policy::Fuse, memory_mib: 2048, output_mib: 8 };

const INI: &str = "domjudge-problem.ini";

const UNSUPPORTED_FOLDERS: [(&str, &str); 3] = [
    ("graders/", "graders"),
    ("include/", "code that is added to submissions"),
    ("static_validator/", "static validation"),
];

/// Keys of `problem.yaml`, with the feature that they ask for.
const UNSUPPORTED_KEYS: [(&str, &str); 5] = [
    ("allow_file_writing", "writing files"),
    ("constants", "constants"),
    ("grading", "scoring"),
    ("libraries", "libraries"),
    ("scoring", "scoring"),
];

/// No verdict depends on these.
const HARMLESS_KEYS: &str =
    "author credits embargo_until keywords license name rights_owner source source_url uuid version";
/// These only say how to derive a time limit, or belong to a type that is refused.
const HARMLESS_LIMITS: &str = "time_multiplier time_multipliers time_resolution time_safety_margin validation_passes";

pub fn unsupported(place: &str, feature: &str) -> Error {
    Error::Refused(format!(
        "{place} asks for {feature}, which judge-relay does not support; remove it if the problem works without"
    ))
}

pub fn read(tree: &Tree, warnings: &mut Vec<String>) -> Result<Draft, Error> {
    let mut settings = Settings::read(tree, "problem.yaml")?;
    let way = way(tree, &mut settings, warnings)?;
    if let Some((folder, feature)) = UNSUPPORTED_FOLDERS.iter().find(|(folder, _)| tree.has_below(folder)) {
        return Err(unsupported(&format!("the folder {folder}"), feature));
    }
    if settings.text("languages")?.is_some_and(|languages| languages != "all") {
        return Err(unsupported("problem.yaml: languages", "a choice of languages"));
    }
    let mut limits = settings.inner("limits")?;
    let mut stated = |key: &str| {
        let place = format!("problem.yaml: limits.{key}");
        Ok::<_, Error>(limits.text(key)?.map(|text| Stated { place, text }))
    };
    let (time, memory, output) = (stated("time_limit")?, stated("memory")?, stated("output")?);
    let time = time.or(domjudge_time(tree)?);
    let mut arguments = settings.words("validator_flags")?.unwrap_or_default();
    let mut unknown = settings.finish(&UNSUPPORTED_KEYS, HARMLESS_KEYS)?;
    unknown.extend(limits.finish(&[], HARMLESS_LIMITS)?);
    let cases = cases::read(tree, warnings)?;
    arguments.extend(cases::arguments(tree, &cases, &mut unknown)?);
    if !unknown.is_empty() {
        warnings.push(format!("these keys have no effect: {}", some_of(unknown.iter().map(String::as_str))));
    }
    Ok(Draft { cases, defaults: DEFAULTS, time, memory, output, way, arguments })
}

/// Packages mix the keys and folders of the two formats, so both are understood in either.
fn way(tree: &Tree, settings: &mut Settings, warnings: &mut Vec<String>) -> Result<Way, Error> {
    let is_legacy = match settings.text("problem_format_version")?.as_deref() {
        None | Some("legacy" | "legacy-icpc") => true,
        Some("2023-07" | "2023-07-draft" | "2025-09" | "2025-09-draft") => false,
        Some(other) => refuse!("problem.yaml: problem_format_version must be legacy or 2025-09, not {other:?}"),
    };
    let (mut is_custom, mut is_interactive) = (false, false);
    for key in ["type", "validation"] {
        let place = format!("problem.yaml: {key}");
        for word in settings.text(key)?.unwrap_or_default().split_whitespace() {
            match word {
                "pass-fail" | "default" => {}
                "custom" => is_custom = true,
                "interactive" => is_interactive = true,
                "scoring" | "score" => return Err(unsupported(&place, "scoring")),
                "multi-pass" => return Err(unsupported(&place, "several passes (multi-pass)")),
                "submit-answer" => return Err(unsupported(&place, "submitted answers (submit-answer)")),
                other => refuse!(
                    "{place} has the unknown word {other:?}; we know pass-fail, interactive, default and custom"
                ),
            }
        }
    }
    if is_legacy && !is_custom && !is_interactive && !tree.has_below("output_validator/") {
        if tree.has_below("output_validators/") {
            warnings.push(
                "output_validators/ is not used, because problem.yaml does not say `validation: custom`".to_owned(),
            );
        }
        return Ok(Way::Comparison(Convention::Icpc));
    }
    match validator(tree)? {
        Some(path) if is_interactive => Ok(Way::Interactor(Convention::Icpc, path)),
        Some(path) => Ok(Way::Checker(Convention::Icpc, path)),
        None if is_custom || is_interactive => {
            refuse!(
                "problem.yaml asks for a validator, but output_validator/ and output_validators/ have no source; add it"
            )
        }
        None => Ok(Way::Comparison(Convention::Icpc)),
    }
}

/// The path of the validator's one source.
fn validator(tree: &Tree) -> Result<Option<String>, Error> {
    let files: Vec<&str> = tree.below("output_validator/").chain(tree.below("output_validators/")).collect();
    if let Some(script) = files.iter().find(|path| matches!(split_folder(path).1, "build" | "run")) {
        return Err(unsupported(script, "a build or run script"));
    }
    let is_source = |path: &&str| {
        let extension = split_extension(path).1;
        !programs::HEADERS.contains(&extension) && !matches!(extension, "md" | "txt") && !path.ends_with('~')
    };
    let mut sources: Vec<&str> = files.into_iter().filter(is_source).collect();
    // Beside a source, a file without an extension is a compiled copy, a Makefile or a licence.
    if sources.iter().any(|path| programs::language_of(path).is_some()) {
        sources.retain(|path| !split_extension(path).1.is_empty());
    }
    match sources[..] {
        [] => Ok(None),
        [source] => Ok(Some(source.to_owned())),
        _ => {
            refuse!("several validators, or several sources in one, are not supported: {}; keep one", some_of(sources))
        }
    }
}

/// The time limit in DOMjudge's files, whose other settings are checked too.
fn domjudge_time(tree: &Tree) -> Result<Option<Stated>, Error> {
    let text_of = |path: &str| if tree.has(path) { tree.text(path, 64 << 10) } else { Ok(String::new()) };
    let ini = text_of(INI)?;
    let values: BTreeMap<&str, &str> = ini
        .lines()
        .filter_map(|line| line.split_once('='))
        .map(|(key, value)| (key.trim(), value.split(';').next().unwrap_or_default().trim().trim_matches(['"', '\''])))
        .filter(|(_, value)| !value.is_empty())
        .collect();
    if let Some(key) = values.keys().find(|key| key.starts_with("special_")) {
        return Err(unsupported(&format!("{INI}: {key}"), "a program that is installed in DOMjudge"));
    }
    let (place, text) = match values.get("timelimit") {
        Some(text) => (format!("{INI}: timelimit"), (*text).to_owned()),
        None => (".timelimit".to_owned(), text_of(".timelimit")?.trim().to_owned()),
    };
    Ok((!text.is_empty()).then_some(Stated { place, text }))
}
