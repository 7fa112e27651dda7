//! Tasks of CMS in its Italian format: a `task.yaml` beside `input/` and `output/`.

mod subtasks;

use judge_relay_judging::problem::scoring::ScoreMode;
use judge_relay_judging::problem::{Convention, Label, NamedFiles, UploadOptions};

use crate::draft::{Case, Draft, Stated};
use crate::included::{self, ByLanguage, Files, drivers};
use crate::judging::{Jury, Way};
use crate::programs::{self, Source};
use crate::solutions::{self, Candidate};
use crate::tree::{Tree, split_extension, split_folder, stem_of};
use crate::yaml::Settings;
use crate::{Context, Error, groups, refuse, some_of, unknown_keys, unsupported};

pub const SETTINGS: &str = "task.yaml";

const OUTPUT_ONLY_KEYS: [&str; 3] = ["output_only", "output_only_testcases", "output_optional_testcases"];
/// `public_testcases` says whose results a contestant sees. It makes no samples.
const HARMLESS_KEYS: &str = "feedback_level max_submission_number max_user_test_number min_submission_interval \
                             min_user_test_interval primary_language public_testcases risultati \
                             score_precision version";
/// A misspelling of one of these changes verdicts or scores.
const JUDGING_KEYS: &str = "infile memory_limit outfile total_value";
const NO_SCORE_MODE: &str = "task.yaml has no score_mode, so it's max: a user's best submission counts. CMS would use \
                             max_tokened_last, which counts only the last submission and those with a token, so \
                             results can be higher here. To choose, set score_mode to max or max_subtask";

pub fn read(tree: &Tree, context: Context<'_>, warnings: &mut Vec<String>) -> Result<Draft, Error> {
    let options = context.options;
    tree.check_links(|path| matches!(path, "check" | "cor" | "gen" | "sol"))?;
    let mut settings = Settings::read(tree, SETTINGS)?;
    let is_on = |key: &&str| settings.fields.get(*key).is_some_and(|value| !value.is_off());
    if let Some(key) = OUTPUT_ONLY_KEYS.into_iter().find(is_on) {
        return Err(unsupported(&settings.place(key), "an output-only task"));
    }
    let way = way(tree, &mut settings, context.given)?;
    let has_manager = matches!(way, Way::Manager(..));
    let subtasks = subtasks::read(tree, &mut settings, warnings)?;
    let cases =
        (0..subtasks.case_count).map(|number| case(tree, number, has_manager)).collect::<Result<Vec<_>, _>>()?;
    let short_name = either(&mut settings, "name", "nome_breve")?.map(|name| name.text);
    let submission_name = options.submission_name.as_deref().or(short_name.as_deref());
    let named_files = NamedFiles {
        input: named_file(&mut settings, "infile", "input.txt")?,
        output: named_file(&mut settings, "outfile", "output.txt")?,
        are_required: false,
    };
    let driver = if has_manager { "stub" } else { "grader" };
    let included = graders(tree, &["sol/"], &[driver], submission_name, warnings)?;
    if let Some(path) = tree.below("").find(|path| is_driver(path, &[driver])).filter(|_| included.is_empty()) {
        refuse!("{path} looks like a {driver}, but CMS takes only those in sol/; move it there");
    }
    let draft = Draft {
        name: either(&mut settings, "title", "nome")?.map(|title| title.text),
        groups: groups::flatten(subtasks.groups, &cases)?,
        score_mode: score_mode(SETTINGS, settings.text("score_mode")?.as_deref(), context.given)?,
        cases,
        time: either(&mut settings, "time_limit", "timeout")?,
        memory: either(&mut settings, "memory_limit", "memlimit")?,
        way,
        named_files: if has_manager { NamedFiles::default() } else { named_files },
        included,
        solutions: solutions(tree)?,
        defines_eval: true,
        ..Draft::default()
    };
    if draft.score_mode.or(options.score_mode).is_none() {
        warnings.push(NO_SCORE_MODE.to_owned());
    }
    settings.fields.retain(|key, _| !key.starts_with("token_"));
    let has_time_limit = draft.time.is_some() || context.given.time_limit_ms.is_some();
    unknown_keys::report(&settings.finish(&[], HARMLESS_KEYS)?, JUDGING_KEYS, has_time_limit, warnings)?;
    Ok(draft)
}

/// Rejects a mode that we can't follow, unless the uploader chooses another.
pub fn score_mode(settings: &str, stated: Option<&str>, given: &UploadOptions) -> Result<Option<ScoreMode>, Error> {
    let Some(stated) = stated else { return Ok(None) };
    let mode = stated.parse().ok();
    if mode.is_none() && given.score_mode.is_none() {
        refuse!(
            "{settings}: score_mode {stated:.40} isn't supported. Give the option score_mode: max counts a user's best \
             submission, and max_subtask adds up their best result for each subtask"
        );
    }
    Ok(mode)
}

/// Such a manager may only record the dialogue, so its output would be mistaken for points.
pub fn checker_beside_manager(checker: &str) -> Error {
    Error::Refused(format!(
        "the task has both a manager and a checker ({checker}). As in CMS, only the manager would run, so wrong \
         programs could pass. Make the manager do the checker's tests and print the score before you drop the checker"
    ))
}

/// The value of a key that also has an older name.
fn either(settings: &mut Settings, key: &str, older: &str) -> Result<Option<Stated>, Error> {
    let key = if settings.fields.contains_key(key) { key } else { older };
    Ok(settings.text(key)?.map(|text| Stated { place: settings.place(key), text }))
}

/// Only an empty value means the standard stream.
fn named_file(settings: &mut Settings, key: &str, default: &str) -> Result<Option<String>, Error> {
    if settings.fields.contains_key(key) { settings.text(key) } else { Ok(Some(default.to_owned())) }
}

/// A manager gets no answer.
fn case(tree: &Tree, number: usize, has_manager: bool) -> Result<Case, Error> {
    let input = format!("input/input{number}.txt");
    let answer = (!has_manager).then(|| format!("output/output{number}.txt"));
    if let Some(path) = std::iter::once(&input).chain(&answer).find(|path| !tree.has(path)) {
        refuse!("{path} is missing, and generators are not run; build the CMS task first");
    }
    Ok(Case { name: subtasks::case_name(number), input, answer, is_sample: false })
}

fn way(tree: &Tree, settings: &mut Settings, options: &UploadOptions) -> Result<Way, Error> {
    let files: Vec<&str> = tree.below("check/").chain(tree.below("cor/")).collect();
    if let Some(controller) = files.iter().find(|path| stem_of(path) == "controller") {
        return Err(unsupported(controller, "a controller that starts processes on demand"));
    }
    let managers: Vec<&str> = files.iter().copied().filter(|path| stem_of(path) == "manager").collect();
    let is_checker = |path: &&str| matches!(stem_of(path), "checker" | "correttore");
    let mut checkers: Vec<&str> = files.iter().copied().filter(is_checker).collect();
    if let Some(path) = managers.iter().find(|path| programs::language_of(path).is_some()).or(managers.first()) {
        return match checkers.first() {
            Some(checker) => Err(checker_beside_manager(checker)),
            None => manager(tree, path, settings),
        };
    }
    // Beside a source, the others are its compiled copies.
    if checkers.iter().any(|path| programs::language_of(path).is_some()) {
        checkers.retain(|path| programs::language_of(path).is_some());
    }
    let has_programs = !checkers.is_empty() || files.iter().any(|path| programs::is_source(path));
    match checkers[..] {
        _ if !has_programs => Ok(Way::CmsComparison),
        [path] => Ok(Way::Checker(Jury::at(path.to_owned(), Convention::Cms))),
        _ if options.states_judging() => Ok(Way::Checker(Jury::at(files[0].to_owned(), Convention::Cms))),
        _ => refuse!("it is not clear which of {} is the checker; name it in the option checker", some_of(files)),
    }
}

fn manager(tree: &Tree, path: &str, settings: &mut Settings) -> Result<Way, Error> {
    let has_stub = tree.below("sol/").any(|path| is_driver(path, &["stub"]));
    let default = if has_stub { "fifo_io" } else { "std_io" };
    if settings.text("user_io")?.as_deref().unwrap_or(default) != "std_io" {
        refuse!(
            "the processes must use their standard streams, and not named pipes (fifo_io); change the stub, and add \
             `user_io: std_io` to {SETTINGS}"
        );
    }
    let Ok(processes) = settings.text("num_processes")?.map_or(Ok(1), |text| text.parse()) else {
        refuse!("{} must be a whole number", settings.place("num_processes"))
    };
    Ok(Way::Manager(Jury::at(path.to_owned(), Convention::Cms), processes))
}

fn is_driver(path: &str, stems: &[&str]) -> bool {
    stems.contains(&stem_of(path)) && programs::is_source(path)
}

/// Each source in these folders that has one of these stems is the driver of its language. C and C++ get the headers in
/// its folder too, but not the testlib.h of a manager beside them.
pub fn graders(
    tree: &Tree,
    folders: &[&str],
    stems: &[&str],
    submission_name: Option<&str>,
    warnings: &mut Vec<String>,
) -> Result<ByLanguage, Error> {
    let mut included = ByLanguage::new();
    let mut unusable = Vec::new();
    for grader in
        folders.iter().flat_map(|folder| files_for_drivers(tree, folder)).filter(|path| is_driver(path, stems))
    {
        let folder = split_folder(grader).0;
        let Some(language) = programs::language_of(grader).filter(|language| drivers::work_in(language)) else {
            unusable.push(grader);
            continue;
        };
        let is_header =
            |path: &&str| matches!(language, "c" | "cpp") && programs::HEADERS.contains(&split_extension(path).1);
        let paths = files_for_drivers(tree, folder).filter(is_header).chain([grader]);
        let files: Files = paths.map(|path| (split_folder(path).1.to_owned(), path.to_owned())).collect();
        let mut found = drivers::find(tree, language, files, submission_name, warnings)?;
        if language != "java" {
            found.driver = Some(split_folder(grader).1.to_owned());
        }
        if included.insert(language.to_owned(), found).is_some() {
            refuse!("{folder} has several drivers for {language}; keep one");
        }
    }
    included::leave_out(&unusable, &included, warnings)?;
    Ok(included)
}

fn files_for_drivers<'a>(tree: &'a Tree, folder: &'a str) -> impl Iterator<Item = &'a str> {
    let has_manager = tree.below(folder).any(|path| stem_of(path) == "manager");
    let is_managers = move |path: &str| has_manager && split_folder(path).1 == "testlib.h";
    tree.below(folder).filter(move |path| split_folder(path).0 == folder && !is_managers(path))
}

/// Those in `submissions/`, and the official one in `sol/`. The format has no labels for the others.
fn solutions(tree: &Tree) -> Result<Vec<Candidate>, Error> {
    let mut candidates = solutions::in_folders(tree)?;
    for path in tree.below("sol/").filter(|path| programs::is_source(path) && !is_driver(path, &["grader", "stub"])) {
        let name = path.to_owned();
        candidates.push(match split_extension(path).0 {
            "sol/solution" | "sol/soluzione" => Candidate::labelled(name, Label::Accepted, Source::at(path)),
            _ => Candidate::skipped(name, "its verdict is not stated"),
        });
    }
    Ok(candidates)
}
