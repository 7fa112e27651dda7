//! ICPC problem packages, in the legacy format and in that of 2025-09. What could change a verdict is either read or refused.

mod build_script;
mod cases;
mod domjudge;
mod graders;
mod repeats;
mod scoring;
mod unused_keys;

use std::collections::BTreeMap;

use judge_relay_judging::problem::graders::Folders;
use judge_relay_judging::problem::scoring::Group;
use judge_relay_judging::problem::{CheckerPoints, Convention, Policy, TimeRule};

use self::build_script::Flags;
use self::domjudge::Ini;
use self::repeats::Merged;
use self::scoring::Scoring;
use super::unread;
use crate::draft::{Case, Defaults, Draft, Stated};
use crate::judging::{After, Jury, Way};
use crate::programs::Source;
use crate::tree::{Tree, split_extension, split_folder};
use crate::yaml::{Settings, Yaml};
use crate::{
    Context, Error, groups, included, languages, programs, refuse, solutions, some_of, unknown_keys, unsupported,
};

const DEFAULTS: Defaults = Defaults { policy: Policy::Fuse, memory_mib: 2048, output_mib: 8 };

const VALIDATOR_FOLDERS: [&str; 2] = ["output_validator/", "output_validators/"];
const DEFAULT_PASSES: u32 = 2;
const SCRIPT_BYTES_MAX: usize = 64 << 10;

/// Keys of `problem.yaml`, with the feature that they ask for.
const UNSUPPORTED_KEYS: [(&str, &str); 3] =
    [("allow_file_writing", "writing files"), ("constants", "constants"), ("libraries", "libraries")];

/// No verdict depends on these.
const HARMLESS_KEYS: &str = "author credits embargo_until keywords license rights_owner source source_url uuid version";
/// This only bounds the solutions that are too slow.
const HARMLESS_LIMITS: &str = "time_safety_margin";

/// A misspelling of one of these, or one of them in the wrong file, changes verdicts or scores.
const JUDGING_KEYS: &str = "accept_score case_sensitive float_absolute_tolerance float_relative_tolerance \
                            float_tolerance grader_flags limits max_score memory memory_limit output_limit \
                            output_validator_args output_validator_flags problem_format_version require_pass \
                            score_aggregation space_change_sensitive validation validator_args validator_flags";

/// What `problem.yaml` says about the kind of problem.
#[derive(Clone, Copy, Default)]
struct Kind {
    is_legacy: bool,
    is_custom: bool,
    /// It says `validation: default`.
    declines_validator: bool,
    is_interactive: bool,
    has_passes: bool,
    is_scored: bool,
    /// Its groups have the keys of the legacy format.
    has_legacy_scores: bool,
    /// The legacy format says so with `validation: custom score`.
    has_validator_scores: bool,
}

pub fn read(tree: &Tree, context: Context<'_>, warnings: &mut Vec<String>) -> Result<Draft, Error> {
    tree.check_links(may_hide_rules)?;
    let mut settings = Settings::read(tree, "problem.yaml")?;
    let mut kind = kind(&mut settings)?;
    kind.has_legacy_scores = kind.is_scored && scoring::has_legacy_keys(tree, kind.is_legacy);
    let mut ini = Ini::read(tree, warnings)?;
    ini.take_programs(tree, &mut kind)?;
    let way = way(tree, kind, context, warnings)?;
    if tree.has_below("static_validator/") {
        return Err(unsupported("the folder static_validator/", "static validation"));
    }
    let languages = languages::with_pypy(languages::parse(&settings.text("languages")?.unwrap_or_default())?);
    let mut limits = settings.inner("limits")?;
    let mut stated = |key: &str| {
        let place = format!("problem.yaml: limits.{key}");
        Ok::<_, Error>(limits.text(key)?.map(|text| Stated { place, text }))
    };
    let time = ini.take_time(tree, stated("time_limit")?, context.given)?;
    let memory = stated("memory")?;
    let output = stated("output")?;
    let passes = passes(&mut limits, kind)?;
    let mut unknown: Vec<String> = ini.unknown_keys().collect();
    let time_rule = Some(time_rule(&mut limits, kind, &mut unknown, warnings));
    let name = name(&mut settings);
    let mut arguments = settings.words("validator_flags")?.unwrap_or_default();
    check_old_validator_key(&settings, &arguments)?;
    unknown.extend(scoring::check_problem_keys(&mut settings)?);
    unknown.extend(settings.finish(&UNSUPPORTED_KEYS, HARMLESS_KEYS)?);
    unknown.extend(limits.finish(&[], HARMLESS_LIMITS)?);
    let cases = cases::read(tree, kind.is_interactive, warnings)?;
    let of_cases = cases::arguments(tree, &cases, kind, &mut unknown, warnings)?;
    let has_time_limit = time.is_some() || context.given.time_limit_ms.is_some();
    unknown_keys::report(&unknown, JUDGING_KEYS, has_time_limit, warnings)?;
    // Scoring that the option replaces is only recorded, so that the next upload can tell whether it has changed.
    let stated_points = (kind.is_scored && context.options.points.is_some()).then(|| {
        let replaced = scored(tree, cases.clone(), &of_cases, kind, context);
        replaced.map_or_else(|_| "unsupported".to_owned(), |replaced| groups::summary(&replaced.groups))
    });
    let Scored { cases, places, groups, folders, checker_points } = if kind.is_scored
        && context.options.points.is_none()
    {
        unknown_keys::warn(&unused_keys::find(tree, kind.has_legacy_scores)?, warnings);
        scored(tree, cases, &of_cases, kind, context)?
    } else {
        Scored { places: (0..cases.len()).collect(), cases, groups: Vec::new(), folders: None, checker_points: None }
    };
    if tree.has_below(graders::FOLDER) && folders.as_ref().is_none_or(|folders| folders.grader.is_none()) {
        warnings.push(
            "graders/ is not used; that needs `grading: custom` in a testdata.yaml, and no option points".to_owned(),
        );
    }
    let mut case_arguments = BTreeMap::new();
    if of_cases.windows(2).all(|pair| pair[0] == pair[1]) {
        arguments.extend(of_cases.into_iter().next().unwrap_or_default());
    } else {
        case_arguments.extend(places.into_iter().zip(of_cases).filter(|(_, words)| !words.is_empty()));
    }
    let solutions = solutions::in_folders(tree)?;
    let defaults = DEFAULTS;
    Ok(Draft {
        name,
        shown_answers: cases::shown_answers(tree, &cases, warnings),
        cases,
        defaults,
        time,
        time_rule,
        is_icpc_2025: !kind.is_legacy,
        memory,
        output,
        way,
        arguments,
        case_arguments,
        passes,
        groups,
        stated_points,
        folders,
        solutions,
        checker_points,
        languages,
        included: included::in_folder(tree, |_| true, context.options, warnings)?,
        has_full_feedback: cases::asks_for_full_feedback(tree)?,
        ..Draft::default()
    })
}

/// The cases of a problem, with what gives them points.
struct Scored {
    cases: Vec<Case>,
    /// For each case of the package, its index among `cases`.
    places: Vec<usize>,
    groups: Vec<Group>,
    folders: Option<Folders<Source>>,
    checker_points: Option<CheckerPoints>,
}

/// Takes flat groups if they give the same score as the format's graders.
fn scored(
    tree: &Tree,
    cases: Vec<Case>,
    arguments: &[Vec<String>],
    kind: Kind,
    context: Context<'_>,
) -> Result<Scored, Error> {
    let Some(Scoring { groups, checker_points }) = scoring::read(tree, &cases, kind)? else {
        return graders::read(tree, cases, arguments, kind, context.bounds);
    };
    let mut groups = groups::flatten(groups, &cases)?;
    let members = groups.iter().map(|group| group.cases.as_slice());
    let Merged { cases, places } = repeats::merge(tree, cases, arguments, members, context.bounds)?;
    groups.iter_mut().flat_map(|group| &mut group.cases).for_each(|case| *case = places[*case]);
    Ok(Scored { cases, places, groups, folders: None, checker_points })
}

/// Packages from before `validator_flags` have the comparison's arguments in the key `validator`.
fn check_old_validator_key(settings: &Settings, arguments: &[String]) -> Result<(), Error> {
    match settings.fields.get("validator") {
        Some(Yaml::Text { text, .. })
            if arguments.is_empty() && (text.contains("_tolerance") || text.contains("_sensitive")) =>
        {
            refuse!("problem.yaml: validator isn't read; move its arguments to validator_flags")
        }
        _ => Ok(()),
    }
}

fn passes(limits: &mut Settings, kind: Kind) -> Result<Option<u32>, Error> {
    let stated = limits.text("validation_passes");
    if !kind.has_passes {
        return Ok(None);
    }
    match stated?.map_or(Ok(DEFAULT_PASSES), |text| text.parse()) {
        Ok(passes) => Ok(Some(passes)),
        Err(_) => refuse!("{} must be a whole number", limits.place("validation_passes")),
    }
}

/// Whether a link at this path could stand for cases or programs that would be lost unnoticed.
fn may_hide_rules(path: &str) -> bool {
    let is_skipped = matches!(split_extension(path).1, "desc" | "hint" | "jpg" | "md" | "pdf" | "png" | "svg" | "txt");
    matches!(path, "data" | "output_validator" | "output_validators" | "graders" | "include" | "static_validator")
        || (!is_skipped && (path.starts_with("data/sample") || path.starts_with("data/secret")))
}

/// The name in English, or in any language.
fn name(settings: &mut Settings) -> Option<String> {
    let name = match settings.fields.remove("name")? {
        Yaml::Map(mut names) => names.remove("en").or_else(|| names.into_values().next())?,
        other => other,
    };
    if let Yaml::Text { text, .. } = name { Some(text) } else { None }
}

/// No verdict depends on these keys yet, so a wrong value only gives a warning.
fn time_rule(limits: &mut Settings, kind: Kind, unknown: &mut Vec<String>, warnings: &mut Vec<String>) -> TimeRule {
    let mut number = |settings: &mut Settings, key: &str, scale: f64| {
        let text = settings.text(key).ok()??;
        let number = text.parse().ok().filter(|number: &f64| (0.01..=1000.0).contains(number));
        if number.is_none() {
            warnings.push(format!("{} is not used; it must be a number from 0.01 to 1000", settings.place(key)));
        }
        Some((number? * scale).round() as u32)
    };
    let mut current = None;
    match limits.inner("time_multipliers") {
        Ok(mut multipliers) => {
            current = number(&mut multipliers, "ac_to_time_limit", 100.0);
            unknown.extend(multipliers.finish(&[], "time_limit_to_tle").unwrap_or_default());
        }
        Err(_) => unknown.push(limits.place("time_multipliers")),
    }
    let default = if kind.is_legacy { TimeRule::LEGACY.percent } else { 200 };
    TimeRule {
        percent: current.or(number(limits, "time_multiplier", 100.0)).unwrap_or(default),
        resolution_ms: number(limits, "time_resolution", 1000.0).unwrap_or(TimeRule::LEGACY.resolution_ms),
    }
}

/// Packages mix the keys and folders of the two formats, so both are understood in either.
fn kind(settings: &mut Settings) -> Result<Kind, Error> {
    let is_legacy = match settings.text("problem_format_version")?.as_deref() {
        None | Some("legacy" | "legacy-icpc") => true,
        Some("2023-07" | "2023-07-draft" | "2025-09" | "2025-09-draft") => false,
        Some(other) => refuse!("problem.yaml: problem_format_version must be legacy or 2025-09, not {other:?}"),
    };
    let mut kind = Kind { is_legacy, ..Kind::default() };
    for key in ["type", "validation"] {
        let place = format!("problem.yaml: {key}");
        for word in settings.text(key)?.unwrap_or_default().split_whitespace() {
            match word {
                "pass-fail" => {}
                "default" => kind.declines_validator = true,
                "custom" => kind.is_custom = true,
                "interactive" => kind.is_interactive = true,
                "scoring" => kind.is_scored = true,
                "score" => kind.has_validator_scores = true,
                "multi-pass" => {
                    kind.has_passes = true;
                    kind.is_custom = true;
                }
                "submit-answer" => return Err(unsupported(&place, "an output-only task (submit-answer)")),
                other => refuse!(
                    "{place} has the unknown word {other:?}; we know pass-fail, scoring, interactive, multi-pass, \
                     default and custom"
                ),
            }
        }
    }
    if kind.has_validator_scores && !kind.is_scored {
        refuse!("problem.yaml: validation asks for scoring; add `type: scoring`");
    }
    Ok(kind)
}

fn way(tree: &Tree, kind: Kind, context: Context<'_>, warnings: &mut Vec<String>) -> Result<Way, Error> {
    let Kind { is_legacy, is_custom, is_interactive, .. } = kind;
    if is_legacy && !is_custom && !is_interactive && !tree.has_below("output_validator/") {
        let is_program = |path: &&str| programs::is_source(path) || matches!(split_folder(path).1, "build" | "run");
        if let Some(path) = tree.below("output_validators/").find(is_program).filter(|_| !kind.declines_validator) {
            let finding = format!(
                "{path} isn't used, because problem.yaml doesn't declare a validator; add `validation: custom` or \
                 `validation: custom interactive` to use it, or `validation: default` to ignore it"
            );
            unread::report(vec![finding], context.given.states_judging(), warnings)?;
        }
        return Ok(Way::IcpcComparison);
    }
    let source = only_source(tree, &VALIDATOR_FOLDERS, "validators")?;
    match source.map(|source| Jury { source, convention: Some(Convention::Icpc) }) {
        Some(validator) if is_interactive => Ok(Way::Interactor(validator, After::Nothing)),
        Some(validator) => Ok(Way::Checker(validator)),
        None if is_custom || is_interactive => {
            refuse!(
                "problem.yaml asks for a validator, but output_validator/ and output_validators/ have no source; add it"
            )
        }
        None => Ok(Way::IcpcComparison),
    }
}

/// The one source in these folders. `programs` names them in a message.
fn only_source(tree: &Tree, folders: &[&str], programs: &str) -> Result<Option<Source>, Error> {
    let paths = folders.iter().flat_map(|folder| tree.below(folder));
    let (scripts, files): (Vec<&str>, Vec<&str>) =
        paths.partition(|path| matches!(split_folder(path).1, "build" | "run"));
    let is_source = |path: &&str| {
        let extension = split_extension(path).1;
        !programs::HEADERS.contains(&extension) && !matches!(extension, "md" | "txt") && !path.ends_with('~')
    };
    let mut sources: Vec<&str> = files.into_iter().filter(is_source).collect();
    // Beside a source, other files are compiled copies, templates, a Makefile or a licence.
    if sources.iter().any(|path| programs::language_of(path).is_some()) {
        sources.retain(|path| programs::is_source(path) || tree.broken_link(path).is_some());
    }
    match sources[..] {
        [] => scripts.first().map_or(Ok(None), |script| Err(unsupported(script, "a build or run script"))),
        [path] => {
            let mut source = Source::at(path);
            for script in scripts {
                Flags { macros: source.macros, standard: source.standard } = flags_of(tree, script, path)?;
            }
            Ok(Some(source))
        }
        _ => refuse!(
            "several {programs}, or several sources in one, are not supported: {}; merge them into one source, \
             because dropping one can change verdicts",
            some_of(sources)
        ),
    }
}

/// The flags that a `build` or `run` script gives to the source at `path`.
fn flags_of(tree: &Tree, script: &str, path: &str) -> Result<Flags, Error> {
    let compiles_source = split_folder(script) == (split_folder(path).0, "build")
        && matches!(programs::language_of(path), Some("c" | "cpp"));
    if !compiles_source {
        return Err(unsupported(script, "a build or run script"));
    }
    build_script::flags(&tree.text(script, SCRIPT_BYTES_MAX)?).or_else(|why| {
        refuse!(
            "{script} isn't supported, because {why}. Removing the script can change verdicts, so move what it does \
             into {path} first"
        )
    })
}
