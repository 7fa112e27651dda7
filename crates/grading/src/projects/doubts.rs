//! A doubt says why a hand-in may deserve more than its result. Each needs evidence: in another start's result, in a
//! message, or in the sources.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use judge_relay_judging::job::SOURCE_BYTES_MAX;
use judge_relay_judging::job::hints::WORKS_ELSEWHERE;
use judge_relay_judging::problem::included::FILES_MAX;

use super::failure::first_sentence;
use super::graded::Graded;
use super::inventory::{Inventory, name_of};
use super::plan::Read;
use super::references::References;
use super::tries::{Progress, Project, Start};

/// The most doubts of one hand-in that are reported, and the most files that each names.
const REPORTED_MAX: usize = 10;

#[derive(Default)]
pub struct Doubt {
    pub user: String,
    pub file: PathBuf,
    pub others: Vec<PathBuf>,
    /// The rest of a line.
    pub text: String,
    pub withholds_grade: bool,
    /// Whether it's about a notebook or an archive that wasn't read, which the teacher can tell us to ignore.
    pub is_about_unread_file: bool,
    /// The text without any advice for the teacher. `None` also if a secret case may have caused it.
    pub for_student: Option<String>,
}

/// What the search knows of a start, apart from its tries.
#[derive(Default)]
pub struct Clues {
    /// The strings of its program, in lower case and with `/`.
    pub(super) strings: BTreeSet<String>,
    /// The files that its tries lack, because no submission can have them.
    pub(super) unfit: BTreeMap<PathBuf, Unfit>,
    /// The sources that it uses, although its language takes only one file.
    pub(super) other_sources: Vec<PathBuf>,
    /// Without an import, it only seems to use what they declare.
    pub(super) has_imports: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub(super) enum Unfit {
    #[error("a submission may have at most {FILES_MAX} files with {} KiB in all", SOURCE_BYTES_MAX >> 10)]
    OverLimit,
    #[error("a file must be readable, and have at most {} KiB", SOURCE_BYTES_MAX >> 10)]
    Unreadable,
    #[error("a submission may have only text files")]
    NoText,
    #[error("a path may have no `:` or `\\`, and be neither very long nor a name that the judger needs")]
    Path,
    #[error("test data is never submitted; if it is other data, give it another name")]
    TestData,
    #[error("libraries, hidden files and those of tools are never submitted")]
    Foreign,
}

impl Doubt {
    fn new(start: &Start, others: Vec<PathBuf>, text: String, withholds_grade: bool) -> Doubt {
        Doubt {
            file: start.file.clone(),
            others,
            for_student: Some(text.clone()),
            text,
            withholds_grade,
            ..Doubt::default()
        }
    }

    /// For the table of hand-ins.
    pub fn remark(&self) -> String {
        first_sentence(self.text.trim_start_matches(WORKS_ELSEWHERE).split(", because").next().unwrap_or_default())
    }
}

/// The first of these names.
pub(crate) fn list(names: impl Iterator<Item = String>) -> String {
    let shown = names.enumerate().map(|(at, name)| if at < REPORTED_MAX { name } else { "...".to_owned() });
    Vec::from_iter(shown.take(REPORTED_MAX + 1)).join(", ")
}

fn names(files: &[PathBuf]) -> String {
    list(files.iter().map(|file| name_of(file)))
}

/// The doubts about the `best` result of a project whose tries have ended.
pub fn find(project: &Project, best: &Graded, inventory: &Inventory, read: Read<'_>) -> Vec<Doubt> {
    let chosen = project.starts.iter().find(|start| start.file == best.program.file);
    let Some(chosen) = chosen.filter(|_| !best.is_accepted() && !best.is_excluded && best.verdict.is_some()) else {
        return Vec::new();
    };
    let mut doubts = of_other_starts(project, chosen, best);
    for (start, result) in project.main_files().filter_map(|start| Some((start, start.best()?))) {
        // A program that runs to its end, or has points, more likely has a mistake of its own.
        let is_grave = best.is_zero() && (!result.has_compiled() || result.was_aborted());
        doubts.extend(of_sources(start, result, read));
        for ((why, is_only_for_teacher), files) in inventory.missed(start, result, read) {
            let text = format!("{} was judged without {}, because {why}", start.name, names(&files));
            let for_student = (!is_only_for_teacher).then(|| text.clone());
            doubts.push(Doubt { for_student, ..Doubt::new(start, files, text, is_grave) });
        }
        doubts.extend(notes_of_tries(start).into_iter().map(|text| Doubt::new(start, Vec::new(), text, is_grave)));
    }
    doubts.sort_by_key(|doubt| !doubt.withholds_grade);
    doubts.into_iter().take(REPORTED_MAX).map(|doubt| Doubt { user: best.program.user.clone(), ..doubt }).collect()
}

fn of_other_starts(project: &Project, chosen: &Start, best: &Graded) -> Vec<Doubt> {
    let doubt = |holds: &dyn Fn(&Start) -> bool, says: &dyn Fn(String) -> String| {
        let others = || project.starts.iter().filter(|start| holds(start));
        let text = says(list(others().map(|start| start.name.clone())));
        let with_advice = format!("{text}. Remove the files that should not count, or choose with --pattern");
        let files = Vec::from_iter(others().map(|start| start.file.clone()));
        (!files.is_empty()).then(|| Doubt { text: with_advice, ..Doubt::new(chosen, files, text, true) })
    };
    let is_better = |start: &Start| start.best().is_some_and(|result| result.merit() > best.merit());
    let is_untried = |start: &Start| match start.tries.first().map(|one| &one.progress) {
        None | Some(Progress::Refused(_)) if start.is_rival && start.rank.is_named_test => false,
        // A start that ignores the input is no loss beside one that reads it.
        None | Some(Progress::Refused(_)) => !start.rank.ignores_input || chosen.rank.ignores_input,
        Some(_) => start.best().is_some_and(|one| one.verdict.is_none()),
    };
    let name = &chosen.name;
    let better = doubt(&is_better, &|others| format!("{name} seems to be the main file, but does worse than {others}"));
    let untried = doubt(&is_untried, &|others| format!("{name} was judged, but the program may start at {others}"));
    better.into_iter().chain(untried).collect()
}

/// A compile error is the student's, unless a further source has what the first try has missed.
fn of_sources(start: &Start, result: &Graded, read: Read<'_>) -> Option<Doubt> {
    let Start { name, clues, .. } = start;
    if !clues.other_sources.is_empty() && (clues.has_imports || !result.has_compiled()) {
        let text =
            format!("{name} uses {}, but in this language each file is judged alone", names(&clues.other_sources));
        return Some(Doubt::new(start, clues.other_sources.clone(), text, true));
    }
    let (_, first) = start.results().next().filter(|_| !result.has_compiled())?;
    let symbol = first.failure.missing_symbol().filter(|symbol| result.failure.missing_symbol() != Some(*symbol))?;
    let added = Vec::from_iter(result.used.iter().filter(|file| !first.used.contains(file)).cloned());
    let text = format!("{name} compiles neither with nor without {}; remove any stray source", names(&added));
    let has_symbol = added.iter().any(|file| may_declare(file, &read(file).unwrap_or_default(), symbol));
    has_symbol.then(|| Doubt::new(start, added, text, true))
}

/// A Java source can only supply a class. The search misses some definitions of C and C++, so there any word counts.
fn may_declare(file: &Path, text: &str, symbol: &str) -> bool {
    let is_java = name_of(file).ends_with(".java");
    let references = References::of(if is_java { "java" } else { "cpp" }, text);
    references.offered.contains(symbol) || (!is_java && references.undeclared.contains(symbol))
}

/// Where the judge differs from the student's computer, or has refused a try. A further file can move the program to
/// another folder, so once a try has run, a later note counts only if it is about such a file.
fn notes_of_tries(start: &Start) -> BTreeSet<String> {
    let mut texts = BTreeSet::new();
    let mut has_run: Option<&Graded> = None;
    for (_, result) in start.results() {
        let is_new = |note: &&str| {
            let is_named = |file: &Path| note.contains(&name_of(file));
            has_run.is_none_or(|first| result.used.iter().any(|file| !first.used.contains(file) && is_named(file)))
        };
        let doubts = result.failure.hints.iter().filter(|hint| hint.code.is_doubt());
        let notes = doubts.map(|hint| hint.text.as_str()).filter(is_new);
        texts.extend(notes.map(|note| note.trim_end_matches('.').to_owned()));
        has_run = has_run.or(Some(result).filter(|result| result.has_compiled()));
    }
    texts.extend(start.tries.iter().filter_map(|one| match &one.progress {
        Progress::Refused(why) => Some(format!("{} was not tried with the rest of its project: {why}", start.name)),
        _ => None,
    }));
    texts
}
