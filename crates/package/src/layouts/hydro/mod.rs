//! Problems of Hydro: a `config.yaml` beside the test data. An export keeps both in `testdata/`.

mod checker_needs;
mod subtasks;
mod time_rates;

use judge_relay_judging::problem::included::DEFAULT;
use judge_relay_judging::problem::{CheckerPoints, Convention, Included, NamedFiles};

use self::subtasks::Subtasks;
use crate::draft::{Draft, Stated};
use crate::included::{ByLanguage, Files};
use crate::judging::{After, Jury, Way};
use crate::tree::{Tree, split_folder};
use crate::yaml::{Settings, Yaml};
use crate::{Context, Error, groups, refuse, solutions, unknown_keys, unsupported};

const SETTINGS: [&str; 2] = ["config.yaml", "config.yml"];
/// One of these tells Hydro's settings from other files of the same name.
const MARKER_KEYS: [&str; 8] =
    ["time", "memory", "type", "subtasks", "cases", "checker_type", "filename", "user_extra_files"];

const UNSUPPORTED_KEYS: [(&str, &str); 5] = [
    ("manager", "graders"),
    ("memory_limit_rate", "memory limits by language"),
    ("multi_pass", "several passes"),
    ("redirect", "the data of another problem"),
    ("template", "code that is added to submissions"),
];
const HARMLESS_KEYS: &str = "checker checker_type detail judge_extra_files subtasks validator";
/// A misspelling of one of these, or one of them in the wrong place, changes verdicts or scores.
const JUDGING_KEYS: &str = "cases checker checker_type filename input judge_extra_files memory memory_limit output \
                            subtasks time_limit_rate user_extra_files";

/// The standard checkers of testlib that the ICPC comparison can stand for, with its arguments.
const STANDARD_CHECKERS: [(&str, &str); 8] = [
    ("wcmp", "case_sensitive"),
    ("ncmp", "case_sensitive"),
    ("hcmp", "case_sensitive"),
    ("yesno", ""),
    ("nyesno", ""),
    ("rcmp4", "float_tolerance 1e-4"),
    ("rcmp6", "float_tolerance 1e-6"),
    ("rcmp9", "float_tolerance 1e-9"),
];

/// Each unit in seconds.
const TIME_UNITS: &[(&str, f64)] = &[("s", 1.0), ("", 1e-3), ("ms", 1e-3), ("m", 1e-3)];
/// Each unit in MiB.
const MEMORY_UNITS: &[(&str, f64)] = &[("", 1.0), ("m", 1.0), ("k", 1.0 / 1024.0), ("g", 1024.0)];

/// Whether this file shows that its folder has Hydro's test data. An export may lack the settings.
pub fn is_marker(all: &Tree, name: &str, path: &str) -> bool {
    let has_key = |line: &str| line.split_once(':').is_some_and(|(key, _)| MARKER_KEYS.contains(&key.trim_end()));
    export_settings(all, split_folder(path).0).is_some()
        || (SETTINGS.contains(&name) && all.head(path).split(['\n', '\r']).any(has_key))
}

fn export_settings(all: &Tree, folder: &str) -> Option<String> {
    Some(format!("{}problem.yaml", folder.strip_suffix("testdata/")?)).filter(|path| all.has(path))
}

/// The title in an export whose test data is in `folder`.
pub fn title(all: &Tree, folder: &str) -> Option<String> {
    Settings::read(all, &export_settings(all, folder)?).ok()?.text("title").ok()?
}

pub fn read(tree: &Tree, context: Context<'_>, warnings: &mut Vec<String>) -> Result<Draft, Error> {
    let given = context.given;
    let path = SETTINGS.into_iter().find(|path| tree.has(path));
    if path.is_none() && tree.below("").any(|path| path.eq_ignore_ascii_case("config.ini")) {
        refuse!("config.ini has settings of Vijos, which are not read; write them as config.yaml");
    }
    let mut settings = Settings::read(tree, path.unwrap_or(SETTINGS[0]))?;
    let has_time_limit = settings.fields.contains_key("time") || given.time_limit_ms.is_some();
    let (way, arguments) = way(tree, &mut settings, context, warnings)?;
    let is_interactive = matches!(way, Way::Interactor(..)) || context.options.interactor.is_some();
    let stem = settings.text("filename")?;
    let file = |extension| stem.as_ref().map(|stem| format!("{stem}.{extension}"));
    let subtasks = Subtasks::read(tree, &mut settings, is_interactive, warnings)?;
    let times = subtasks.limits.iter().map(|limits| quantity(&limits.time, TIME_UNITS));
    let time = one_limit(times, settings.place("time"), ("time_limit_ms", given.time_limit_ms))?;
    let memories = subtasks.limits.iter().map(|limits| quantity(&limits.memory, MEMORY_UNITS));
    let memory = one_limit(memories, settings.place("memory"), ("memory_limit_mib", given.memory_limit_mib))?;
    let mut unknown = subtasks.unknown_keys;
    let rates = settings.inner("time_limit_rate");
    let time_factors = if given.time_factors.is_some() {
        // They're only recorded, so that the next upload can tell whether they've changed.
        rates.and_then(|rates| time_rates::read(rates, &mut Vec::new(), &mut Vec::new())).ok()
    } else {
        Some(time_rates::read(rates?, &mut unknown, warnings)?)
    };
    let included = extra_files(tree, &mut settings)?;
    unknown.extend(settings.finish(&UNSUPPORTED_KEYS, HARMLESS_KEYS)?);
    unknown_keys::report(&unknown, JUDGING_KEYS, has_time_limit, warnings)?;
    let mut groups = groups::flatten(subtasks.groups, &subtasks.cases)?;
    if !subtasks.are_stated && context.destination.is_heng {
        warnings.push("heng-controller lacks scores, so Hydro's default of 100 points is not used".to_owned());
        groups.clear();
    }
    Ok(Draft {
        cases: subtasks.cases,
        time: Some(time),
        time_factors,
        memory: Some(memory),
        way,
        arguments,
        named_files: NamedFiles { input: file("in"), output: file("out"), are_required: stem.is_some() },
        groups,
        stated_points: Some(subtasks.stated_points),
        checker_points: Some(CheckerPoints::Hydro),
        included,
        solutions: solutions::in_folders(tree)?,
        ..Draft::default()
    })
}

/// These files only lie beside the submission, without their folders.
fn extra_files(tree: &Tree, settings: &mut Settings) -> Result<ByLanguage, Error> {
    let place = settings.place("user_extra_files");
    let mut files = Files::new();
    for written in settings.words("user_extra_files")?.unwrap_or_default() {
        let path = find(tree, &place, &written)?;
        let name = split_folder(&tree.spelling(&path)).1.to_owned();
        if matches!(name.as_str(), "compile.sh" | "execute.sh") {
            return Err(unsupported(&place, &format!("commands of its own ({name})")));
        }
        files.insert(name, path);
    }
    if files.is_empty() {
        return Ok(ByLanguage::new());
    }
    Ok(ByLanguage::from([(DEFAULT.to_owned(), Included { files, ..Included::default() })]))
}

/// The file that a key names. Authors keep such files in `data/`.
fn find(tree: &Tree, place: &str, name: &str) -> Result<String, Error> {
    match ["", "data/", "testdata/"].iter().find_map(|folder| tree.find(&format!("{folder}{name:.400}"))) {
        Some(path) => Ok(path),
        None => refuse!("{place} names {name:.400}, which is not among the files; add it"),
    }
}

/// The way, and its arguments.
fn way(
    tree: &Tree,
    settings: &mut Settings,
    context: Context<'_>,
    warnings: &mut Vec<String>,
) -> Result<(Way, Vec<String>), Error> {
    // Hydro rules by a testlib program's message, as heng does, so that convention serves as well.
    let testlib = if context.destination.is_heng { Convention::Heng } else { Convention::Testlib };
    match settings.text("type")?.as_deref() {
        None if settings.fields.get("interactor").is_some_and(|name| !name.is_off())
            && !context.given.states_judging() =>
        {
            refuse!(
                "{} needs a type; add interactive, or default to ignore the interactor",
                settings.place("interactor")
            )
        }
        None | Some("default") => {}
        Some("interactive") => {
            let path = find(tree, &settings.place("interactor"), &program_name(settings, "interactor")?)?;
            let interactor = Jury::at(path, testlib);
            if context.given.interactor.is_none() {
                check_needs(tree, settings, &interactor)?;
            }
            // Hydro ignores the interactor's file, and any checker.
            return Ok((Way::Interactor(interactor, After::Nothing), Vec::new()));
        }
        Some("submit_answer") => {
            return Err(unsupported(&settings.place("type"), "an output-only task (submit_answer)"));
        }
        Some(other) => return Err(unsupported(&settings.place("type"), &format!("{other:.40}"))),
    }
    let checker_type = settings.text("checker_type")?;
    if checker_type.as_deref() == Some("hustoj") {
        let finding = format!(
            "{} is hustoj: such a checker takes the answer before the program's output, so without a wrapper it may \
             accept an empty output; make sure that the option checker names the wrapper of docs/reference/formats.md",
            settings.place("checker_type")
        );
        if !context.given.states_judging() {
            refuse!("{finding}");
        }
        warnings.extend(context.options.checker.is_some().then_some(finding));
    }
    match output_check(tree, settings, checker_type.as_deref(), testlib) {
        Err(Error::Refused(_)) if context.given.states_judging() => Ok((Way::default(), Vec::new())),
        other => other,
    }
}

/// The comparison or the checker, and its arguments.
fn output_check(
    tree: &Tree,
    settings: &mut Settings,
    checker_type: Option<&str>,
    testlib: Convention,
) -> Result<(Way, Vec<String>), Error> {
    let convention = match checker_type {
        None if settings.fields.get("checker").is_some_and(|checker| !checker.is_off()) => {
            refuse!("{} needs a checker_type; add testlib, or default to ignore the checker", settings.place("checker"))
        }
        None | Some("default") => return Ok((Way::HengComparison, Vec::new())),
        Some("testlib") => testlib,
        Some("kattis") => Convention::Icpc,
        Some(other) => {
            return Err(unsupported(&settings.place("checker_type"), &format!("the checker type {other:.40}")));
        }
    };
    let name = program_name(settings, "checker")?;
    if let Some((_, arguments)) = STANDARD_CHECKERS.iter().find(|(standard, _)| *standard == name) {
        return Ok((Way::IcpcComparison, arguments.split_whitespace().map(str::to_owned).collect()));
    }
    let name = if name.contains('.') { name } else { format!("{name}.cpp") };
    let checker = Jury::at(find(tree, &settings.place("checker"), &name)?, convention);
    check_needs(tree, settings, &checker)?;
    Ok((Way::Checker(checker), Vec::new()))
}

fn check_needs(tree: &Tree, settings: &mut Settings, jury: &Jury) -> Result<(), Error> {
    let extra_files = settings.words("judge_extra_files")?.unwrap_or_default();
    checker_needs::check(tree, jury, &extra_files, &settings.place("judge_extra_files"))
}

fn program_name(settings: &mut Settings, key: &str) -> Result<String, Error> {
    let name = match settings.fields.get(key) {
        Some(Yaml::Map(_)) => settings.inner(key)?.text("file")?,
        _ => settings.text(key)?,
    };
    name.ok_or_else(|| Error::Refused(format!("{} is missing; name its source", settings.place(key))))
}

/// Reads a text such as `1500ms` or `256MB`.
fn quantity(text: &str, units: &[(&str, f64)]) -> Option<f64> {
    let text = text.to_ascii_lowercase();
    let number = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let unit = text[number.len()..].trim_end_matches(['i', 'b']);
    let scale = units.iter().find(|(name, _)| *name == unit)?.1;
    Some((number.trim().parse::<f64>().ok()? * scale * 1e3).round() / 1e3)
}

/// The limit that all cases have. They may differ if the option replaces them.
fn one_limit(
    mut of_cases: impl Iterator<Item = Option<f64>>,
    place: String,
    (option, value): (&str, Option<u32>),
) -> Result<Stated, Error> {
    let first = of_cases.next().flatten();
    if value.is_none() && of_cases.any(|limit| limit != first) {
        refuse!(
            "{place} is not the same for all cases, which is not supported; give one limit with the option {option}"
        );
    }
    Ok(Stated::number(format!("{place}, once converted,"), first))
}
