//! The search for a program's files only guesses. A doubt names files that may have cost a hand-in its grade.

use std::path::{Path, PathBuf};

use judge_relay_protocol::Verdict;
use judge_relay_protocol::job::SOURCE_BYTES_MAX;
use judge_relay_protocol::problem::included::FILES_MAX;

use super::graded::Graded;
use crate::hand_ins::files::Program;

/// The most doubts of one hand-in that are reported, and the most files that each names.
pub const REPORTED_MAX: usize = 10;

pub struct Doubt {
    pub user: String,
    pub file: PathBuf,
    pub others: Vec<PathBuf>,
    pub kind: Kind,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Kind {
    /// The file imports the others, but its language takes only one file.
    ImportsOthers,
    /// The same for names that the others declare. A file that compiles has found them elsewhere.
    UsesDeclarations,
    /// The others may be the start instead of the file.
    UnclearStart,
    /// The others are sources that no program seems to use. A file that compiles does not need them.
    LeftOut,
    /// The same, but the program was also tried with them.
    TriedWith,
    /// The program may need the others, but no submission can have them.
    Unfit(Unfit),
    /// A whole sentence, such as the judger's note on a name in another letter case.
    Note(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum Unfit {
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
    #[error("the hand-in has too many programs to try each with all files; choose one with --pattern")]
    ManyPrograms,
}

impl Doubt {
    pub fn note(program: &Program, sentence: &str) -> Doubt {
        let kind = Kind::Note(sentence.to_owned());
        Doubt { user: program.user.clone(), file: program.file.clone(), others: Vec::new(), kind }
    }

    /// The rest of a line for the teacher or the student.
    pub fn describe(&self) -> String {
        let file = name_of(&self.file);
        let others = list(&self.others);
        match &self.kind {
            Kind::ImportsOthers | Kind::UsesDeclarations => {
                format!("{file} uses {others}, but in this language each file is judged alone")
            }
            Kind::UnclearStart => format!("{file} was judged, but the program may start at {others}"),
            Kind::LeftOut => format!("{file} does not compile, and was judged without {others}"),
            Kind::TriedWith => format!("{file} compiles neither with nor without {others}; remove any stray source"),
            Kind::Unfit(why) => format!("{file} was judged without {others}, because {why}"),
            Kind::Note(sentence) => sentence.trim_end_matches('.').to_owned(),
        }
    }
}

pub(super) fn name_of(file: &Path) -> String {
    file.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// The first names of these files.
pub fn list(files: &[PathBuf]) -> String {
    let names: Vec<String> = files.iter().take(REPORTED_MAX).map(|file| name_of(file)).collect();
    names.join(", ") + if files.len() > REPORTED_MAX { ", ..." } else { "" }
}

/// The doubts about one program that its tries do not settle, in a hand-in without an accepted submission. If the
/// program runs to its end or has points, the mere explanations become notes of its `best` result.
pub fn unsettled(doubts: Vec<Doubt>, tried_starts: &[PathBuf], best: &mut Graded) -> Vec<Doubt> {
    let has_crashed = best.has_verdict(Verdict::RuntimeError) && !best.has_points();
    let mut unsettled = Vec::new();
    for mut doubt in doubts {
        match doubt.kind {
            Kind::UsesDeclarations | Kind::LeftOut if !best.has_verdict(Verdict::CompileError) => continue,
            Kind::LeftOut if doubt.others.iter().all(|file| best.used.contains(file)) => doubt.kind = Kind::TriedWith,
            Kind::LeftOut => doubt.others.retain(|file| !best.used.contains(file)),
            Kind::UnclearStart if doubt.others.iter().all(|file| tried_starts.contains(file)) => continue,
            Kind::Unfit(Unfit::TestData | Unfit::NoText) if !best.has_compiled() => continue,
            Kind::Note(_) if !best.has_compiled() => {}
            Kind::Unfit(_) | Kind::Note(_) if !has_crashed => {
                best.notes.push(doubt.describe());
                continue;
            }
            _ => {}
        }
        unsettled.push(doubt);
    }
    unsettled
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_list_is_cut() {
        let files = vec![PathBuf::from("ann/a.c"); REPORTED_MAX + 1];
        assert_eq!(list(&files[1..]), ["a.c"; REPORTED_MAX].join(", "));
        assert_eq!(list(&files), list(&files[1..]) + ", ...");
    }
}
