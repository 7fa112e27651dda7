//! Finds files that would change the judging and that no reader takes, so that they are not lost unnoticed.

use std::collections::BTreeSet;

use judge_relay_judging::problem::{Convention, Layout, UploadOptions};
use serde_json::Value;

use super::pairs;
use crate::draft::{Case, Draft};
use crate::groups::PointsOption;
use crate::tree::{PACKAGE_FILES, Tree, split_extension, split_folder};
use crate::{Context, Error, included, programs, refuse, some_of};

pub const FINDINGS_MAX: usize = 5;
/// These belong to the ICPC format, even if they're in the wrong folder.
const ICPC_SETTINGS: [&str; 3] = [".timelimit", "test_group.yaml", "testdata.yaml"];
const INFO_BYTES_MAX: usize = 1 << 20;
const AS_PAIRS: &str = "; to take the files as plain pairs, give the option layout=pairs, and the rules as options";
/// How the folders begin in which a package keeps what looks like cases or checkers, but judges no submission.
const SKIPPED_FOLDERS: &str = "additional_file/ answer_validators/ att/ attachments/ data/bad/ data/invalid_ \
                               data/valid_ files/tests/ generators/ include/ input_format_validators/ \
                               input_validators/ output_validators/ problem_statement/ sol/ solution statement \
                               submissions/";

/// Refuses the upload for the first finding, or only warns if the upload's own options say how to judge.
pub fn report(findings: Vec<String>, is_meant: bool, warnings: &mut Vec<String>) -> Result<(), Error> {
    if let Some(finding) = findings.first().filter(|_| !is_meant) {
        refuse!("{finding}");
    }
    warnings.extend(findings.into_iter().take(FINDINGS_MAX));
    Ok(())
}

pub fn beside_pairs(tree: &Tree, options: &UploadOptions, given: &UploadOptions) -> Vec<String> {
    let advice = if options.layout.is_some() { "" } else { AS_PAIRS };
    let is_replaced = |path: &&str| path.ends_with(".timelimit") && given.time_limit_ms.is_some();
    let paths = || pairs::paths(tree).filter(|path| !is_replaced(path));
    let settings = paths().filter_map(|path| foreign_settings(tree, path).or_else(|| named_file(path)));
    let programs =
        paths().filter_map(|path| unused_program(path, options).or_else(|| unused_source(tree, path, options)));
    let findings = settings.chain(programs).take(FINDINGS_MAX).map(|finding| finding + advice);
    findings.chain(missing_program(tree, options)).collect()
}

/// A checker or interactor whose own name doesn't say what it is.
fn unused_source(tree: &Tree, path: &str, options: &UploadOptions) -> Option<String> {
    if !programs::is_source(path) || is_in_options(path, options) {
        None
    } else if tree.head(path).contains("registerInteraction(") {
        Some(unnamed_interactor(path))
    } else {
        is_checker(tree, path).then(|| unnamed_checker(path))
    }
}

/// A finding if an editor or a compressor has added an extension to a case's file. Next to the real file, it's a copy.
pub fn misnamed_cases<'a>(tree: &Tree, paths: impl Iterator<Item = &'a str>) -> Option<String> {
    let paths = some_of(paths.filter(|path| {
        let (meant, added) = split_extension(path);
        let is_added = matches!(added, "txt" | "rtf" | "7z" | "bz2" | "gz" | "xz" | "zip" | "zst");
        is_added && matches!(split_extension(meant).1, "in" | "ans") && !tree.has(meant)
    }));
    (!paths.is_empty()).then(|| {
        format!("these files look like cases, but their names must end in .in or .ans: {paths}; rename or unpack them")
    })
}

pub fn missing_inputs(answers: &str) -> String {
    format!("the input is missing for {answers}; add or generate it, because wrong programs could pass without it")
}

/// Refuses an interactor beside an unused checker. Such an interactor often only records, and so accepts every program.
pub fn check_interactor(tree: &Tree, context: Context<'_>) -> Result<(), Error> {
    let Context { options, given, .. } = context;
    let has_checker = options.checker.is_some() || lone_checker(tree, context).is_some();
    let is_decided = has_checker || given.layout.is_some() || given.ignore_interactor_file == Some(true);
    if is_decided || options.interactor.is_none() || options.convention == Some(Convention::Icpc) {
        return Ok(());
    }
    match pairs::paths(tree).find(|path| is_checker(tree, path) && !is_in_options(path, options)) {
        Some(path) => {
            refuse!("{}; if the interactor decides alone, give the option layout=pairs", unnamed_checker(path))
        }
        None => Ok(()),
    }
}

/// The only checker beside pairs, if it uses testlib, and neither options nor settings say how to judge.
pub fn lone_checker<'a>(tree: &'a Tree, context: Context<'_>) -> Option<&'a str> {
    let Context { options, given, .. } = context;
    let is_decided = options.layout.is_some() || options.checker.is_some() || given.comparison.is_some();
    let cannot_follow = options.ignore_interactor_file == Some(true)
        || options.convention == Some(Convention::Icpc)
        || (options.interactor.is_some() && context.destination.is_heng);
    if is_decided || cannot_follow || pairs::paths(tree).any(|path| settings_format(tree, path).is_some()) {
        return None;
    }
    let checkers: Vec<&str> =
        pairs::paths(tree).filter(|path| is_checker(tree, path) && !is_in_options(path, options)).collect();
    let [checker] = checkers[..] else { return None };
    let head = tree.head(checker);
    let uses_testlib = head.contains("testlib.h") && !head.contains("registerInteraction(");
    (uses_testlib && programs::language_of(checker) == Some("cpp")).then_some(checker)
}

/// Whether a source is a checker, by its name, its folder or its use of testlib.
fn is_checker(tree: &Tree, path: &str) -> bool {
    let lower = path.to_lowercase();
    let is_named_so = split_extension(&lower).0.rsplit('/').take(2).any(is_name_of_checker);
    programs::is_source(path) && (is_named_so || tree.head(path).contains("registerTestlibCmd("))
}

fn is_name_of_checker(stem: &str) -> bool {
    matches!(stem, "check" | "checker" | "chk" | "spj") || stem.starts_with("spj_")
}

pub fn is_skipped(path: &str) -> bool {
    SKIPPED_FOLDERS.split_whitespace().any(|start| path.starts_with(start)) && path.contains('/')
}

/// Warns about the pairs that a package does not use, also about those outside its `folder`. Rejects it if they're
/// clearly its secret cases.
pub fn cases(all: &Tree, folder: &str, layout: Layout, draft: &Draft) -> Result<Option<String>, Error> {
    let used: BTreeSet<&str> = draft.cases.iter().map(|case| &*case.input).collect();
    let is_known = |path: &str| {
        // The draft has only one of the cases that several groups repeat.
        let is_of_icpc =
            layout == Layout::Icpc && (path.starts_with("data/sample/") || path.starts_with("data/secret/"));
        // Its reader names the cases that it leaves out of `tests/`. The other folders only hold copies.
        let is_of_ioi = layout == Layout::Ioi && ["gen/", "public/", "tests/"].iter().any(|one| path.starts_with(one));
        used.contains(path) || is_skipped(path) || is_of_ioi || (is_of_icpc && path.ends_with(".in"))
    };
    let others = all.below("").filter(|path| !path.strip_prefix(folder).is_some_and(is_known) && !is_skipped(path));
    let inputs: Vec<&str> = others.filter(|path| pairs::has_answer(all, path)).collect();
    let secret_folder = if draft.cases.iter().all(|case| case.is_sample) { "data/" } else { "data/secret/" };
    let is_secret = |path: &&str| path.strip_prefix(folder).is_some_and(|inner| inner.starts_with(secret_folder));
    let belongs_to_case = |path: &&str| all.has(&format!("{}.in", split_extension(path).0)) && !path.ends_with(".in");
    let lost = some_of(inputs.iter().copied().filter(|path| is_secret(path) && !belongs_to_case(path)));
    if layout == Layout::Icpc && !lost.is_empty() {
        refuse!(
            "these files look like secret cases, but only .in and .ans files in data/secret are: {lost}; move or \
             rename them"
        );
    }
    let inputs = some_of(inputs);
    Ok((!inputs.is_empty())
        .then(|| format!("these files look like cases, but the package does not use them: {inputs}")))
}

/// The programs in a package that is judged without any. If it has settings, its own judge ignores those in subfolders
/// too, so they only get a warning.
fn unused_programs(
    tree: &Tree,
    layout: Layout,
    draft: &Draft,
    options: &UploadOptions,
    warnings: &mut Vec<String>,
) -> Vec<String> {
    let has_settings = layout != Layout::Icpc || tree.has("problem.yaml");
    let included: BTreeSet<&str> =
        draft.included.values().flat_map(|one| one.files.values()).map(String::as_str).collect();
    let mut findings = Vec::new();
    let mut ignored = Vec::new();
    for path in
        tree.below("").filter(|path| !is_skipped(path) && !included.contains(path) && !is_in_options(path, options))
    {
        let is_shell_script = || path.ends_with(".sh") || programs::is_script(tree, path, &["sh", "bash", "zsh"]);
        let named = unused_program(path, options);
        if path.starts_with("executables/compare") || path.starts_with("executables/run") {
            findings.push(format!("{path} is a program for DOMjudge; move its source to output_validator/"));
        } else if named.is_some() || is_checker(tree, path) {
            let is_on_top = named.is_some() && !path.contains('/');
            if has_settings && (!is_on_top || is_shell_script()) {
                ignored.push(path);
            } else {
                findings.push(named.unwrap_or_else(|| unnamed_checker(path)));
            }
        }
    }
    if !ignored.is_empty() {
        warnings.push(format!("the settings ask for no checker, so these are not used: {}", some_of(ignored)));
    }
    findings
}

pub fn in_package(
    tree: &Tree,
    layout: Layout,
    draft: &Draft,
    options: &UploadOptions,
    warnings: &mut Vec<String>,
) -> Vec<String> {
    let mut findings = Vec::new();
    if layout != Layout::Icpc && tree.below(included::FOLDER).any(included::is_for_built_in_language) {
        let finding = "include/ isn't used, because only pairs and ICPC packages have that folder; move its files to where \
                       the package's format expects them";
        findings.push(finding.to_owned());
    }
    if layout == Layout::Icpc && !PACKAGE_FILES.iter().any(|name| tree.has(name)) {
        let on_top = tree.below("").filter(|path| !path.contains('/') && !ICPC_SETTINGS.contains(path));
        let settings = on_top.filter_map(|path| foreign_settings(tree, path));
        findings.extend(settings.map(|finding| format!("{finding}; write them as problem.yaml")));
    }
    if draft.way.programs().is_empty() {
        let unused = unused_programs(tree, layout, draft, options, warnings).into_iter();
        findings.extend(unused.map(|finding| format!("{finding}; to ignore it, give the option comparison")));
    }
    if draft.cases.iter().all(|case| case.is_sample) && tree.has_below("generators/") {
        findings.push("there are only samples, and generators/ is not run; generate the secret cases first".to_owned());
    }
    findings
}

pub fn is_in_options(path: &str, options: &UploadOptions) -> bool {
    let name = split_folder(path).1.to_lowercase();
    options.checker.iter().chain(&options.interactor).any(|written| split_folder(written).1.to_lowercase() == name)
}

fn foreign_settings(tree: &Tree, path: &str) -> Option<String> {
    Some(format!("{path} has settings of {}, which are not read", settings_format(tree, path)?))
}

/// HUSTOJ keeps the name of a file that programs must open in a file of its own.
fn named_file(path: &str) -> Option<String> {
    matches!(split_folder(path).1, "input.name" | "output.name").then(|| {
        format!(
            "{path} is a setting of HUSTOJ that is not read, so programs must use standard input and output; if \
             they must open x.in and x.out, add a file config.yaml with the line `filename: x`"
        )
    })
}

/// Rejects cases that have their points in their names, as in HUSTOJ's `a[70].in`, unless an option gives each its own.
pub fn check_points_in_names(cases: &[Case], options: &UploadOptions) -> Result<(), Error> {
    let given = options.points.as_deref().map(PointsOption::parse);
    if matches!(given, Some(Ok(PointsOption::ByPattern(_) | PointsOption::None))) {
        return Ok(());
    }
    let points_in = |name: &str| name.rsplit_once('[')?.1.split_once(']')?.0.parse::<u32>().ok();
    match cases.iter().find_map(|case| Some((&case.name, points_in(&case.name)?))) {
        Some((name, points)) => refuse!(
            "the points in the names of cases such as {name} are not read; list each case in the option points, as \
             in {name}={points}, or give points=none"
        ),
        None => Ok(()),
    }
}

/// A finding if HOJ's file `info` asks for a checker or interactor, and no option names one.
fn missing_program(tree: &Tree, options: &UploadOptions) -> Option<String> {
    pairs::paths(tree).filter(|path| split_folder(path).1 == "info").find_map(|path| {
        let info: Value = serde_json::from_str(&tree.text(path, INFO_BYTES_MAX).ok()?).ok()?;
        let (program, given) = match info["mode"].as_str()? {
            "spj" => ("checker", &options.checker),
            "interactive" => ("interactor", &options.interactor),
            _ => return None,
        };
        given.is_none().then(|| {
            format!(
                "{path} asks for a special judge, but the {program} is missing, so right programs may fail; name its \
                 source in the option {program}"
            )
        })
    })
}

/// The judge whose settings a file has.
fn settings_format(tree: &Tree, path: &str) -> Option<&'static str> {
    let name = split_folder(path).1.to_lowercase();
    let has_any = |words: &[&str]| {
        let head = tree.head(path).replace(char::is_whitespace, "");
        words.iter().any(|word| head.contains(word))
    };
    match name.as_str() {
        "task.yaml" | "task.yml" | "task.toml" => Some("CMS"),
        "problem.conf" => Some("UOJ"),
        "init.yml" | "init.yaml" => Some("DMOJ"),
        "data.yml" | "data.yaml" => Some("SYZOJ"),
        // Another spelling is reported as a near miss.
        ".timelimit" if path.ends_with(".timelimit") => Some("DOMjudge"),
        "testdata.yaml" | "test_group.yaml" | "problem.yaml" => Some("a package"),
        "config.yml" | "config.yaml" if has_any(&["timeLimit", "memoryLimit", "subtaskId"]) => Some("Luogu"),
        "config.yml" | "config.yaml" if has_any(&["time:", "memory:", "score:", "type:", "cases:", "filename:"]) => {
            Some("Hydro")
        }
        "config.ini" if has_any(&["|"]) => Some("Vijos"),
        "info" if has_any(&["\"spj\":true"]) => Some("QingdaoU with a checker"),
        _ if name.ends_with(".xml") && has_any(&["<fps"]) => Some("FPS"),
        "problem.xml" => Some("Polygon or PCMS"),
        _ => None,
    }
}

fn unused_program(path: &str, options: &UploadOptions) -> Option<String> {
    let name = split_folder(path).1.to_lowercase();
    let (stem, extension) = split_extension(&name);
    // Beside a checker of the options, a binary is its compiled copy.
    let is_binary = matches!(extension, "" | "exe") && options.checker.is_none() && options.interactor.is_none();
    if !(programs::is_source(path) || is_binary) || is_in_options(path, options) {
        return None;
    }
    match stem {
        _ if is_name_of_checker(stem) => Some(unnamed_checker(path)),
        "interactor" | "interact" => Some(unnamed_interactor(path)),
        "grader" | "implementer" | "manager" => {
            Some(format!("{path} looks like a grader; a driver belongs into a folder such as include/cpp/"))
        }
        _ => None,
    }
}

fn unnamed_interactor(path: &str) -> String {
    format!("{path} looks like an interactor, but the option interactor does not name it")
}

fn unnamed_checker(path: &str) -> String {
    format!("{path} looks like a checker, but the option checker does not name it")
}
