//! The search for a program's files only guesses. A doubt names files that may have cost a hand-in its grade.

use std::path::{Path, PathBuf};

use judge_relay_protocol::Verdict;

use super::graded::Graded;

/// The most doubts of one hand-in that are reported, and the most files that each names.
const REPORTED_MAX: usize = 10;

pub struct Doubt {
    pub user: String,
    pub file: PathBuf,
    pub others: Vec<PathBuf>,
    pub kind: Kind,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Kind {
    /// The file imports the others, but its language takes only one file.
    ImportsOthers,
    /// The same for names that the others declare. A file that compiles has found them elsewhere.
    UsesDeclarations,
    /// The others may be the start instead of the file.
    UnclearStart,
    /// The others are sources that no program seems to use. A file that compiles does not need them.
    LeftOut,
}

impl Doubt {
    /// The rest of a line for the teacher or the student.
    pub fn describe(&self) -> String {
        let file = name_of(&self.file);
        let others = list(&self.others);
        match self.kind {
            Kind::ImportsOthers | Kind::UsesDeclarations => {
                format!("{file} uses {others}, but in this language each file is judged alone")
            }
            Kind::UnclearStart => format!("{file} was judged, but the program may start at {others}"),
            Kind::LeftOut => format!("{file} does not compile, and was judged without {others}"),
        }
    }
}

fn name_of(file: &Path) -> String {
    file.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// The first names of these files.
pub fn list(files: &[PathBuf]) -> String {
    let names: Vec<String> = files.iter().take(REPORTED_MAX).map(|file| name_of(file)).collect();
    names.join(", ") + if files.len() > REPORTED_MAX { ", ..." } else { "" }
}

/// The doubts about one hand-in that its verdicts do not settle. An accepted submission settles all.
pub fn unsettled(doubts: Vec<Doubt>, graded: &[Graded]) -> Vec<Doubt> {
    let remains = |doubt: &Doubt| {
        let of_user = || graded.iter().filter(|one| one.program.user == doubt.user);
        let Some(own) = of_user().find(|one| one.program.file == doubt.file) else { return false };
        let needs_compile_error = matches!(doubt.kind, Kind::UsesDeclarations | Kind::LeftOut);
        !of_user().any(|one| one.has_verdict(Verdict::Accepted))
            && (!needs_compile_error || own.has_verdict(Verdict::CompileError))
    };
    doubts.into_iter().filter(remains).take(REPORTED_MAX).collect()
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
