//! The plain layout: inputs such as `1.in`, each with an answer such as `1.out`, at any depth.

use std::collections::BTreeSet;

use judge_relay_judging::problem::{Policy, UploadOptions};

use super::unread;
use crate::draft::{Case, Defaults, Draft};
use crate::judging::{Jury, Way};
use crate::programs::Source;
use crate::tree::{Tree, common_folder, split_extension, split_folder};
use crate::{Context, Error, included, programs, refuse, solutions, some_of};

/// Words in the path of an input, and what stands for them in the path of its answer.
const WORDS: [(&str, &str); 8] = [
    ("in", "out"),
    ("In", "Out"),
    ("IN", "OUT"),
    ("input", "output"),
    ("Input", "Output"),
    ("INPUT", "OUTPUT"),
    ("inputs", "outputs"),
    ("I", "O"),
];
const ANSWER_EXTENSIONS: [&str; 4] = ["a", "ans", "out", "sol"];

pub fn read(tree: &Tree, context: Context<'_>, warnings: &mut Vec<String>) -> Result<Draft, Error> {
    let mut options: UploadOptions = context.options.clone();
    let mut way = Way::default();
    if let Some(path) = unread::lone_checker(tree, context) {
        warnings.push(format!("{path} is used as the checker; to ignore it, give the option comparison"));
        way = Way::Checker(Jury { source: Source::at(path), convention: None });
        options.checker = Some(path.to_owned());
    }
    let options = &options;
    unread::check_interactor(tree, context)?;
    let is_meant = context.given.states_judging() || context.given.layout.is_some();
    unread::report(unread::beside_pairs(tree, options, context.given), is_meant, warnings)?;
    tree.check_links(|_| true)?;
    let cases = find(tree)?;
    unread::check_points_in_names(&cases, context.given)?;
    let used: BTreeSet<&str> =
        cases.iter().flat_map(|case| case.answer.iter().chain([&case.input])).map(String::as_str).collect();
    let has_program = options.checker.is_some() || options.interactor.is_some();
    let is_of_program = |path: &str| {
        unread::is_in_options(path, options) || (has_program && programs::HEADERS.contains(&split_extension(path).1))
    };
    let unused: Vec<&str> = paths(tree).filter(|path| !used.contains(path) && !is_of_program(path)).collect();
    unread::report(lost_files(tree, &cases, &unused), context.given.layout.is_some(), warnings)?;
    let unused = some_of(unused);
    if !unused.is_empty() {
        warnings.push(format!(
            "these files are not used: {unused}; limits and a checker are given as options, and model solutions belong \
             in submissions/accepted/"
        ));
    }
    let mut draft = Draft {
        cases,
        defaults: Defaults { policy: Policy::All, ..Defaults::default() },
        way,
        solutions: solutions::in_folders(tree)?,
        included: included::in_folder(tree, included::is_for_built_in_language, options, warnings)?,
        include_in_runs: true,
        is_pairs: true,
        ..Draft::default()
    };
    draft.sort_samples(options)?;
    Ok(draft)
}

/// The findings about unused files that were meant as a case, or meant for the submissions.
fn lost_files(tree: &Tree, cases: &[Case], unused: &[&str]) -> Vec<String> {
    let those = |is_lost: &dyn Fn(&str) -> bool| some_of(unused.iter().copied().filter(|path| is_lost(path)));
    let mut findings = Vec::from_iter(unread::misnamed_cases(tree, unused.iter().copied()));
    let shapes: BTreeSet<String> = cases.iter().filter_map(|case| case.answer.as_deref()).map(shape).collect();
    let is_numbered = |path: &str| split_folder(path).1.contains(|c: char| c.is_ascii_digit());
    let lone_answers = those(&|path| is_numbered(path) && shapes.contains(&shape(path)));
    if !lone_answers.is_empty() {
        findings.push(unread::missing_inputs(&lone_answers));
    }
    let misplaced = those(&|path| path.starts_with(included::FOLDER) && !path.ends_with("/testlib.h"));
    if !misplaced.is_empty() {
        findings.push(format!(
            "submissions wouldn't get {misplaced}; move each file to include/default/, or to a folder such as \
             include/python/"
        ));
    }
    findings
}

pub fn paths(tree: &Tree) -> impl Iterator<Item = &str> {
    tree.below("").filter(|path| !path.starts_with(solutions::FOLDER) && !included::is_for_built_in_language(path))
}

/// Whether Moodle, Blackboard or Canvas has made the beginning of this path. Canvas puts two ids into it.
fn is_of_hand_in(path: &str) -> bool {
    let parts = Vec::from_iter(path.split('/').next().unwrap_or_default().split('_'));
    let is_id = |part: &str| part.len() > 2 && part.parse::<u64>().is_ok();
    parts
        .windows(3)
        .any(|three| matches!(three[1], "assignsubmission" | "attempt") || three[..2].iter().all(|part| is_id(part)))
}

/// The cases, in natural order.
pub fn find(tree: &Tree) -> Result<Vec<Case>, Error> {
    let is_usual = paths(tree).any(|path| !usual_answers(tree, path).is_empty());
    let mut cases = Vec::new();
    let mut others = Vec::new();
    for input in paths(tree) {
        let answers = if is_usual { answers_beside_usual(tree, input) } else { other_answers(tree, input) };
        let name = input.strip_suffix(".in").or(input.strip_suffix(".txt")).unwrap_or(input).to_owned();
        match &answers[..] {
            [] => others.push(input),
            [answer] => {
                cases.push(Case { name, input: input.to_owned(), answer: Some(answer.clone()), is_sample: false })
            }
            [one, other, ..] => refuse!("{input} has two answers, {one} and {other}; remove one"),
        }
    }
    let shapes: BTreeSet<String> = cases.iter().filter(|_| !is_usual).map(|case| shape(&case.input)).collect();
    others.retain(|path| path.ends_with(".in") || shapes.contains(&shape(path)));
    let is_refused = cases.is_empty() || !others.is_empty();
    // A student's `input.txt` and `output.txt` look like a case.
    let is_of_student = |case: &Case| ["_assignsubmission_", "_attempt_2"].iter().any(|mark| case.input.contains(mark));
    if (is_refused || cases.iter().all(is_of_student)) && tree.below("").chain([&*tree.top]).any(is_of_hand_in) {
        refuse!(
            "this looks like a download of hand-ins, and not like a problem; grade it on the dashboard's page \
             Grading, or have someone with access to the database run `judge-relay submissions submit`"
        );
    }
    if !others.is_empty() {
        let inputs = some_of(others);
        refuse!(
            "the answer is missing for {inputs}; add a file of the same name with .out or .ans, which may be empty"
        );
    }
    if cases.is_empty() {
        let found = if tree.has_below("") { some_of(tree.below("")) } else { "no file".to_owned() };
        refuse!(
            "there is no case: a case is a file such as 1.in with its 1.out or 1.ans, and generators are not run; \
             found {found}"
        );
    }
    cases.sort_by_cached_key(|case| (natural_order(&case.name), case.name.clone()));
    let folder = common_folder(cases.iter().map(|case| &*case.name)).to_owned();
    // The folder of all cases may have the problem's name, so `sample-sort` must not reveal them.
    let whole_folder = format!("/{}{folder}", tree.top).to_lowercase();
    let has_only_samples = whole_folder.ends_with("/sample/") || whole_folder.ends_with("/samples/");
    for case in &mut cases {
        case.name.drain(..folder.len());
        case.is_sample = has_only_samples || is_sample(&case.name);
    }
    Ok(cases)
}

/// Whether the name or one of its folders starts with the word `sample` or `samples`. A number may follow that word.
pub fn is_sample(name: &str) -> bool {
    name.to_lowercase().split('/').any(|part| {
        let first_word = part.split(|character: char| !character.is_alphanumeric()).next().unwrap_or_default();
        matches!(first_word.trim_end_matches(|character: char| character.is_ascii_digit()), "sample" | "samples")
    })
}

pub fn has_answer(tree: &Tree, input: &str) -> bool {
    !answers_beside_usual(tree, input).is_empty()
}

/// Beside cases with the usual names, others must be numbered and unmistakable. `input.txt` may be a scratch file, and
/// `brute2` with `brute2.out` a program.
fn answers_beside_usual(tree: &Tree, input: &str) -> Vec<String> {
    let usual = usual_answers(tree, input);
    let name = split_folder(input).1;
    let is_numbered = name.contains(|c: char| c.is_ascii_digit());
    if !usual.is_empty() || !is_numbered || ANSWER_EXTENSIONS.contains(&split_extension(name).1) {
        return usual;
    }
    let is_named_as_input = with_answer_words(input) != input || name.bytes().all(|byte| byte.is_ascii_digit());
    let is_taken = |answer: &String| usual_answers(tree, &format!("{}.in", split_extension(answer).0)).contains(answer);
    match &other_answers(tree, input)[..] {
        [answer] if is_named_as_input && !is_taken(answer) => vec![answer.clone()],
        _ => Vec::new(),
    }
}

fn usual_answers(tree: &Tree, input: &str) -> Vec<String> {
    let Some(stem) = input.strip_suffix(".in") else { return Vec::new() };
    [format!("{stem}.out"), format!("{stem}.ans")].into_iter().filter(|path| tree.has(path)).collect()
}

fn other_answers(tree: &Tree, input: &str) -> Vec<String> {
    let (folder, name) = split_folder(input);
    let mut answers = BTreeSet::new();
    for folder in [folder.to_owned(), with_answer_words(folder)] {
        let stem = name.strip_suffix(".in").unwrap_or(name);
        answers.extend([format!("{folder}{name}"), format!("{folder}{}", with_answer_words(name))]);
        for stem in [stem.to_owned(), with_answer_words(stem)] {
            answers.extend(ANSWER_EXTENSIONS.map(|extension| format!("{folder}{stem}.{extension}")));
        }
    }
    answers.into_iter().filter(|path| path != input && tree.has(path) && !programs::is_source(input)).collect()
}

fn with_answer_words(path: &str) -> String {
    let mut replaced = String::new();
    for piece in path.split_inclusive(|c: char| !c.is_alphabetic()) {
        let word = piece.trim_end_matches(|c: char| !c.is_alphabetic());
        replaced += WORDS.iter().find(|(input, _)| *input == word).map_or(word, |(_, answer)| answer);
        replaced += &piece[word.len()..];
    }
    replaced
}

/// What the inputs of one series have in common: a folder of inputs and an extension, or all but their numbers.
fn shape(path: &str) -> String {
    let folder = split_folder(path).0;
    if folder.split('/').any(|part| WORDS.iter().any(|(input, _)| *input == part)) {
        return format!("{folder}*.{}", split_extension(path).1);
    }
    path.replace(|c: char| c.is_ascii_digit(), "")
}

/// A key that sorts numbers by value, however long they are, and letters regardless of case.
pub fn natural_order(name: &str) -> String {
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
