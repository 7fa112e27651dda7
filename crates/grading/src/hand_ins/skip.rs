//! Why a file of a folder is not submitted, and the lines that say so.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fmt, io};

use judge_relay_judging::languages::language_of_extension;

/// The file names that a line for many files gives as examples.
const NAMES_SHOWN: usize = 3;

pub enum Skip {
    Hidden,
    NoPlainFile,
    NoProgram,
    /// No other file of its user is a program either.
    NoProgramOfUser,
    /// These three say more than [`Skip::NoProgramOfUser`].
    Notebook,
    OnlineText,
    /// With the name that it would have without its last extension.
    SecondExtension(String),
    EmptyFolder,
    SeveralPrograms,
    /// The pattern matches no file of its hand-in.
    NoMatch,
    /// Another file of its hand-in is the program.
    BesideProgram,
    Archive,
    /// With the reader's message.
    BadZip(String),
    ZipWithoutProgram,
    /// The reason would be a failure, but the zip is directly in the folder, and may be the teacher's own.
    LooseZip(Box<Skip>),
    /// With the limit of the search that its hand-in exceeds.
    NotSearched(String),
    Test,
    /// No submission of its hand-in uses this source.
    Unused,
    /// Another start counts.
    OtherStart,
    /// The pattern finds this user in several hand-ins.
    Namesakes(String),
    /// The reason would be harmless, but the hand-in has nothing else.
    WholeHandIn(Box<Skip>),
    NameIsNotUnicode,
    Unreadable(io::Error),
    /// With the rule that its submission breaks.
    Refused(String),
    /// Its user was erased while the grading was running.
    Erased,
}

impl Skip {
    /// For a file of a user who has no program.
    pub fn without_program(file: &Path) -> Skip {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        let (stem, extension) = name.rsplit_once('.').unwrap_or_default();
        let is_source = stem.rsplit_once('.').is_some_and(|(_, inner)| language_of_extension(inner).is_some());
        match extension.to_lowercase().as_str() {
            "ipynb" => Skip::Notebook,
            "html" if stem.ends_with("onlinetext") => Skip::OnlineText,
            "txt" if is_source => Skip::SecondExtension(stem.to_owned()),
            _ => Skip::NoProgramOfUser,
        }
    }

    /// For the table of hand-ins.
    pub fn remark(&self, file: &Path) -> String {
        self.line(Path::new(file.file_name().unwrap_or_default()))
    }

    fn line(&self, file: &Path) -> String {
        format!("skipped {}: {self}", file.display())
    }

    /// Whether a user's program may have gone unjudged.
    pub fn is_failure(&self) -> bool {
        let is_no_program =
            matches!(self, Skip::Hidden | Skip::NoPlainFile | Skip::NoProgram | Skip::EmptyFolder | Skip::LooseZip(_));
        !is_no_program && !self.is_beside_program()
    }

    fn is_beside_program(&self) -> bool {
        matches!(self, Skip::BesideProgram | Skip::Test | Skip::Unused | Skip::OtherStart)
    }
}

impl fmt::Display for Skip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Skip::Hidden => f.write_str("it is hidden, or a tool has made it"),
            Skip::NoPlainFile => f.write_str("it is a link or a special file"),
            Skip::NoProgram => f.write_str("its extension names no language"),
            Skip::NoProgramOfUser => {
                f.write_str("it isn't a program, judging by its extension, and the student didn't hand in one")
            }
            Skip::Notebook => f.write_str(
                "notebooks can't be judged. Export its code as a script and grade again, or grade it yourself",
            ),
            Skip::OnlineText => f.write_str(
                "the student typed this text into Moodle instead of uploading a program. Save any code in it as a \
                 source file and grade again, or grade it yourself",
            ),
            Skip::SecondExtension(name) => {
                write!(f, "it seems to be a program that was saved as a text file. Rename it to {name} and grade again")
            }
            Skip::EmptyFolder => f.write_str("the folder is empty"),
            Skip::SeveralPrograms => f.write_str("this user has several programs; keep one, or choose with --pattern"),
            Skip::NoMatch => f.write_str(
                "its path does not match --pattern or --platform; rename it, or remove it if it is no hand-in",
            ),
            Skip::BesideProgram => f.write_str("another file of this user is the program"),
            Skip::Archive => f.write_str("it is an archive; replace it by a folder of that name with its files"),
            Skip::BadZip(why) => write!(f, "the zip cannot be read: {why}"),
            Skip::ZipWithoutProgram => f.write_str("the zip has no program"),
            Skip::LooseZip(why) => write!(f, "{why} (ignore this if the zip is your own)"),
            Skip::Test => f.write_str("it tests other files of this user"),
            Skip::Unused => f.write_str("the submitted program does not seem to use it"),
            Skip::OtherStart => f.write_str("another file of this user seems to be the start"),
            Skip::Namesakes(user) => {
                write!(f, "{user} has several hand-ins, and may be two students; rename one, or change --pattern")
            }
            Skip::WholeHandIn(why) => write!(f, "{why}, so this hand-in gets no grade"),
            Skip::NameIsNotUnicode => {
                f.write_str("the user's name is not UTF-8; rename it, or pass the download as a zip with --encoding")
            }
            Skip::Unreadable(error) => write!(f, "it cannot be read: {error}"),
            Skip::Erased => {
                f.write_str("the student was erased during this grading; remove their hand-in before you grade again")
            }
            Skip::NotSearched(rule) | Skip::Refused(rule) => f.write_str(rule),
        }
    }
}

/// The files whose program may have gone unjudged. A hand-in's documents come last, because they say the least.
pub fn failures(skipped: &[(PathBuf, Skip)]) -> Vec<&(PathBuf, Skip)> {
    let mut failures = Vec::from_iter(skipped.iter().filter(|(_, why)| why.is_failure()));
    failures.sort_by_key(|(_, why)| (matches!(why, Skip::NoProgramOfUser), matches!(why, Skip::OnlineText)));
    failures
}

/// Harmless files are summed up, so that they do not hide the lines that need the teacher.
pub fn lines(skipped: &[(PathBuf, Skip)]) -> Vec<String> {
    let mut hidden = Vec::new();
    let mut beside_programs = Vec::new();
    let mut lines = Vec::new();
    for (file, why) in skipped {
        match why {
            Skip::Hidden => hidden.push(file.as_path()),
            _ if why.is_beside_program() => beside_programs.push(file.as_path()),
            _ => lines.push(why.line(file)),
        }
    }
    lines.extend(summary("hidden and system files", &hidden));
    lines.extend(summary("other files beside the programs", &beside_programs));
    lines
}

fn summary(what: &str, files: &[&Path]) -> Option<String> {
    let names: BTreeSet<_> = files.iter().filter_map(|file| Some(file.file_name()?.to_string_lossy())).collect();
    let more = if names.len() > NAMES_SHOWN { ", ..." } else { "" };
    let shown = names.into_iter().take(NAMES_SHOWN).collect::<Vec<_>>().join(", ");
    (!files.is_empty()).then(|| format!("ignored {what}: {} ({shown}{more})", files.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_remark_names_the_file_that_is_most_like_a_program() {
        for (files, start) in [
            (&["a.pdf", "onlinetext.html", "median.IPYNB"][..], "skipped median.IPYNB: notebooks can't be judged"),
            (&["a.pdf", "onlinetext.html"], "skipped onlinetext.html: the student typed this text into Moodle"),
            (&["a.txt", "total.py.txt"], "skipped total.py.txt: it seems to be a program that was saved as a text"),
            (&["notes.v2.txt"], "skipped notes.v2.txt: it isn't a program"),
            (&["total.py.pdf"], "skipped total.py.pdf: it isn't a program"),
            (&["index.html"], "skipped index.html: it isn't a program"),
        ] {
            let paths = files.iter().map(|name| Path::new("ann").join(name));
            let skipped = Vec::from_iter(paths.map(|path| (path.clone(), Skip::without_program(&path))));
            let (file, why) = failures(&skipped)[0];
            assert!(why.remark(file).starts_with(start), "{}", why.remark(file));
        }
        assert!(Skip::without_program(Path::new("total.py.txt")).to_string().contains("Rename it to total.py and"));
    }
}
