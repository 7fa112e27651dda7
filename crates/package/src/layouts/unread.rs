//! Finds files that would change the judging and that no reader takes, so that they are not lost unnoticed.

use judge_relay_protocol::problem::UploadOptions;

use super::pairs;
use crate::draft::Draft;
use crate::tree::{Tree, split_extension, split_folder};
use crate::{Error, programs, refuse};

const FINDINGS_MAX: usize = 5;
const AS_PAIRS: &str = "; to take the files as plain pairs, give the option layout=pairs, and the rules as options";

/// Refuses the upload for the first finding, or only warns if the options show that the uploader means it.
pub fn report(findings: Vec<String>, is_meant: bool, warnings: &mut Vec<String>) -> Result<(), Error> {
    if let Some(finding) = findings.first().filter(|_| !is_meant) {
        refuse!("{finding}");
    }
    warnings.extend(findings.into_iter().take(FINDINGS_MAX));
    Ok(())
}

pub fn beside_pairs(tree: &Tree, options: &UploadOptions) -> Vec<String> {
    let advice = if options.layout.is_some() { "" } else { AS_PAIRS };
    let settings = pairs::paths(tree).filter_map(|path| {
        Some(format!("{path} has settings of {}, which are not read", settings_format(tree, path)?))
    });
    let programs = pairs::paths(tree).filter_map(|path| unused_program(path, options));
    settings.chain(programs).take(FINDINGS_MAX).map(|finding| finding + advice).collect()
}

pub fn in_package(tree: &Tree, draft: &Draft, options: &UploadOptions) -> Vec<String> {
    let mut findings = Vec::new();
    if draft.way.programs().is_empty() {
        let unused = tree.below("").filter(|path| !path.contains('/')).filter_map(|path| unused_program(path, options));
        findings.extend(unused.map(|finding| format!("{finding}; to ignore it, give the option comparison")));
        if !tree.has("problem.yaml") && tree.has_below("output_validators/") {
            let finding = "output_validators/ needs a problem.yaml; add one with `validation: custom`, \
                           `validation: custom interactive` or `validation: default`";
            findings.push(finding.to_owned());
        }
    }
    if draft.cases.iter().all(|case| case.is_sample) && tree.has_below("generators/") {
        findings.push("there are only samples, and generators/ is not run; generate the secret cases first".to_owned());
    }
    findings
}

pub fn is_in_options(path: &str, options: &UploadOptions) -> bool {
    let name = split_folder(path).1.to_lowercase();
    options.checker.iter().chain(&options.interactor).any(|written| written.to_lowercase().ends_with(&name))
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
        ".timelimit" => Some("DOMjudge"),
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
    let is_binary = matches!(extension, "" | "exe") && !options.states_judging();
    if !(programs::is_source(path) || is_binary) || is_in_options(path, options) {
        return None;
    }
    match stem {
        _ if matches!(stem, "check" | "checker" | "chk" | "spj") || stem.starts_with("spj_") => {
            Some(format!("{path} looks like a checker, but the option checker does not name it"))
        }
        "interactor" | "interact" => {
            Some(format!("{path} looks like an interactor, but the option interactor does not name it"))
        }
        "grader" | "implementer" | "manager" => Some(format!("{path} looks like a grader, which is not supported")),
        _ => None,
    }
}
